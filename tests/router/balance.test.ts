import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { after, type TestContext, test } from 'node:test';
import { ask, contractOf, freePort, memberAt, startRawBackend } from '@idunn/router/testing';
import { rig } from './lib/rig.ts';
import { signal } from './lib/signal.ts';

const router = await rig({ after });
let routes = 0;

type Handler = Parameters<typeof startRawBackend>[1];
const answers: Handler = (_request, response) => void response.end('well');

/** A route with one member for each handler; `null`: nobody listens there. */
async function served(t: TestContext, ...handlers: readonly (Handler | null)[]): Promise<number> {
  const members = handlers.map(async (handler, index) => {
    if (handler === null) return memberAt(`member-${index}`, await freePort());
    const backend = await startRawBackend(`member-${index}`, handler);
    t.after(() => backend.close());
    return backend.member;
  });
  const contract = await contractOf({ name: `route-${++routes}` });
  await router.serve(contract, await Promise.all(members));
  return contract.listen.port;
}

async function statuses(port: number, method: string): Promise<number[]> {
  const found: number[] = [];
  for (let index = 0; index < 4; index++) found.push((await ask(port, { method })).status);
  return found.sort((a, b) => a - b);
}

test('a member with an open request gets no other while one is idle', async (t) => {
  const arrived = signal<ServerResponse>();
  const named =
    (name: string): Handler =>
    (request, response) =>
      request.url === '/slow' ? arrived.tell(response.setHeader('member', name)) : void response.end(name);
  const port = await served(t, named('one'), named('two'));
  const slow = ask(port, { path: '/slow' });
  const open = await arrived.happened;
  for (let index = 0; index < 4; index++) assert.notEqual((await ask(port)).body, open.getHeader('member'));
  open.end();
  assert.equal((await slow).status, 200);
});

test('a member that refuses the connection is passed over, whatever the method', async (t) => {
  assert.deepEqual(await statuses(await served(t, null, answers), 'POST'), [200, 200, 200, 200]);
});

test('a request that a member loses goes to another only if it is idempotent', async (t) => {
  const port = await served(t, (request) => void request.socket.destroy(), answers);
  assert.deepEqual(await statuses(port, 'GET'), [200, 200, 200, 200]);
  assert.deepEqual(await statuses(port, 'POST'), [200, 200, 502, 502]);
});

test('a request that every member loses reaches only two', async (t) => {
  let reached = 0;
  const loses: Handler = (request) => {
    reached += 1;
    request.socket.destroy();
  };
  assert.equal((await ask(await served(t, loses, loses, loses))).status, 502);
  assert.equal(reached, 2);
});

test('a shunned member gets requests only while no other takes any', async (t) => {
  const port = await served(t, (_request, response) => void response.writeHead(503).end(), answers);
  const route = `route-${routes}`;
  const state = await router.driver.read(route);
  const [sick = '', well = ''] = state.kind === 'seen' ? state.value.members.map((one) => one.activation) : [];
  for (const [shunned, expected] of [
    [[sick], [200, 200, 200, 200]],
    [
      [sick, well],
      [200, 200, 503, 503],
    ],
    [[well], [503, 503, 503, 503]],
  ] as const) {
    await router.driver.shun?.(route, shunned);
    assert.deepEqual(await statuses(port, 'GET'), expected);
  }
});

test('a sticky route keeps each client with one member, and a member that goes moves only its own', async () => {
  const backends = await Promise.all(['a', 'b', 'c'].map((name) => router.backend(name)));
  const members = backends.map(({ member }) => member);
  for (const [sticky, headersOf] of [
    [
      'cookie:sid',
      (client: number, round: number) => ({ cookie: `sid=${client}`, 'x-forwarded-for': `192.0.2.${round}` }),
    ],
    ['client', (client: number) => ({ 'x-forwarded-for': `192.0.2.${client}` })],
  ] as const) {
    const contract = await contractOf({ name: `route-${++routes}`, sticky });
    await router.serve(contract, members);
    const places = (round: number): Promise<string[]> =>
      Promise.all(
        Array.from({ length: 31 }, async (_, client) => {
          return (await ask(contract.listen.port, { headers: headersOf(client, round) })).body;
        }),
      );
    const first = await places(1);
    assert.deepEqual(new Set(first), new Set(['a', 'b', 'c']));
    assert.deepEqual(await places(2), first);
    if (sticky === 'client') await backends[2]?.close();
    else await router.serve(contract, members.slice(0, 2).toReversed());
    for (const [client, place] of (await places(3)).entries()) {
      assert.match(place, first[client] === 'c' ? /^[ab]$/ : new RegExp(`^${first[client]}$`));
    }
  }
});
