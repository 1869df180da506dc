import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { type Outcome, publicKeyOf, randomIds, systemClock, systemTimers } from '@idunn/kernel';
import { WebSocket } from 'ws';
import type { MachineWire } from './connection.ts';
import { dialHub, listenForAgents } from './edge.ts';
import { createHub } from './hub.ts';
import { joinHub } from './join.ts';
import { makeJoinCode } from './join-code.ts';
import { MAX_FRAME_BYTES } from './limits.ts';
import { createResponder } from './responder.ts';
import { MemoryRegistry, TEST_GREETING, TEST_WELCOME, testKey } from './testing/pair.ts';
import { ScriptedCallee } from './testing/scripted.ts';

const pem = (name: string): string =>
  readFileSync(new URL(`testing/fixtures/localhost.${name}.pem`, import.meta.url), 'utf8');
const TLS = { cert: pem('cert'), key: pem('key') };
const LOOPBACK = { host: '127.0.0.1', port: 0 };
const { signal } = new AbortController();
const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);

async function listen(t: TestContext, accept: (wire: MachineWire) => void, tls?: typeof TLS): Promise<number> {
  const listener = await listenForAgents(LOOPBACK, accept, tls);
  assert.ok(listener.ok);
  t.after(() => listener.value.close());
  return listener.value.port;
}

for (const scheme of ['ws', 'wss']) {
  test(`an agent joins, answers and is removed over ${scheme}`, async (t) => {
    const shared = { clock: systemClock(), timers: systemTimers, ids: randomIds, log() {} };
    const book = new MemoryRegistry();
    const names = { fleet: 'test', machine: 'home' };
    const hub = createHub({ ...shared, ...names, key: testKey('hub'), book, welcome: () => TEST_WELCOME });
    t.after(() => hub.close());
    const port = await listen(t, hub.accept, scheme === 'wss' ? TLS : undefined);
    const { code, invitation } = makeJoinCode(randomIds, shared.clock);
    book.set('raven', { invitation });
    const agent = { ...shared, dial: dialHub(`${scheme}://127.0.0.1:${port}`, TLS.cert), key: testKey('agent') };
    const joined = await joinHub({ ...agent, code, greeting: TEST_GREETING });
    assert.ok(joined.ok);
    assert.equal(book.entry('raven')?.publicKey, publicKeyOf(agent.key.privateKey));
    const callee = new ScriptedCallee();
    const responder = createResponder({ ...agent, joined: joined.value, callee, greeting: () => TEST_GREETING });
    t.after(() => responder.close());
    const caller = hub.caller('raven');
    await new Promise<void>((resolve) => caller.onStanding(resolve));
    const args = ['ö'.repeat(300_000)];
    assert.deepEqual(await caller.call({ method: 'echo', args }, { bulk: true }), args);
    book.set('raven', { removed: { destroyed: false } });
    hub.changed('raven');
    assert.equal((await responder.ended)?.code, 'agent-removed');
  });
}

test('the listener agrees to no compression, and closes at a frame above the limit', async (t) => {
  const lengths: number[] = [];
  const port = await listen(t, (wire) =>
    wire.listen({ message: (text) => void lengths.push(text.length), closed() {} }),
  );
  const socket = new WebSocket(`ws://127.0.0.1:${port}`, { perMessageDeflate: true });
  await once(socket, 'open');
  socket.on('error', () => {});
  for (const length of [MAX_FRAME_BYTES, MAX_FRAME_BYTES + 1]) socket.send('x'.repeat(length));
  await new Promise((resolve) => socket.once('close', resolve));
  assert.deepEqual([socket.extensions, lengths], ['', [MAX_FRAME_BYTES]]);
});

test('the listener names why it cannot listen', async (t) => {
  const port = await listen(t, () => {});
  const refusals = await Promise.all([
    listenForAgents({ host: 'localhost', port: 0 }, () => {}),
    listenForAgents({ ...LOOPBACK, port }, () => {}),
    listenForAgents(LOOPBACK, () => {}, { ...TLS, key: 'no key' }),
  ]);
  assert.deepEqual(refusals.map(codeOf), ['hub-needs-tls', 'hub-cannot-listen', 'hub-cannot-listen']);
});

test('the dialer tells a hub that is away from one that it cannot trust', async (t) => {
  const [plain, secure] = [await listen(t, () => {}), await listen(t, () => {}, TLS)];
  const abort = new AbortController();
  const mute = createServer((socket) => {
    abort.abort();
    socket.on('error', () => {}).resume();
  }).listen(0, '127.0.0.1');
  await once(mute, 'listening');
  const url = `ws://127.0.0.1:${(mute.address() as AddressInfo).port}`;
  const unanswered = await dialHub(url)(abort.signal);
  await once(mute.close(), 'close');
  const urls = [url, `wss://127.0.0.1:${secure}`, `wss://127.0.0.1:${plain}`, `127.0.0.1:${plain}`];
  const others = await Promise.all(urls.map((one) => dialHub(one)(signal)));
  assert.deepEqual([unanswered, ...others].map(codeOf), [
    'hub-unreachable',
    'hub-unreachable',
    'hub-not-trusted',
    'hub-not-trusted',
    'hub-address-invalid',
  ]);
});
