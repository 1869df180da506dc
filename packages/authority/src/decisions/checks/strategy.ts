// Decides from the plans whether two builds may run side by side, or the old build must stop first.

import { type Plan, startKindOf, traitsOf } from '@idunn/config';
import { loginState, usedState } from '../../model/replica-plan.ts';
import { sharingOf } from '../../model/sharing.ts';
import { provesAllProcessesGone } from '../../ports/handle.ts';
import type { Handover } from '../../records/handover.ts';
import type { Replica } from '../../records/replica.ts';
import { type DeployEvidence, isGone, planOf } from '../steps/evidence.ts';

/** Whether the plan forbids the incumbent and the candidate to run side by side. */
export const standsAlone = (plan: Plan): boolean => plan.rollout.strategy === 'stop-then-start';

/** Whether a launcher waits for the grant before it starts the program. */
export const isGated = (plan: Plan): boolean => startKindOf(plan) === 'gated';

/** Whether the program has state but starts without a gate, so that it can write as soon as it starts. */
export const runsBeforeGrant = (plan: Plan): boolean => traitsOf(plan.state).mayOverlap;

/** Whether the program can write to its SQLite and file stores from its start until its last process is gone. */
export const sharesFiles = (plan: Plan): boolean => traitsOf(plan.state).sharesFiles;

/**
 * Whether PostgreSQL is the only store. Its server can prove that a process cannot write, even if that process still
 * runs.
 */
export const isFencedByServer = (plan: Plan): boolean => usedState(plan)?.fence === 'sessions-ended';

/** Whether the program implements the lease protocol: it can give up the lease and read a nonce back. */
export const checksLeaseRow = (plan: Plan): boolean => plan.state?.lease === 'rows';

/**
 * Whether only the exit of the predecessor's process tree can stop its writes. Raising the epoch is not enough if a
 * store or a program checks no lease row, or if the two plans keep their rows in different locations. Two builds write
 * side by side only if both plans permit it.
 */
function fencedByTree(successor: Plan, predecessor: Plan): boolean {
  if (successor.state === null) return false;
  if ([successor, predecessor].some(sharesFiles)) return sharingOf(successor) !== sharingOf(predecessor);
  if (predecessor.state === null) return false;
  if (loginState(successor) || loginState(predecessor)) return ![successor, predecessor].every(runsBeforeGrant);
  const needsEmptyTree = [successor.state.fence, predecessor.state.fence].includes('tree-empty');
  return needsEmptyTree || successor.state.lease !== predecessor.state.lease;
}

/** Whether the predecessors must exit before the successor may run or receive a grant. */
export const endsFirst = (e: DeployEvidence, plan: Plan, predecessors: readonly Replica[]): boolean =>
  standsAlone(plan) ||
  (plan.state?.fence === 'tree-empty' && !sharesFiles(plan)) ||
  (isFencedByServer(plan) && isGated(plan)) ||
  predecessors.some((replica) => {
    const other = planOf(e, replica.plan);
    return standsAlone(other) || fencedByTree(plan, other);
  });

/** Whether there is an incumbent, and the plans let the candidate write beside it. */
export function mayOverlap(e: DeployEvidence, plan: Plan, incumbents: readonly Replica[]): boolean {
  return runsBeforeGrant(plan) && incumbents.length > 0 && !endsFirst(e, plan, incumbents);
}

/** Whether the admitted build holds the lease, and Idunn has not seen it exit. */
export function isAdmittedServing(e: DeployEvidence): boolean {
  const { admitted, stranded } = e.target;
  return admitted !== null && stranded === null && !isGone(e, admitted.document.activation);
}

/** Like `endsFirst`, for a handover in either direction. The flags recorded in the handover override the plans. */
export const handoverEndsFirst = (
  e: DeployEvidence,
  { successor, predecessors, migrates, stopsFirst, overlaps }: Handover,
): boolean => !overlaps && (migrates ?? stopsFirst ?? endsFirst(e, planOf(e, successor.subject.plan), predecessors));

/** Whether both builds write during the handover. The lease then covers only companions and jobs. */
export const handoverOverlaps = (e: DeployEvidence, handover: Handover): boolean =>
  handover.overlaps ?? (runsBeforeGrant(planOf(e, handover.successor.subject.plan)) && !handoverEndsFirst(e, handover));

/** Whether the successor may not even start while a predecessor runs. */
export const handoverStandsAlone = (
  e: DeployEvidence,
  { successor, predecessors, migrates, stopsFirst }: Handover,
): boolean =>
  migrates ?? stopsFirst ?? [successor.subject, ...predecessors].some(({ plan }) => standsAlone(planOf(e, plan)));

/**
 * True if Idunn can prove that the whole process tree has exited: it has a control group, its binding declares a single
 * process, or it has the trait `keepsUnchanged`, whose driver reports each container's end (I10).
 */
export const endIsProvable = (e: DeployEvidence, { plan, handle }: Pick<Replica, 'plan' | 'handle'>): boolean =>
  provesAllProcessesGone(handle) ||
  planOf(e, plan).launch.singleProcess ||
  traitsOf(planOf(e, plan).state).keepsUnchanged;
