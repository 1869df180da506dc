import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered, HANDOVER, INCUMBENT, NEW, transaction } from '../../testing/samples.ts';
import type { Effect } from '../steps/effects.ts';
import { effectOf, hold, polite, relinquish, step } from '../testing/handover.ts';

test('without an answer in time the move is made all the same', () => {
  const silent = answered([hold, 'held'], [relinquish, { kind: 'silent', because: 'no answer' }]);
  assert.equal(effectOf({ answers: silent }), 'swap');
});

for (const missing of ['act-old', 'act-new']) {
  test(`I1: without the echo of ${missing} only the whole tree seen gone fences`, () => {
    const echoed = HANDOVER.passage.echoed.filter((id) => id !== missing);
    const record = transaction({ ...HANDOVER, passage: { ...HANDOVER.passage, echoed } });
    assert.equal(effectOf({ answers: polite }, record), 'end-process');
  });
}

test('I10: an end that proves nothing about descendants fences nobody', () => {
  const record = transaction({ ...HANDOVER, passage: { ...HANDOVER.passage, echoed: [] } });
  const ended: Effect = { kind: 'end-process', activation: 'act-old', handle: INCUMBENT.handle, graceMs: 100 };
  const answers = { ...polite, ...answered([ended, { kind: 'parent-gone' }]) };
  assert.equal(step({ answers }, record).kind, 'wait');
  assert.equal(
    effectOf(
      { answers: { ...polite, ...answered([ended, { kind: 'gone', proof: 'tree-empty', forced: true }]) } },
      record,
    ),
    'swap',
  );
});

test('a database that the fenced process holds costs it its tree', () => {
  const moved: Effect = {
    kind: 'swap',
    plan: NEW.subject.plan,
    move: { from: { epoch: 4, activation: 'act-old' }, to: { epoch: 5, activation: 'act-new' } },
    release: NEW.subject.release,
    stateSchema: 'events-v1',
    deadlineMs: 100,
  };
  assert.equal(
    effectOf({ answers: { ...polite, ...answered([moved, { kind: 'busy', store: 'journal' }]) } }),
    'end-process',
  );
});
