import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aLocal, aMemory, aTenure, atHome, evidence, failed, RELEASE, RELEASED } from '../testing/evidence.ts';
import { aClaim, aPeer } from '../testing/peers.ts';
import { edgeOf, followedOf, hostedOf, troublesOf } from './report.ts';

const claim = aClaim('shop', 'a');

test('R6: an edge names the stamp and the home, and holds requests only during a move', () => {
  const home = { member: 'a', address: 'a:7447' };
  assert.deepEqual(edgeOf(claim, [aPeer('a')]), { service: 'shop', stamp: 1, release: RELEASE, home, moving: false });
  assert.equal(edgeOf(aClaim('shop', null), [])?.moving, true);
  assert.equal(edgeOf(aClaim('shop', null, { wanted: 'removed' }), []), null);
});

test('a beat says ready only of a current, close copy whose package is in place', () => {
  const next = aClaim('shop', 'b', { next: 'a' });
  const following = { stamp: 1, pace: 'close', state: 'current', problem: null } as const;
  const stateOf = (more: Parameters<typeof evidence>[1]): unknown =>
    followedOf(evidence(next, { following, ...more }))?.state;
  assert.equal(stateOf({}), 'ready');
  assert.equal(stateOf({ memory: aMemory({ prepared: null }) }), 'warm');
  assert.equal(stateOf({ following: { ...following, state: 'fetching' } }), 'fetching');
  assert.equal(stateOf({ memory: aMemory(failed('follow')) }), 'unable');
});

test('a program that does not get ready and a copy that stands still are troubles', () => {
  const failing = atHome(claim, { local: aLocal({ state: 'stopped' }), memory: aMemory(failed('arrive')) });
  assert.deepEqual([hostedOf(atHome(claim))?.state, troublesOf(atHome(claim))], ['serving', []]);
  assert.deepEqual([hostedOf(failing)?.state, troublesOf(failing)[0]?.code], ['failing', 'arrival-failed']);
  assert.equal(troublesOf(atHome(claim, { wallMs: 200_000 }))[0]?.code, 'copy-stalled');
});

test('a long first copy is no trouble, unless it has a problem', () => {
  const troublesWith = (problem: string | null) => {
    const sending = { stamp: 1, whole: false, percent: 40, positions: {}, untilMs: null, problem };
    const more = { sending, pinOutlivedMs: 600_000, memory: aMemory(failed('flush', 3)) };
    return troublesOf(atHome({ ...claim, pinned: null }, more)).map(({ code }) => code);
  };
  assert.deepEqual([troublesWith(null), troublesWith('The disk is full.')], [[], ['copy-stalled']]);
});

test('a failure is no trouble once its action is not wanted any more', () => {
  const unflushed = { memory: aMemory(failed('finish', 3)) };
  assert.equal(troublesOf(atHome({ ...claim, next: 'b' }, unflushed))[0]?.code, 'copy-stalled');
  assert.deepEqual(troublesOf(atHome(claim, unflushed)), []);
  const migrating = { memory: aMemory(failed('flush', 3)) };
  assert.equal(troublesOf(atHome({ ...claim, pinned: null }, migrating))[0]?.code, 'copy-stalled');
  assert.deepEqual(troublesOf(atHome(claim, migrating)), []);
  const stopped = { local: aLocal({ state: 'stopped' }), memory: aMemory(failed('arrive')) };
  assert.deepEqual(troublesOf(atHome({ ...claim, wanted: 'down' }, stopped)), []);
});

test('a former home that cannot clear up says so, and that it is unable to follow', () => {
  const theirs = aClaim('shop', 'b', { stamp: 2, next: 'a' });
  for (const kind of ['leave', 'halt', 'set-aside', 'record'] as const) {
    const e = evidence(theirs, { tenure: aTenure('releasing', claim), memory: aMemory(failed(kind, 3)) });
    assert.deepEqual(troublesOf(e), [{ code: 'bucket-unreachable', detail: 'It was refused.' }]);
    assert.equal(followedOf(e)?.state, 'unable');
  }
});

test('R8: for an hour, the machine that took a service reports what that failover lost', () => {
  const losses = [{ machine: 'b', stamp: 1, fromMs: 90_000, untilMs: 95_000 }];
  const taken = aClaim('shop', 'a', { stamp: 2, losses, source: { ...RELEASED, how: 'ended', atMs: 100_000 } });
  const detail = 'Writes on b from 1970-01-01 00:01:30 until 1970-01-01 00:01:35 UTC may be lost.';
  assert.deepEqual(troublesOf(evidence(taken)), [{ code: 'writes-lost', detail }]);
  assert.deepEqual(troublesOf(evidence(taken, { wallMs: 3_700_000 })), []);
  assert.deepEqual(troublesOf(evidence(taken, { me: { member: 'c', run: 'c-1' } })), []);
  assert.deepEqual(troublesOf(evidence({ ...taken, stamp: 3 })), []);
});

test('a beat has a time for each kind of store only once every member reads that', () => {
  const byKind = { databasesUntilMs: 99_000, filesUntilMs: 100 };
  const sending = { stamp: 1, whole: true, percent: null, positions: {}, untilMs: 100, problem: null, byKind };
  const [older, newer] = [2, 3].map((floor) => hostedOf(atHome(claim, { floor, sending }))?.sending ?? {});
  assert.deepEqual([Object.hasOwn(older ?? {}, 'byKind'), newer], [false, { ...older, byKind }]);
});
