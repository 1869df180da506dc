import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type Outcome, publicKeyOf, randomIds } from '@idunn/kernel';
import type { JoinedHub } from './connection.ts';
import { type JoinHubOptions, joinHub } from './join.ts';
import { isOpenInvitation, makeJoinCode, secretOf } from './join-code.ts';
import { JOIN_CODE_MS } from './limits.ts';
import { TEST_GREETING, testKey } from './testing/pair.ts';
import { scriptedPair, steppedTime } from './testing/scripted.ts';

const publicOf = (name: string): string => publicKeyOf(testKey(name).privateKey);
const codeOf = (outcome: Outcome<JoinedHub>): string => (outcome.ok ? 'joined' : outcome.refusal.code);

async function invited(t: TestContext) {
  const bench = await scriptedPair(t);
  const { pair, network, clock, time } = bench;
  pair.responder.close();
  const { code, invitation } = makeJoinCode(randomIds, clock);
  pair.book.set('crow', { invitation });
  async function join(more: Partial<JoinHubOptions> = {}, passMs = 0): Promise<Outcome<JoinedHub>> {
    const deps = { dial: network.dial, timers: time.timers, ids: randomIds, greeting: TEST_GREETING };
    const joined = joinHub({ ...deps, code, key: testKey('crow'), ...more });
    await time.pass(passMs);
    return joined;
  }
  return { ...bench, join, entry: () => pair.book.entry('crow') };
}

test('a code is read however it was typed, and a mistake in it is noticed', () => {
  const { clock } = steppedTime();
  const { code, invitation } = makeJoinCode({ fresh: () => 'code-1' }, clock);
  assert.match(code, /^(?:[\dA-HJKMNP-TV-Z]{4}-){6}[\dA-HJKMNP-TV-Z]{4}$/);
  for (let index = 0; index < 40; index += 1) {
    const made = makeJoinCode({ fresh: () => `code-${index}` }, clock);
    const alike = made.code.toLowerCase().replaceAll('0', 'O').replace('1', 'l').replace('1', 'I').replace('v', 'u');
    for (const typed of [alike, made.code.replaceAll('-', ''), `\ufeff ${made.code.replaceAll('-', ' – ')}\r\n`]) {
      assert.equal(secretOf(typed), made.invitation.secret);
    }
  }
  const changed = `${code.startsWith('2') ? '3' : '2'}${code.slice(1)}`;
  for (const typed of ['', code.slice(0, -1), `${code}0`, changed]) assert.equal(secretOf(typed), null);
  assert.equal(isOpenInvitation(invitation, { ...clock, bootId: 'boot-2' }), false);
});

test('each side keeps the other’s key, and the code then works for no other key', async (t) => {
  const { pair, join, entry } = await invited(t);
  const isInvited = (): boolean => 'invited' in pair.hub.caller('crow').standing();
  assert.equal(isInvited(), true);
  assert.deepEqual(await join(), { ok: true, value: { fleet: 'test', machine: 'crow', hubKey: publicOf('hub') } });
  assert.equal(isInvited(), false);
  assert.equal(codeOf(await join({ key: testKey('other') })), 'join-code-used');
  assert.deepEqual([entry()?.publicKey, entry()?.greeting], [publicOf('crow'), TEST_GREETING]);
});

test('of two agents that join at once, one is enrolled', async (t) => {
  const { join } = await invited(t);
  const both = await Promise.all([join(), join({ key: testKey('other') })]);
  assert.deepEqual(both.map(codeOf), ['joined', 'join-code-used']);
});

test('a join whose answer was lost is repeated by the same key, but not after a removal', async (t) => {
  const { pair, network, join, stall } = await invited(t);
  let frames = 0;
  network.faults = { loses: () => ++frames === 3 };
  assert.equal(codeOf(await join({}, 6_000)), 'joined');
  assert.equal(network.counts.lost, 1);
  stall(JOIN_CODE_MS);
  assert.equal(codeOf(await join()), 'joined');
  pair.book.set('crow', { removed: { destroyed: false }, invitation: null });
  assert.equal(codeOf(await join()), 'join-code-wrong');
});

test('a mistyped, unknown or expired code enrols nobody', async (t) => {
  const { clock, join, entry, stall } = await invited(t);
  assert.equal(codeOf(await join({ code: '7KQ2' })), 'join-code-mistyped');
  assert.equal(codeOf(await join({ code: makeJoinCode(randomIds, clock).code })), 'join-code-wrong');
  stall(JOIN_CODE_MS);
  assert.equal(codeOf(await join()), 'join-code-expired');
  assert.equal(entry()?.publicKey, null);
});

test('a key or name that changed on the way proves nothing', async (t) => {
  const { pair, network, join, entry } = await invited(t);
  const changing = (from: string, to: string): void => {
    network.accept = (wire) =>
      pair.hub.accept({
        backlog: 0,
        close: () => wire.close(),
        send: (text) => wire.send(text.replace(from, to)),
        listen: (on) => wire.listen({ ...on, message: (text) => on.message(text.replace(from, to)) }),
      });
  };
  for (const name of ['hub', 'crow']) {
    changing(publicOf(name), publicOf('other'));
    assert.deepEqual([codeOf(await join()), entry()?.publicKey], ['join-code-wrong', null]);
  }
  changing('"crow"', '"raven"');
  assert.equal(codeOf(await join()), 'hub-not-trusted');
  changing('idunn.machine/v1', 'idunn.machine/v2');
  assert.equal(codeOf(await join()), 'hub-protocol');
});

test('without a hub, or with one that cannot write its record, the join gives up', async (t) => {
  const { pair, network, join } = await invited(t);
  t.mock.method(pair.book, 'enrol', () => Promise.reject(new Error('disk full')));
  assert.equal(codeOf(await join({}, 1_000)), 'hub-unreachable');
  assert.match(pair.lines.join('\n'), /A join failed: disk full/);
  network.accept = null;
  assert.equal(codeOf(await join({}, 1_000)), 'hub-unreachable');
});
