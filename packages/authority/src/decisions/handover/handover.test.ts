import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { answered, CANDIDATE, HANDOVER, NOW, rows, transaction } from '../../testing/samples.ts';
import type { Effect } from '../steps/effects.ts';
import {
  autopsied,
  dead,
  effectOf,
  hold,
  late,
  oldAlive,
  polite,
  present,
  receipt,
  serving,
  step,
  torn,
} from '../testing/handover.ts';

test('the handover is polite first: hold, relinquish, then one move of the row', () => {
  assert.equal(effectOf({}), 'hold-route');
  assert.equal(effectOf({ answers: answered([hold, 'held']) }), 'relinquish');
  const moved = step({ answers: polite });
  assert.deepEqual(moved.kind === 'act' && moved.effect.kind === 'swap' ? moved.effect.move : null, {
    from: { epoch: 4, activation: 'act-old' },
    to: { epoch: 5, activation: 'act-new' },
  });
});

test('I3: the grant publishes no route; Ready does', () => {
  assert.equal(step(serving({ present })).kind, 'wait');
  assert.equal(effectOf(serving({ present, ready: receipt })), 'stage-route');
});

for (const [what, ready] of [
  ['activation', { ...receipt, activation: 'act-earlier' }],
  ['epoch', { ...receipt, epoch: 4 }],
] as const) {
  test(`I5: a Ready receipt of another ${what} is worth nothing`, () => {
    assert.equal(step(serving({ present, ready })).kind, 'wait');
  });
}

test('I1: a presence under an epoch that nobody granted ends the candidate', () => {
  const decision = step(serving({ present: { ...present, epoch: 6 } }));
  assert.equal(decision.kind === 'act' ? decision.effect.kind : null, 'diagnosis');
});

test('I6: after the fence a dead candidate is launched anew inside the transaction, under a fresh activation', () => {
  const ended: Effect = { kind: 'end-process', activation: 'act-new', handle: CANDIDATE.handle, graceMs: 100 };
  const answers = answered(
    [ended, { kind: 'gone', proof: 'tree-empty', forced: false }],
    [{ kind: 'retire', activation: 'act-new' }, 'retired'],
  );
  const decision = step({ rows: seen(rows(5, 'act-new')), slots: { 'act-old': oldAlive, 'act-new': dead }, answers });
  assert.ok(decision.kind === 'persist' && decision.state.phase === 'incumbent-fenced');
  assert.deepEqual(decision.state.passage.successor.launch, { step: 'issued', id: 'act-fresh' });
  assert.deepEqual(decision.state.passage.spent, ['act-new']);
});

test('I6, I9: a move that is half made at the deadline is made whole before the deployment returns', () => {
  const ending = { ...late, answers: { ...polite, ...autopsied } };
  for (const halfway of [torn(null, 'act-old'), torn(null, null), torn('act-new', null)]) {
    const decision = step({ ...ending, rows: halfway });
    assert.deepEqual(decision.kind === 'act' && decision.effect.kind === 'swap' ? decision.effect.move : null, {
      from: { epoch: 4, activation: 'act-old' },
      to: { epoch: 5, activation: 'act-new' },
    });
  }
  const swap = step({ ...ending, rows: torn(null, null) });
  assert.ok(swap.kind === 'act');
  const slow = { ...ending.answers, ...answered([swap.effect, { kind: 'unknown', because: 'the disk is slow' }]) };
  const withdrawal = { kind: 'expire', operation: 'op-2', actor: 'ada', tenant: 'local', at: NOW } as const;
  const expired = transaction(HANDOVER, { withdrawal });
  const waiting = step({ ...ending, now: NOW, rows: torn(null, null), answers: slow }, expired);
  assert.ok(waiting.kind === 'wait' && waiting.untilMs === null && waiting.incident === 'fence-not-proven');
});
