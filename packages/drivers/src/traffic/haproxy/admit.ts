import { createServer } from 'node:net';
import type { ListenAddress, RouteContract } from '@idunn/config';
import { isErrno, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { placesOf, readPair, type Snapshot } from '@idunn/router';
import { nobodyListens } from '../proxies/listening.ts';

/**
 * Checks what `haproxy -c` cannot. An address that cannot be bound would keep all of HAProxy from starting. An address
 * of one of the operator's own frontends would be shared silently (F26).
 */
export async function admitContract(
  contract: RouteContract,
  served: readonly Snapshot[],
): Promise<Outcome<'admitted'>> {
  for (const files of contract.tls?.certificates ?? []) {
    const pair = await readPair(files);
    if (!pair.ok) return pair;
  }
  const portsInOwnUse = new Set(
    served.flatMap((snapshot) => placesOf(snapshot.contract)).map(({ address }) => address.port),
  );
  for (const { address, text } of placesOf(contract)) {
    // HAProxy already listens on the ports of the served routes, so a test there would fail.
    const fault = portsInOwnUse.has(address.port) ? null : await tryListening(address);
    // EACCES is no obstacle, because HAProxy may bind a low port that this user may not.
    if (fault === null || isErrno(fault, 'EACCES')) continue;
    return refused(refusal('route-listener-unavailable', `HAProxy cannot listen on ${text}: ${fault.message}.`));
  }
  return ok('admitted');
}

const tryListening = ({ host, port }: ListenAddress): Promise<Error | null> =>
  new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', resolve).listen({ host, port }, () => server.close(() => resolve(null)));
  });

/**
 * Whether HAProxy is stopped. A missing master socket does not prove that, because its path may be misconfigured (I10).
 */
export async function isOff({ listen }: RouteContract, masterAnswer: Outcome<unknown>): Promise<boolean> {
  if (masterAnswer.ok || masterAnswer.refusal.code !== 'haproxy-not-running') return false;
  return nobodyListens(listen);
}
