import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import type { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { contractOf, memberAt, startRawBackend } from '@idunn/router/testing';
import { WebSocketServer } from 'ws';
import { pairIn } from '../tests/router/lib/certificates.ts';
import { eventually, type Rig, rig, type Scope, value } from '../tests/router/lib/rig.ts';
import { rssMb } from './lib/memory.ts';
import { claim, type Proof, spread } from './lib/proof.ts';
import { type Ports, VISITS } from './lib/soak/clients.ts';
import { withScope } from './lib/stage.ts';

/** The run is cut into so many spans. The first warms up; the last is compared with the second. */
const SPANS = 6;
const GROWTH = 1.1;

export const proof: Proof = {
  name: 'router-soak',
  promise: 'An hour at full rate, with a switch every second: nothing fails, and memory and descriptors stay flat.',
  run: ({ quick, note }) =>
    withScope(async (stage) => {
      const scope = { after: (clean: () => unknown) => stage.after(async () => void (await clean())) };
      const router = await rig(scope);
      const pid = await router.pid();
      const descriptors = (): number => readdirSync(`/proc/${pid}/fd`).length;
      const { ports, switchAll } = await routesOf(router, scope);
      const descriptorsBefore = descriptors();
      const stop = startClients(ports);
      const residentMb: Record<string, number> = {};
      const openDescriptors: Record<string, number> = {};
      let switches = 0;
      for (let span = 1; span <= SPANS; span++) {
        const [memory, open]: [number[], number[]] = [[], []];
        for (const endMs = performance.now() + (quick ? 1_000 : 600_000); performance.now() < endMs; switches++) {
          await Promise.all([switchAll(), pause(1_000)]);
          memory.push(rssMb(pid));
          open.push(descriptors());
        }
        residentMb[span] = spread(memory).p50;
        openDescriptors[span] = spread(open).p50;
        note(`span ${span}: ${residentMb[span]} MiB, ${openDescriptors[span]} descriptors`);
      }
      const { exchanges, failures } = await stop();
      for (const failure of failures) note(`failed: ${failure}`);
      await switchAll();
      await eventually('the router is at rest', () => descriptors() <= descriptorsBefore).catch(() => undefined);
      const descriptorsAfter = descriptors();
      const routes = await Promise.all(Object.keys(ports).map(router.counted));
      const isClean = routes.every((one) => one.faulted === 0 && one.keptBytes === 0 && one.leaving.length === 0);
      const isFlat = (spans: Record<string, number>): boolean => (spans[SPANS] ?? 0) <= GROWTH * (spans[2] ?? 0);
      const flat = claim(
        'memory and descriptors grew by a tenth at most',
        isFlat(residentMb) && isFlat(openDescriptors),
      );
      const failed = failures.length;
      return {
        figures: { exchanges, switches, failed, residentMb, openDescriptors, descriptorsBefore, descriptorsAfter },
        claims: [
          claim('no request failed, and each client got its own answers', failed === 0),
          claim('every kind of client did enough', Math.min(...Object.values(exchanges)) >= (quick ? 1 : 10_000)),
          claim(
            'one process carried it all, without a fault, and keeps nothing',
            isClean && (await router.pid()) === pid,
          ),
          claim('it has given back every descriptor', descriptorsAfter <= descriptorsBefore),
          // A process still warms up after seconds.
          ...(quick ? [] : [flat]),
        ],
      };
    }),
};

function echo(request: Readable, response: { end(body: Buffer): unknown }): void {
  const pieces: Buffer[] = [];
  request.on('error', () => undefined).on('data', (piece: Buffer) => pieces.push(piece));
  request.on('end', () => response.end(Buffer.concat(pieces)));
}

/** Three routes to services that echo. Each switch is to a new member, as in a deployment. */
async function routesOf({ driver, directory, serve }: Rig, scope: Scope) {
  const http1 = await startRawBackend('echo', echo);
  const sockets = new WebSocketServer({ server: http1.server });
  sockets.on('connection', (socket) => socket.on('message', (data) => socket.send(data)));
  const http2 = createServer(echo).listen(0, '127.0.0.1');
  await once(http2, 'listening');
  scope.after(() => http1.close());
  scope.after(() => http2.close());
  const secure = { tls: { certificates: [pairIn(directory)] } };
  const plain = await contractOf({ name: 'plain' });
  const tls = await contractOf({ name: 'tls', ...secure });
  const h2c = await contractOf({ name: 'h2c', ...secure, serviceProtocol: 'h2c' });
  let builds = 0;
  const membersOf = (contract: typeof plain) => [
    memberAt(`build-${builds++}`, ((contract === h2c ? http2 : http1.server).address() as AddressInfo).port),
  ];
  for (const contract of [plain, tls, h2c]) await serve(contract, membersOf(contract));
  const switchAll = async (): Promise<void> => {
    for (const contract of [plain, tls, h2c]) {
      const staged = value(await driver.stage('web', contract, membersOf(contract)));
      value(await driver.hold(contract.name, 5_000));
      value(await driver.publish(staged));
    }
  };
  return { ports: { plain: plain.listen.port, tls: tls.listen.port, h2c: h2c.listen.port }, switchAll };
}

/** No client rests between two requests. One that meets a failure stops. Answers the way to stop all. */
function startClients(ports: Ports): () => Promise<{ exchanges: Record<string, number>; failures: string[] }> {
  const exchanges = Object.fromEntries(Object.keys(VISITS).map((kind) => [kind, 0]));
  const failures: string[] = [];
  const stop = new AbortController();
  let visits = 0;
  const loops = Object.entries(VISITS).flatMap(([kind, { clients, visit }]) =>
    Array.from({ length: clients }, async () => {
      try {
        while (!stop.signal.aborted) {
          const made = await visit(ports, `visit-${visits++}`);
          exchanges[kind] = (exchanges[kind] ?? 0) + made;
        }
      } catch (error) {
        failures.push(`${kind}: ${String(error)}`);
      }
    }),
  );
  return async () => {
    stop.abort();
    await Promise.all(loops);
    return { exchanges, failures };
  };
}
