import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type Clearance, covers } from '../guard/clearance.ts';
import type { ReleaseOperations, RolloutEnd, RolloutProgress } from './port.ts';

/** A plan to move one workload to another release. It is a value, which a dry run prints and a real run executes. */
export interface RolloutPlan {
  readonly namespace: string;
  readonly workload: string;
  readonly release: string;
  /** The deadline for the rollout, and again for its rollback. */
  readonly deadlineMs: number;
}

/** How a rollout ended. The four results mean different things to the person on call. */
export type RolloutOutcome =
  | { readonly kind: 'promoted'; readonly from: string | null; readonly to: string }
  /** The rollout failed, and the previous release runs again. */
  | { readonly kind: 'rolled-back'; readonly because: string; readonly to: string }
  /** The rollout failed, and the previous release was not seen to run again. */
  | { readonly kind: 'rollback-failed'; readonly because: string; readonly rollbackBecause: string }
  /** The rollout failed, and there was no previous release to roll back to. */
  | { readonly kind: 'no-anchor'; readonly because: string };

export const renderRollout = ({ namespace, workload, release, deadlineMs }: RolloutPlan): string =>
  [
    `1. note what ${workload} in ${namespace} runs now`,
    `2. set it to ${release} and wait until it is ready, at most ${deadlineMs} ms`,
    '3. if it does not become ready, set it back to what was noted and wait as long again',
  ].join('\n');

/**
 * Rolls one workload to another release. It first reads the current release, which cannot be found out after the
 * change. If that read fails, it refuses and changes nothing. Pass guarded operations.
 */
export async function rollout(
  operations: ReleaseOperations,
  clearance: Clearance,
  plan: RolloutPlan,
  progress: (step: RolloutProgress) => void = () => {},
): Promise<Outcome<RolloutOutcome>> {
  const { namespace, workload, release, deadlineMs } = plan;
  const anchor = await operations.currentRelease({ namespace, workload });
  if (anchor.kind === 'unknown') {
    const reason = `What ${workload} in ${namespace} runs now could not be read: ${anchor.because}.`;
    return refused(refusal('rollout-anchor-unknown', reason));
  }
  const before = anchor.kind === 'seen' ? anchor.value : null;
  const moved = await moveTo(operations, clearance, plan, { from: before, to: release }, progress);
  if (moved.kind === 'refused') return refused(moved.refusal);
  if (moved.kind === 'ready') return ok({ kind: 'promoted', from: before, to: release });
  const because = reasonOf(moved, deadlineMs);
  if (before === null) return ok({ kind: 'no-anchor', because });
  const back = await moveTo(operations, clearance, plan, { from: release, to: before }, progress);
  if (back.kind === 'ready') return ok({ kind: 'rolled-back', because, to: before });
  const rollbackBecause = back.kind === 'refused' ? back.refusal.reason : reasonOf(back, deadlineMs);
  return ok({ kind: 'rollback-failed', because, rollbackBecause });
}

type Moved = RolloutEnd | { readonly kind: 'refused'; readonly refusal: Parameters<typeof refused>[0] };

/** Sets the release and waits. After a lost response, it reads the actual state before concluding anything (F8). */
async function moveTo(
  operations: ReleaseOperations,
  clearance: Clearance,
  { namespace, workload, deadlineMs }: RolloutPlan,
  { from, to }: { readonly from: string | null; readonly to: string },
  progress: (step: RolloutProgress) => void,
): Promise<Moved> {
  const set = await operations.setRelease(clearance, { namespace, workload, release: to });
  if (!set.ok) {
    if (!covers(clearance, namespace)) return { kind: 'refused', refusal: set.refusal };
    const now = await operations.currentRelease({ namespace, workload });
    if (now.kind === 'unknown') return { kind: 'failed', because: `${set.refusal.reason} ${now.because}.` };
    if (now.kind === 'absent' || now.value !== to || from === to) return { kind: 'refused', refusal: set.refusal };
  }
  return operations.awaitRollout({ namespace, workload, deadlineMs }, progress);
}

function reasonOf(end: Exclude<RolloutEnd, { kind: 'ready' }>, deadlineMs: number): string {
  if (end.kind === 'failed') return end.because;
  const last = end.last === null ? 'nothing was seen of it' : `it waited on ${end.last.waitingOn}`;
  return `it was not ready after ${deadlineMs} ms: ${last}`;
}
