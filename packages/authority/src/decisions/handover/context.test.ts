import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { laterBy, NEW, NOW, rows } from '../../testing/samples.ts';
import { effectOf, present, serving, step } from '../testing/handover.ts';
import { IN_CLUSTER } from '../testing/pods.ts';

test('F5: a phase of the handover has its own span from when it was seen to begin; unseen, the spans add up', () => {
  const { readyMs, routeMs } = NEW.plan.deadlines;
  const begun = NOW.monotonicMs + 10;
  const marks = (reached: Readonly<Record<string, number>>) => ({ reached, firstWrites: {}, receipts: {} });
  const until = (reached: Readonly<Record<string, number>>): number | null => {
    const decision = step({
      ...serving({ present: { ...present, state: 'warming', epoch: null } }),
      marks: marks(reached),
    });
    assert.equal(decision.kind, 'wait');
    return decision.kind === 'wait' ? decision.untilMs : null;
  };
  assert.equal(until({ 'write-lease-granted': begun }), begun + readyMs);
  assert.equal(until({ 'write-lease-granted': begun, 'route-observed': begun + 50 }), begun + 50 + routeMs);
  assert.ok((until({}) ?? 0) > begun + readyMs, 'another engine saw it begin');
});

test('K5: a fence in a cluster outlasts a stop that has waited for a silent node', () => {
  const late = { rows: seen(rows(4, 'act-old')), now: laterBy(NEW.plan.deadlines.handoverMs + 1) };
  assert.deepEqual([effectOf(late), effectOf({ ...late, ...IN_CLUSTER })], ['diagnosis', 'hold-route']);
});
