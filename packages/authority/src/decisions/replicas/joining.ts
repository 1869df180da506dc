// Extends commands from a target's first replica to its further replicas.

import { lacksSharedWriters, type Plan, whyNotReplicated } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { isFurther } from '../../model/replica-name.ts';
import type { Deployable } from '../../records/replica.ts';
import { scaleOf } from '../../records/scale.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { withCandidate } from '../checks/retention.ts';
import { sharesFiles } from '../checks/strategy.ts';
import { keepsUnchanged } from '../handover/kept.ts';
import { awaitOtherRestart } from '../operator/restarting.ts';
import { type Decision, enter, type Persist } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { type FallibleSteps, fail } from '../steps/steps.ts';
import { scaleUnder } from './count.ts';
import { mayPauseReplicas, resumeReplicas } from './pausing.ts';

/** Commands that end only once every replica is updated. */
const ROLLING: ReadonlySet<string> = new Set(['up', 'rollback', 'restart']);

/** Keeps a command running when the first replica's decision would end it, so that the other replicas can follow. */
export function throughReplicas(tx: TransactionRecord, e: DeployEvidence, next: Decision): Decision {
  if (mayPauseReplicas(tx)) return resumeReplicas(tx, e, next);
  if (next.kind === 'persist' && tx.request.kind === 'arrive') return afterArrival(tx, e, next);
  if (next.kind !== 'persist' || !ROLLING.has(tx.request.kind) || isFurther(tx.target)) return next;
  const { state } = tx;
  if (state.phase === 'draining' && state.outcome !== undefined && next.state.phase === 'complete') {
    return enter({ phase: 'scaling', plan: state.admitted.plan, outcome: state.outcome, all: true });
  }

  const { leaves: _, result, ...unfinished } = next;
  const { admitted } = e.target;
  if (
    state.phase === 'planned' &&
    result?.outcome === 'unchanged' &&
    admitted !== null &&
    scaleUnder(tx, e, planOf(e, admitted.plan)).highest > 1
  ) {
    return enter({ phase: 'scaling', plan: admitted.plan, outcome: 'unchanged', all: false });
  }

  if (next.state.phase !== 'draining' || (result?.outcome !== 'admitted' && result?.outcome !== 'restored'))
    return next;
  const scale = scaleUnder(tx, e, planOf(e, next.state.admitted.plan));
  const target = { ...next.target, ...(scale === scaleOf(e.target) ? {} : { scale }) };
  if (scale.highest === 1) return { ...next, target };
  return { ...unfinished, state: { ...next.state, outcome: result.outcome }, target };
}

/**
 * Starts the further replicas of a service that has arrived. The arrival's result is recorded first, because the move
 * ends once the first replica serves, and only then does the claim let the others start (R1).
 */
function afterArrival(tx: TransactionRecord, e: DeployEvidence, next: Persist): Persist {
  if (next.state.phase !== 'draining' || next.result?.outcome !== 'admitted') return next;
  const { plan } = next.state.admitted;
  const scale = scaleUnder(tx, e, planOf(e, plan));
  if (scale.highest === 1) return next;
  const { leaves: _, ...unfinished } = next;
  const state = { phase: 'scaling', plan, outcome: 'done', all: false } as const;
  return { ...unfinished, state, target: { ...next.target, scale } };
}

/** Why a plan is incompatible with the replicas that the target has or will have. */
export function whyNotBesideReplicas(tx: TransactionRecord, e: DeployEvidence, plan: Plan): Refusal | null {
  const { highest } = scaleOf(e.target);
  const { admitted } = e.target;
  const { count } = scaleUnder(tx, e, plan);
  const isOtherRoute = highest > 1 && admitted !== null && protocolOf(planOf(e, admitted.plan)) !== protocolOf(plan);
  const why = isOtherRoute
    ? 'old and new replicas share a route, whose name and protocols would change'
    : whyNotReplicated(plan, Math.max(count, highest));
  if (why === null) return null;

  const fewer =
    admitted === null
      ? 'Set another number of replicas in the binding.'
      : `Run idunn scale ${tx.target} 1, then this command again.`;
  const needsLine = tx.request.kind === 'up' && !isOtherRoute && lacksSharedWriters(plan);
  const remedy = needsLine
    ? 'Set shared_writers = true in [state] of the binding, if they may share the files.'
    : fewer;
  return refusal('replicas-in-the-way', `${tx.target} has ${Math.max(count, highest)} replicas, and ${why}.`, {
    remedy,
  });
}

const protocolOf = ({ route }: Plan): string =>
  [route?.name, route?.protocol, route?.serviceProtocol, route?.proxyProtocol, route?.stripPrefix].join();

/** `idunn scale`: the first replica stays as it is. */
export function* beginScale(tx: TransactionRecord, e: DeployEvidence, count: number): FallibleSteps<Persist> {
  const { admitted } = e.target;
  if (admitted === null) return yield fail(refusal('nothing-to-scale', `${tx.target} has no live release.`));
  const plan = planOf(e, admitted.plan);
  const isFixedByPlan = keepsUnchanged(plan) && count !== (plan.replicas ?? 1);
  const why = isFixedByPlan ? 'its binding has a number for each of its processes' : whyNotReplicated(plan, count);
  if (why !== null) yield fail(refusal('replicas-unsupported', `${tx.target} cannot have ${count} replicas: ${why}.`));
  // Wait for a running restart of the only replica. It may have begun without overlap, and would then lock a new
  // replica out of the database.
  if (sharesFiles(plan) && scaleOf(e.target).highest === 1) yield* awaitOtherRestart(tx, e);
  return enter({ phase: 'scaling', plan: admitted.plan, outcome: 'unchanged', all: false });
}

/** A further replica joins a deployment at `sealed`, with the release that the first one has proven. */
export function* beginReplica(e: DeployEvidence, subject: Deployable): FallibleSteps<Persist> {
  const target = withCandidate(e.target, subject.release, planOf(e, subject.plan));
  const note = `as replica 1: commit ${subject.revision.slice(0, 12)}`;
  return yield enter({ phase: 'sealed', plan: subject.plan, subject }, { note, target });
}
