import assert from 'node:assert/strict';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { after, test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { systemClock, systemTimers } from '@idunn/kernel';
import { LIMITS } from './limits.ts';
import { HttpListener } from './proxy/http-listener.ts';
import { Names } from './proxy/names.ts';
import { Observations } from './proxy/observations.ts';
import { LiveRoute } from './proxy/route.ts';
import { Tunnel } from './proxy/tunnel.ts';
import { startRawBackend } from './testing/backend.ts';
import { wire } from './testing/client.ts';
import { contractOf } from './testing/contract.ts';

const backend = await startRawBackend('one', (request, response) => {
  if (request.url !== '/open') return void request.resume().on('end', () => response.end('whole'));
  response.write('first ');
  request.resume().on('end', () => response.end('last'));
});
after(() => backend.close());

/** Nobody knows where the next fault of ours lies: here it is made, where the time for an answer begins. */
let broken = false;

const logged: string[] = [];
let changes = 0;
let forget: () => void = () => assert.fail('no fault is to be forgotten');

function routeOf(contract: RouteContract): LiveRoute {
  const clock = systemClock();
  const route = new LiveRoute(contract.name, 'web', {
    clock,
    timers: {
      after(ms, fire) {
        if (ms === LIMITS.answerMs && broken) throw new Error('Cookie: of-a-client');
        if (ms !== LIMITS.faultsOverMs) return systemTimers.after(ms, fire);
        forget = fire;
        return () => undefined;
      },
    },
    log: { write: (event, facts) => void logged.push(JSON.stringify({ event, ...facts })) },
    observations: new Observations(clock),
    drained: () => undefined,
    faults: () => changes++,
  });
  const snapshot = { generation: 1, stage: 'stage', contract, members: [backend.member] };
  route.switchTo(snapshot);
  return route;
}

const contract = await contractOf({ name: 'faulty' });
const route = routeOf(contract);
const names = new Names(`127.0.0.1:${contract.listen.port}`);
names.add(route);
const listener = new HttpListener('http', names, null, {
  clock: systemClock(),
  timers: systemTimers,
  faulted: (error) => route.faulted(error),
});
await new Promise<void>((resolve) => listener.server.listen(contract.listen.port, '127.0.0.1', resolve));
after(() => listener.server.close());

const post = (path: string, length: number): string =>
  `POST ${path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: ${length}\r\n\r\n`;

test('a fault of our own ends its exchange, is counted and told by its place, and no other notices', async () => {
  const other = await wire(contract.listen.port);
  other.write(post('/open', 2));
  await other.until('first ');
  broken = true;
  for (let faults = 1; faults <= LIMITS.repeatedFaults; faults++) {
    const client = await wire(contract.listen.port);
    client.write(post('/', 0));
    assert.match(await client.ended(), /^HTTP\/1\.1 500 [^]*"code":"exchange-fault"/);
    assert.deepEqual([route.metrics().faulted, route.faults.lately], [faults, faults]);
  }
  broken = false;
  other.write('ab');
  assert.match(await other.ended(), /first [^]*last/);
  assert.equal(changes, 1, 'that they repeat is told once');
  assert.equal(logged.length, LIMITS.repeatedFaults);
  assert.match(logged[0] ?? '', /^\{"event":"exchange-fault","route":"faulty","error":"Error at .*faults\.test\.ts/);
  assert.doesNotMatch(logged.join(), /Cookie/, 'F30: the message of a fault may quote a request');
  forget();
  assert.deepEqual([changes, route.faults.lately, route.metrics().faulted], [2, 0, LIMITS.repeatedFaults]);
});

test('a fault in a tunnel ends both of its sides and nothing else', async () => {
  const [client, service] = await Promise.all([joined(), joined()]);
  const faults: unknown[] = [];
  const ended = new Promise<void>((resolve) => {
    service.near.write = () => assert.fail('a fault of our own');
    const ends = { client: client.near, backend: service.near, speaks: 'anything', idleMs: 60_000 } as const;
    const tunnel = new Tunnel({ ...ends, ended: resolve, faulted: (error) => faults.push(error) });
    assert.ok(tunnel);
  });
  client.far.write('hello');
  await ended;
  assert.equal(faults.length, 1);
  assert.ok(client.near.destroyed && service.near.destroyed);
  client.far.destroy();
  service.far.destroy();
});

/** Both ends of one connection. */
async function joined(): Promise<{ readonly near: Socket; readonly far: Socket }> {
  const server = createServer({ allowHalfOpen: true });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const accepted = new Promise<Socket>((resolve) => server.once('connection', resolve));
  const far = connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => undefined);
  const near = await accepted;
  server.close();
  return { near, far };
}
