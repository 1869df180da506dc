// Decides whether a target may move to the machine that its binding now names, and records the move.

import { type AnyPlan, isStaticPlan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { SINGLE, scaleOf } from '../../records/scale.ts';
import { onDuty, servedSite, type TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { Persist } from '../steps/decision.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

/** True if every process of the target is confirmed gone, and no site of it is served. */
export const mayMove = (target: TargetRecord): boolean =>
  onDuty(target) === null &&
  target.restart === null &&
  target.draining.length === 0 &&
  // Only a `down` shows that the further replicas are gone too.
  (scaleOf(target).highest === 1 || target.down !== undefined) &&
  servedSite(target) === null;

/** The commands that move a target to the machine of its binding. */
export const followsBinding = ({ request }: TransactionRecord): boolean =>
  request.kind === 'up' || request.kind === 'restore';

/** A binding that names another machine is refused while the target may have a process on the old one (I1). */
export function whyNotMoved({ boundTo, isBoundToCluster, target, machine: there }: DeployEvidence): Refusal | null {
  if (boundTo === undefined || mayMove(target)) return null;
  const { target: name, machine } = target;
  const isDetached = there !== undefined && there.standing !== 'attached' && !there.isCluster;
  const hint = isDetached ? ` If ${machine} is gone for good, run idunn machine remove ${machine} --destroyed.` : '';
  // `idunn move` refuses clusters, so the remedy for a cluster is `idunn down`.
  const command = isBoundToCluster || there?.isCluster ? `down ${name} first` : `move ${name} ${boundTo}`;
  const remedy = `Run idunn ${command}, or put ${machine} back in the binding.${hint}`;
  return refusal('machine-changed', `The binding of ${name} names ${boundTo}, and it is on ${machine}.`, { remedy });
}

/**
 * Refuses a move if the plan is not for the machine whose evidence was read. Also refuses it if the new machine has no
 * state or an older one, because that would silently replace the target's state.
 */
export function whyNotThere(e: DeployEvidence, plan: AnyPlan, isNewState = false): Refusal | null {
  const { boundTo, target, claim, rows } = e;
  if (boundTo === undefined) return null;
  const { target: name, machine } = target;
  if (plan.machine !== boundTo || (isStaticPlan(plan) && target.flips === undefined)) {
    const remedy = `Run idunn up ${name} again. To make it a static release, run idunn remove ${name} first.`;
    return refusal('machine-changed', `The plan of ${name} does not fit its move from ${machine}.`, { remedy });
  }

  if (isStaticPlan(plan) || isNewState) return null;
  // An unreadable claim is handled by a separate wait.
  if (plan.state === null || claim.kind === 'unknown') return null;
  const epochs = rows.kind === 'seen' ? Object.values(rows.value).map(({ epoch }) => epoch) : [];
  const epoch = claim.kind === 'seen' ? Math.max(claim.value.highestEpoch, ...epochs) : 0;
  if (epoch >= target.highestEpoch) return null;

  const has = claim.kind === 'seen' ? 'an older one' : 'none';
  const reason = `The state of ${name} is on ${machine}, and ${plan.state.root} on ${boundTo} has ${has}.`;
  const remedy =
    `Copy the whole state there, or run idunn restore ${name} --from BACKUP with a file on ${boundTo}. ` +
    `To go on with what is there, run idunn up ${name} --new-state.`;
  return refusal('machine-changed', reason, { remedy });
}

/**
 * Moves the record to the plan's machine. The releases stay on the old machine, so none can be rolled back to any more.
 * The binding's number of replicas applies again.
 */
export function moved(
  { boundTo, target: { down, scale, flips } }: DeployEvidence,
  { machine }: AnyPlan,
): Pick<Persist, 'target'> {
  if (boundTo === undefined) return {};
  const forgotten = { ...(down && { down: { ...down, last: null } }), ...(scale && { scale: SINGLE }) };
  return { target: { machine, retained: [], admissions: [], ...(flips && { flips: [] }), ...forgotten } };
}
