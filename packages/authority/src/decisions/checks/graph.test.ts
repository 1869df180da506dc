import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeOf, type Plan, type PlannedDependency } from '@idunn/config';
import { keepingUnchanged } from '@idunn/config/testing';
import type { GraphEvidence, NeighbourRelease } from '../../model/graph-evidence.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { evidence, laterBy, NEW, NOW, transaction } from '../../testing/samples.ts';
import { decideBy } from '../steps/steps.ts';
import { passPromotionGate, passStartGate } from './graph.ts';

const ISSUED = { phase: 'activation-issued', subject: NEW.subject, launch: { step: 'issued', id: 'act-1' } } as const;
const UNRELATED = { dependencies: [], after: [], before: [], conflicts: [] };

const needing = (kind: PlannedDependency['kind']): Plan => ({
  ...NEW.plan,
  graph: { ...UNRELATED, dependencies: [{ kind, capability: 'db', schema: 'db/1', provider: 'db' }] },
});

/** `passes`, `wait`, or the code of the failure. */
function met(gate: typeof passStartGate, plan: Plan, graph: Partial<GraphEvidence>, { afterMs = 0, more = {} } = {}) {
  const tx: TransactionRecord = transaction(ISSUED, more);
  const e = evidence({ now: laterBy(afterMs), graph: { providers: {}, neighbours: [], ...graph } });
  const next = decideBy(gate({ tx, e, plan, untilMs: NOW.monotonicMs + 1_000 }));
  return next?.kind === 'failure' ? next.why.code : (next?.kind ?? 'passes');
}

test('each kind waits at its gates, and a provider that was not read is not Ready (I10)', () => {
  const kinds = ['required', 'bootstrap', 'shared-infrastructure', 'private', 'external', 'optional'] as const;
  const atGate = (gate: typeof passStartGate) => kinds.filter((kind) => met(gate, needing(kind), {}) === 'wait');
  assert.deepEqual(atGate(passStartGate), kinds.slice(1, -1));
  assert.deepEqual(atGate(passPromotionGate), kinds.slice(0, -1));
  assert.equal(met(passStartGate, needing('bootstrap'), { providers: { db: null } }), 'passes');
  assert.equal(met(passStartGate, needing('bootstrap'), {}, { afterMs: 1_000 }), 'dependency-not-ready');
});

test('of two at the gate the first name waits and the other gives up; what leaves is waited for', () => {
  const beside = (target: string, stage: NeighbourRelease['stage'], afterMs = 0) => {
    const node = { ...nodeOf(NEW.plan), target, conflicts: [NEW.plan.target] };
    return met(passStartGate, NEW.plan, { neighbours: [{ node, stage }] }, { afterMs });
  };
  assert.deepEqual([beside('0', 'starts'), beside('z', 'starts')], ['target-conflict', 'wait']);
  assert.deepEqual([beside('z', 'runs'), beside('0', 'leaves')], ['target-conflict', 'wait']);
  assert.equal(beside('0', 'leaves', 1_000), 'target-conflict');
});

test('I9: an automatic restart waits only after a boot, and never fails for a provider', () => {
  const restart = (cause: string, afterMs: number) =>
    met(passStartGate, needing('bootstrap'), {}, { afterMs, more: { request: { kind: 'continuity', cause } } });
  const halfMs = NEW.plan.deadlines.startMs / 2;
  assert.deepEqual(
    [restart('failed', 0), restart('rebooted', 0), restart('rebooted', halfMs)],
    ['passes', 'wait', 'passes'],
  );
});

test('a gate looks again before its deadline at a provider without a probe, whose return may wake nobody', () => {
  const at = { tx: transaction(ISSUED), e: evidence(), plan: needing('bootstrap'), untilMs: NOW.monotonicMs + 60_000 };
  for (const gate of [passStartGate, passPromotionGate]) {
    const next = decideBy(gate(at));
    assert.ok(next?.kind === 'wait');
    assert.equal(next.wakeAtMs, NOW.monotonicMs + 500);
  }
});

test('a target whose handle names no boot waits for its providers after any death', () => {
  const state = keepingUnchanged(NEW.plan.state ?? assert.fail());
  const restart = (plan: Plan, cause: string) =>
    met(passStartGate, plan, {}, { more: { request: { kind: 'continuity', cause } } });
  const keeping = { ...needing('bootstrap'), state };
  assert.deepEqual([restart(keeping, 'died'), restart(keeping, 'failed')], ['wait', 'passes']);
  assert.equal(restart(needing('bootstrap'), 'died'), 'passes');
});
