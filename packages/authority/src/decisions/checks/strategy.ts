import { type Plan, startKindOf } from '@idunn/release';
import { provesAllProcessesGone } from '../../ports/handle.ts';
import type { Handover } from '../../records/handover.ts';
import type { Replica } from '../../records/replica.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';

/** The incumbent and the candidate must never run side by side. */
export const standsAlone = (plan: Plan): boolean => plan.rollout.strategy === 'stop-then-start';

/** A launcher waits for the grant before it starts the program. */
export const isGated = (plan: Plan): boolean => startKindOf(plan) === 'gated';

/** The program implements the lease protocol: it can give up the lease and read a nonce back. */
export const checksLeaseRow = (plan: Plan): boolean => plan.state?.lease === 'rows';

/**
 * True if the epoch cannot fence: a store or a program checks no lease row, or the two plans keep their rows in
 * different places.
 */
function fencedByTree(successor: Plan, predecessor: Plan): boolean {
  if (successor.state === null || predecessor.state === null) return false;
  const strongest = [successor.state.fence, predecessor.state.fence].includes('tree-empty');
  return strongest || successor.state.lease !== predecessor.state.lease;
}

/** Whether the predecessors must exit before the successor may run or receive a grant. */
export const endsFirst = (e: DeployEvidence, plan: Plan, predecessors: readonly Replica[]): boolean =>
  standsAlone(plan) ||
  plan.state?.fence === 'tree-empty' ||
  predecessors.some((replica) => {
    const other = planOf(e, replica.plan);
    return standsAlone(other) || fencedByTree(plan, other);
  });

/** `endsFirst` for a handover in either direction. */
export const handoverEndsFirst = (
  e: DeployEvidence,
  { successor, predecessors, migrates, stopsFirst }: Handover,
): boolean => migrates ?? stopsFirst ?? endsFirst(e, planOf(e, successor.subject.plan), predecessors);

/** Successor and predecessors may not even start side by side. */
export const handoverStandsAlone = (
  e: DeployEvidence,
  { successor, predecessors, migrates, stopsFirst }: Handover,
): boolean =>
  migrates ?? stopsFirst ?? [successor.subject, ...predecessors].some(({ plan }) => standsAlone(planOf(e, plan)));

/**
 * True if Idunn can prove that the whole process tree has exited: it has a control group, or its binding declares a
 * single process (I10).
 */
export const endIsProvable = (e: DeployEvidence, { plan, handle }: Pick<Replica, 'plan' | 'handle'>): boolean =>
  provesAllProcessesGone(handle) || planOf(e, plan).launch.singleProcess;
