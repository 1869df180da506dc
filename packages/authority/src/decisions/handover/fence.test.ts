import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_CAPABILITIES } from '../../ports/capabilities.ts';
import { answered, HANDOVER, INCUMBENT, laterBy, NEW, OLD, transaction } from '../../testing/samples.ts';
import type { Effect } from '../steps/effects.ts';
import { effectOf, hold, polite, relinquish, step } from '../testing/handover.ts';

test('without an answer in time the move is made all the same', () => {
  const silent = answered([hold, 'held'], [relinquish, { kind: 'silent', because: 'no answer' }]);
  assert.equal(effectOf({ answers: silent }), 'swap');
});

test('I12: where the proxy does not protect open requests, they get a moment before the writes stop', () => {
  const capabilities = { ...DEFAULT_CAPABILITIES, protectsOpenRequests: false };
  const count: Effect = { kind: 'in-flight', route: 'app', incarnation: OLD.subject.incarnation };
  const held = answered([hold, 'held']);
  const open = (requests: number) => ({ capabilities, answers: { ...held, ...answered([count, requests]) } });
  assert.equal(effectOf({ answers: held }), 'relinquish', 'the router waits for nothing');
  assert.equal(effectOf({ capabilities, answers: held }), 'in-flight');
  assert.equal(effectOf(open(2)), 'wait');
  assert.equal(effectOf(open(0)), 'relinquish');
  assert.equal(effectOf({ ...open(2), now: laterBy(250) }), 'relinquish', 'half of the hold is left for the switch');
  assert.equal(effectOf({ capabilities, answers: polite }), 'swap', 'nobody waits once the writes have stopped');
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
