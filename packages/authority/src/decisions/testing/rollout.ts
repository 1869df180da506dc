import assert from 'node:assert/strict';
import type { RolloutPolicy } from '@idunn/config';
import { seen } from '@idunn/kernel';
import type { SideTally, Tally } from '../../ports/share-port.ts';
import type { RolloutRecord } from '../../records/rollout.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { answered, evidence, laterBy, NEW, NOW, OLD } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import type { Decision } from '../steps/decision.ts';
import type { EffectOf } from '../steps/effects.ts';
import type { DeployEvidence, RolloutEvidence } from '../steps/evidence.ts';
import { warming } from './before-fence.ts';
import { plansWith } from './stopping.ts';

export const RULES: RolloutPolicy = {
  by: 'client',
  stages: [
    { share: 10, windowMs: 60_000 },
    { share: 50, windowMs: 60_000 },
  ],
  minRequests: 100,
  settleMs: 1_000,
  pass: { success: 0.99, successDrop: null, clientErrorsRise: null, p95Ratio: null },
};

const buildOf = ({ subject: { incarnation, build, revision } }: typeof NEW) => ({ incarnation, build, revision });

export const RECORD: RolloutRecord = {
  schema: 'idunn.rollout/v1',
  transaction: 'tx-1',
  target: 'app',
  base: buildOf(OLD),
  candidate: { ...buildOf(NEW), activation: 'act-new' },
  policy: { name: 'app', digest: NEW.subject.plan },
  rules: RULES,
  shareOf: 'reads',
  state: 'observing',
  stage: 1,
  share: 10,
  window: 1,
  undecided: 0,
  decisions: [],
  begunAt: NOW,
};

export const IN_STAGES: TransactionRecord = { ...warming, staging: 'stages' };

/** The samples' one writer, with a recipe that answers reads before its grant. */
export function rolling(record: RolloutRecord | null, more: Partial<RolloutEvidence> = {}): Partial<DeployEvidence> {
  const policy = seen({ ...RECORD.policy, rollout: RULES, trust: undefined });
  const plans = plansWith({ health: { kind: 'idunn', path: '/', freshnessMs: 5_000, readsBeforeGrant: true } });
  return { plans, rollout: { record, policy, canShare: true, restartWaits: false, ...more } };
}

export const inStage = (change: Partial<RolloutRecord>, e: Partial<DeployEvidence> = {}): Decision =>
  decide(IN_STAGES, evidence({ ...rolling({ ...RECORD, ...change }), ...e }));

export function pollIn(decision: Decision): EffectOf<'share'> {
  assert.ok(decision.kind === 'act' && decision.effect.kind === 'share', JSON.stringify(decision));
  return decision.effect;
}

export function recordIn(decision: Decision): RolloutRecord {
  assert.ok(decision.kind === 'persist' && decision.rollout !== undefined, JSON.stringify(decision));
  return decision.rollout;
}

export const GOOD: SideTally = {
  begun: 200,
  good: 200,
  clientErrors: 0,
  serverErrors: 0,
  failed: 0,
  clientLeft: 0,
  handedBack: 0,
  open: 0,
  clients: 50,
  firstByte: [[10, 200]],
};

export const TALLY: Tally = {
  window: '1-nonce-fresh',
  percent: 10,
  counting: true,
  run: 'run-1',
  voidBecause: null,
  candidate: GOOD,
  incumbent: GOOD,
};

/** A poll of the first window that was answered half a second ago. */
export function polled(elapsedMs: number, tally: Partial<Tally> = {}): Pick<DeployEvidence, 'answers' | 'now'> {
  const { order, clock, ...first } = pollIn(inStage({}));
  assert.ok(order !== null && clock !== undefined);
  const { counting } = { ...TALLY, ...tally };
  const effect = { ...first, order: { ...order, counting }, clock: { ...clock, run: TALLY.run, elapsedMs } };
  return { answers: answered([effect, { ...TALLY, ...tally }]), now: laterBy(500) };
}
