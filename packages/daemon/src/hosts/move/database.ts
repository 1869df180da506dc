import { type Binding, boundServerState, isLoopback, serverStoreOf } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { serverOfStore } from '../../core/fleet/apps.ts';
import { notMovable } from './obstacles.ts';

/** Whether a service will find its current database on the new machine, so that no dump must replace it. */
export async function findsItsDatabase(
  { secrets }: Pick<DaemonContext, 'secrets'>,
  binding: Binding,
  isRecovery: boolean,
): Promise<Outcome<boolean>> {
  if (serverOfStore(binding) !== undefined) return ok(!isRecovery);
  const server = serverStoreOf(boundServerState(binding));
  // A URL that comes from a file or a command may name a different server on each machine.
  if (server === undefined || !('storedFor' in server.secret)) return ok(false);
  const url = await secrets.read(server.secret.storedFor, server.secret.name);
  if (!url.ok) return url;
  const host = URL.parse(url.value.toString())?.hostname.replaceAll(/^\[|]$/g, '') ?? '';
  const isSocket = host === '' || /^%2f/i.test(host);
  if (!isSocket && host !== 'localhost' && !isLoopback(host)) return ok(true);
  if (isRecovery) return ok(false);
  return notMovable(
    `The database of ${binding.target} is in a server on its machine that Idunn does not run.`,
    `Store an address that both machines reach: idunn secret set ${binding.target} ${server.secret.name}`,
  );
}
