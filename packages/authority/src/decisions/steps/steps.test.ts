import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered, evidence, laterBy, NOW } from '../../testing/samples.ts';
import { refusedWith } from '../testing/follow.ts';
import { act } from './decision.ts';
import { effectKey } from './effect-keys.ts';
import type { DeployEvidence } from './evidence.ts';
import { attempt, bestEffort, decideBy, type FallibleSteps, retryForever, together } from './steps.ts';

const one = { kind: 'retire', activation: 'one' } as const;
const two = { kind: 'retire', activation: 'two' } as const;
const options = { what: 'it', untilMs: null };
const FINAL = 'foreign-claim';
const kindOf = (steps: FallibleSteps<unknown>): string => {
  const next = steps.next();
  return next.done === true ? 'done' : next.value.kind;
};

test('an attempt acts once, waits while the effect runs, and returns its result', () => {
  assert.deepEqual(decideBy(attempt(evidence(), one, options)), act(one));
  assert.equal(kindOf(attempt(evidence({ running: [effectKey(one)] }), one, options)), 'wait');
  assert.equal(decideBy(attempt(evidence({ answers: answered([one, 'retired']) }), one, options)), 'retired');
});

test('a passing refusal is retried after a back-off that doubles up to two seconds', () => {
  for (const [attempts, delayMs] of [
    [1, 20],
    [3, 80],
    [99, 2_000],
  ] as const) {
    const answers = refusedWith(one, 'driver-fault', attempts);
    const after = (ms: number) => kindOf(attempt(evidence({ answers, now: laterBy(ms) }), one, options));
    assert.deepEqual([after(delayMs - 1), after(delayMs)], ['wait', 'act']);
  }
});

test('a final refusal fails attempt, is retried by retryForever, and is passed over by bestEffort', () => {
  const e = evidence({ answers: refusedWith(one, FINAL), now: laterBy(20) });
  const all = [attempt(e, one, options), retryForever(e, one, options), bestEffort(e, one, 'it')];
  assert.deepEqual(all.map(kindOf), ['failure', 'act', 'done']);
});

test('bestEffort gives up on a passing refusal at the fifth attempt', () => {
  const after = (n: number) =>
    kindOf(bestEffort(evidence({ answers: refusedWith(one, 'driver-fault', n) }), one, 'it'));
  assert.deepEqual([after(4), after(5)], ['wait', 'done']);
});

test('steps side by side act together, wake for the earliest retry, and begin nothing once one has failed', () => {
  const both = (answers: DeployEvidence['answers']) =>
    together([one, two].map((effect) => attempt(evidence({ answers }), effect, options)));
  assert.deepEqual(decideBy(both({})), { kind: 'act', effect: one, beside: [two] });
  assert.deepEqual(decideBy(both(answered([one, 'first'], [two, 'second']))), ['first', 'second']);
  const retrying = { ...refusedWith(one, 'driver-fault', 3), ...refusedWith(two, 'driver-fault') };
  assert.partialDeepStrictEqual(decideBy(both(retrying)), { wakeAtMs: NOW.monotonicMs + 20 });
  assert.equal(kindOf(both(refusedWith(two, FINAL))), 'failure');
});
