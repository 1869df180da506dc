import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { answered, HANDOVER, laterBy, NEW, NOW, routeTo, rows, transaction } from '../../testing/samples.ts';
import type { Effect } from '../steps/effects.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { granted, hold, present, receipt, relinquish, serving, step } from '../testing/handover.ts';

test('the outcome waits a moment for the report of the first write, and only where somebody is about to write', () => {
  const record = transaction({ ...HANDOVER, phase: 'route-observed' });
  const served = routeTo('act-new');
  const probe: Effect = { kind: 'observe-route', route: 'app', path: '/version' };
  const confirm: Effect = { kind: 'confirm', plan: NEW.subject.plan, activation: 'act-new' };
  const reached = { 'route-observed': NOW.monotonicMs };
  const confirmed = (lastWriteAtMs: number | null, more: Partial<DeployEvidence> = {}) =>
    step(
      {
        ...serving({ present, ready: receipt }),
        route: seen(served),
        marks: { reached, firstWrites: {}, receipts: {} },
        answers: {
          ...granted,
          ...answered(
            [hold, 'held'],
            [relinquish, { kind: 'relinquished', lastWriteAtMs }],
            [probe, { incarnation: NEW.subject.incarnation, status: 200, body: null }],
            [confirm, { rows: rows(5, 'act-new'), route: served, report: null }],
          ),
        },
        ...more,
      },
      record,
    );
  const gapOf = (decision: ReturnType<typeof confirmed>) =>
    decision.kind === 'persist' ? decision.result?.writeGapMs : decision.kind;
  const last = NOW.monotonicMs - 10;
  assert.equal(gapOf(confirmed(last)), 'wait');
  const firstWrites = { 'act-new': { epoch: 5, atMs: NOW.monotonicMs + 4 } };
  assert.equal(gapOf(confirmed(last, { marks: { reached, firstWrites, receipts: {} } })), 14);
  assert.equal(gapOf(confirmed(last, { now: laterBy(200) })), null, 'nobody came');
  assert.equal(gapOf(confirmed(last - 1_000)), null, 'nobody had written for a while');
  assert.equal(gapOf(confirmed(null)), null, 'nobody had ever written');
});
