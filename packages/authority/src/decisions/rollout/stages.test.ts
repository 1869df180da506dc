import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unknown } from '@idunn/kernel';
import { laterBy, TARGET } from '../../testing/samples.ts';
import { abortOf, written } from '../testing/follow.ts';
import { HOMES } from '../testing/region.ts';
import { GOOD, IN_STAGES, inStage, polled, pollIn, RECORD, recordIn, rolling, TALLY } from '../testing/rollout.ts';

const unreadable = { policy: unknown('a fault') };
const DRAINED = polled(60_000, { counting: false });

test('I14: a window drains before it passes, and the last one restarts the deadline', () => {
  assert.equal(recordIn(inStage({}, polled(60_000))).state, 'draining');
  assert.equal(pollIn(inStage({ state: 'draining' }, polled(60_000))).order?.counting, false);
  const open = polled(60_000, { counting: false, incumbent: { ...GOOD, open: 1 } });
  assert.equal(inStage({ state: 'draining' }, open).kind, 'act');
  assert.equal(recordIn(inStage({ state: 'draining' }, DRAINED)).share, 50);
  const last = inStage({ state: 'draining', stage: 2 }, DRAINED);
  assert.ok(last.kind === 'persist' && last.rollout?.state === 'promoting' && last.clock === 'restart');
});

test('I14: a draining window that is lost or held up is observed again', () => {
  const held = { ...DRAINED, ...rolling({ ...RECORD, state: 'draining' }, unreadable) };
  for (const e of [{}, held]) {
    const { state, stage, undecided } = recordIn(inStage({ state: 'draining' }, e));
    assert.deepEqual([state, stage, undecided], ['observing', 1, 1]);
  }
});

test('I14: a candidate that was started anew is not promoted on what another one showed', () => {
  const candidate = { ...RECORD.candidate, activation: 'act-before' };
  const e = rolling({ ...RECORD, state: 'promoting', stage: 2, candidate });
  const { rollout, target } = written({ ...IN_STAGES, staging: 'promoting' }, e);
  assert.deepEqual([rollout?.state, rollout?.stage, rollout?.candidate.activation], ['observing', 2, 'act-new']);
  assert.deepEqual(target, { awaitedBy: null });
});

test('a broken rule aborts while something else holds the rollout up', () => {
  const bad = polled(1_000, { candidate: { ...GOOD, good: 100, serverErrors: 100 } });
  assert.equal(abortOf(IN_STAGES, { ...bad, ...rolling(RECORD, unreadable) }), 'aborted: rollout-broken');
});

test('a slow candidate is aborted once the rest of its window cannot make up for it', () => {
  const pass = { success: null, successDrop: null, clientErrorsRise: null, p95Ratio: 1.3 };
  const rules = { ...RECORD.rules, pass };
  const cold = polled(0, { candidate: { ...GOOD, firstByte: [[90, 200]] } });
  assert.equal(inStage({ rules }, cold).kind, 'act');
  const later = {
    ...cold,
    answers: { share: { ...(cold.answers['share'] ?? assert.fail()), atMs: laterBy(9_000).monotonicMs } },
  };
  assert.equal(abortOf(IN_STAGES, { ...later, ...rolling({ ...RECORD, rules }) }), 'aborted: rollout-broken');
});

test('in a long pause a full window makes room for a new one, without a write', () => {
  const paused = { state: 'paused', pause: { because: 'ada paused it', stalled: false } } as const;
  const fresh = { activation: 'a', nonce: 'later', request: 'r' };
  assert.equal(pollIn(inStage(paused, { ...polled(30_000), fresh })).order?.window, TALLY.window);
  assert.equal(pollIn(inStage(paused, { ...polled(60_000), fresh })).order?.window, '1-later');
});

test('a service that has to move does not wait for a rollout', () => {
  const e = { ...rolling(RECORD), home: HOMES.here, target: { ...TARGET, move: 'tx-move' } };
  assert.equal(abortOf(IN_STAGES, e), 'aborted: service-moving');
});
