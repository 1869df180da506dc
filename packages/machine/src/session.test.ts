import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canonicalJson, type Json, publicKeyOf, signEnvelope } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import * as fc from 'fast-check';
import { MAX_BACKLOG_BYTES } from './limits.ts';
import { openingSchema, PROTOCOL } from './messages.ts';
import { agentSession, hubSession, noDrops } from './session.ts';
import { testKey } from './testing/pair.ts';
import { scriptedPair } from './testing/scripted.ts';

const [hubKey, agentKey, otherKey] = [testKey('hub'), testKey('agent'), testKey('other')];
const [hubPublic, agentPublic] = [publicKeyOf(hubKey.privateKey), publicKeyOf(agentKey.privateKey)];
const SEEDED = { seed: 22, numRuns: 40 };

function ends({ hubNonce = 'h', agentNonce = 'a' } = {}) {
  const sent: string[] = [];
  const wire = { backlog: 0, isOpen: true, send: (text: string) => void sent.push(text), listen() {} };
  const names = { protocol: PROTOCOL, fleet: 'test', machine: 'home' };
  const terms = {
    wire: Object.assign(wire, { close: () => void (wire.isOpen = false) }),
    challenge: { kind: 'challenge', ...names, publicKey: hubPublic, nonce: hubNonce },
    hello: { kind: 'hello', machine: 'raven', publicKey: agentPublic, nonce: agentNonce },
    timers: new FakeTime(),
    dropped: noDrops(),
  } as const;
  const [hub, agent] = [hubSession({ ...terms, key: hubKey }), agentSession({ ...terms, key: agentKey })];
  function frameOf(event: Json): string {
    agent.send({ kind: 'event', event });
    return sent.at(-1) ?? '';
  }
  return { hub, agent, frameOf, sent, wire, dropped: terms.dropped };
}

const payloadOf = (frame: string) => JSON.parse(Buffer.from(JSON.parse(frame).payload, 'base64').toString());
const signed = (payload: unknown, key = agentKey): string => JSON.stringify(signEnvelope(payload, [key]));

test('what is unsigned, for somebody else, of another session or of no known form is dropped and counted', () => {
  const { hub, frameOf, dropped, sent, wire } = ends();
  const frame = frameOf(1);
  const good = payloadOf(frame);
  const headed = (header: object): string => signed({ ...good, header: { ...good.header, ...header } });
  hub.send({ kind: 'abort', id: 'its own' });
  const bad = {
    malformed: [
      JSON.stringify(good),
      headed({ schema: 'idunn.presence/v1' }),
      signed({ ...good, more: 1 }),
      signed({ ...good, message: { ...good.message, more: 1 } }),
      signed({ ...good, message: { kind: 'event' } }),
      signed({ ...good, message: { kind: 'abort', id: 'only the hub says so' } }),
    ],
    unsigned: [signed(good, otherKey), sent.at(-1) ?? ''],
    'other-session': [
      ends({ hubNonce: 'earlier' }).frameOf(1),
      ends({ agentNonce: 'earlier' }).frameOf(1),
      headed({ audience: { fleet: 'other', machine: 'home' } }),
      headed({ audience: { fleet: 'test', machine: 'raven' } }),
      headed({ subject: 'crow' }),
      headed({ issuer: otherKey.keyId }),
    ],
  };
  for (const text of Object.values(bad).flat()) assert.equal(hub.read(text), null);
  assert.deepEqual([hub.read(frame), hub.read(frame)], [{ kind: 'event', event: 1 }, null]);
  assert.deepEqual(dropped, { malformed: 6, unsigned: 2, 'other-session': 6, 'out-of-order': 1 });
  assert.equal(wire.isOpen, true);
});

test('a gap ends the session, and so does an end that does not read', () => {
  const gap = ends();
  const [first, second] = [gap.frameOf(1), gap.frameOf(2)];
  assert.deepEqual([gap.hub.read(second), gap.hub.read(first), gap.wire.isOpen], [null, null, false]);
  const deaf = ends();
  deaf.wire.backlog = MAX_BACKLOG_BYTES + 1;
  assert.deepEqual([deaf.frameOf(1), deaf.wire.isOpen], ['', false]);
});

test('any value arrives as it was sent', async () => {
  const { hub, frameOf } = ends();
  const arrives = fc.property(fc.jsonValue({ stringUnit: 'grapheme' }), (event) => {
    assert.equal(canonicalJson(hub.read(frameOf(event as Json))), canonicalJson({ kind: 'event', event }));
  });
  await fc.assert(arrives, SEEDED);
});

test('no text, signed value or damaged frame throws, or is read as another message', async () => {
  const frame = ends().frameOf('true');
  const damaged = fc
    .tuple(fc.nat(frame.length), fc.nat(3), fc.string({ maxLength: 2, unit: 'binary' }))
    .map(([at, cut, put]) => frame.slice(0, at) + put + frame.slice(at + cut));
  const misshapen = fc
    .tuple(fc.constantFrom('header', 'session', 'message'), fc.jsonValue())
    .map(([part, value]) => signed({ ...payloadOf(frame), [part]: value }));
  const texts = fc.oneof(fc.string({ unit: 'binary' }), fc.json(), fc.constant('['.repeat(50_000)), damaged, misshapen);
  const isHarmless = fc.property(texts, (text) => {
    const { hub, dropped } = ends();
    const message = hub.read(text);
    const drops = Object.values(dropped).reduce((sum, count) => sum + count);
    assert.deepEqual([message, drops], message === null ? [null, 1] : [{ kind: 'event', event: 'true' }, 0]);
  });
  await fc.assert(isHarmless, { ...SEEDED, numRuns: 150 });
});

test('a name that cannot be signed is no opening', () => {
  const hello = { kind: 'hello', machine: 'raven', publicKey: agentPublic, nonce: 'a' };
  const taken = [{}, { machine: '\ud800' }, { nonce: '' }, { publicKey: 'AAAA' }].map(
    (change) => openingSchema.safeParse({ ...hello, ...change }).success,
  );
  assert.deepEqual(taken, [true, false, false, false]);
});

test('over a wire that doubles, loses and replays, each call is carried out once and in order', async (t) => {
  const { pair, network, callee, time, ask } = await scriptedPair(t);
  const every =
    (period: number, frames = 0) =>
    () =>
      ++frames % period === 0;
  network.faults = { delayMs: () => 3, doubles: every(3), loses: every(23), replays: every(4) };
  const calls = [];
  for (let index = 0; index < 40; index += 1) {
    calls.push(ask('echo', [index]));
    await time.pass(100);
  }
  await time.pass(10_000);
  const numbers = calls.map((_, index) => [index]);
  assert.deepEqual(
    calls.map(({ value }) => value),
    numbers,
  );
  assert.deepEqual(await Promise.all(callee.begun.map(({ promise }) => promise)), numbers);
  for (const { dropped } of [pair.hub, pair.responder])
    assert.ok(dropped['other-session'] * dropped['out-of-order'] > 0);
  assert.ok(network.counts.lost > 2);
});
