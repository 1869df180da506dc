import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered, laterBy, NOW } from '../../testing/samples.ts';
import { refusedWith } from '../testing/follow.ts';
import { inStage, polled, pollIn, recordIn, TALLY } from '../testing/rollout.ts';

test('I14: a window counts from the router’s first answer, and not while the router is silent', () => {
  const first = pollIn(inStage({}, { now: laterBy(-9_000) }));
  const now = laterBy(500);
  assert.equal(pollIn(inStage({}, { answers: answered([first, TALLY]), now })).clock?.elapsedMs, 500);
  const second = pollIn(inStage({}, polled(1_000)));
  assert.deepEqual([second.clock?.elapsedMs, second.order?.window], [1_500, TALLY.window]);
  const answers = refusedWith(second, 'router-unreachable');
  assert.equal(pollIn(inStage({}, { answers, now: laterBy(9_000) })).clock?.elapsedMs, 1_500);
});

test('I14: counts of another run, window or share are no evidence', () => {
  for (const other of [{ run: 'run-2' }, { window: 'w' }, { percent: 0 }, { voidBecause: 'the route changed' }]) {
    const record = recordIn(inStage({ state: 'draining' }, polled(60_000, { counting: false, ...other })));
    assert.deepEqual([record.stage, record.window, record.decisions[0]?.verdict], [1, 2, 'void']);
  }
});

test('the wait between two polls keeps its words, and ends with the window', () => {
  const [early, late] = [1_000, 59_900].map((elapsedMs) => inStage({}, { ...polled(elapsedMs), now: NOW }));
  assert.ok(early?.kind === 'wait' && late?.kind === 'wait');
  assert.deepEqual([early.what, early.untilMs], [late.what, null]);
  assert.deepEqual([early.wakeAtMs, late.wakeAtMs], [NOW.monotonicMs + 500, NOW.monotonicMs + 100]);
});
