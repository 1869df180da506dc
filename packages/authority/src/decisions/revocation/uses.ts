import type { Digest } from '@idunn/kernel';
import type { BarredBuilds } from '../../records/release.ts';
import type { Deployable } from '../../records/replica.ts';
import { flipsOf, servedSite, type TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { admissionsOf, admissionsSinceMove } from '../checks/retention.ts';
import { subjectOf } from './gate.ts';

/** The ways in which a target can use a build, strongest first. `serves` includes a handover to the build. */
export const BUILD_ROLES = ['serves', 'ending', 'candidate', 'retained'] as const;
export type BuildRole = (typeof BUILD_ROLES)[number];

type Built = Pick<Deployable, 'build' | 'plan' | 'release'>;

/** The builds that hold the target's route or lease, according to its record. */
export const servedBy = (target: TargetRecord): readonly Built[] =>
  [target.admitted, target.stranded, servedSite(target)].filter((build) => build !== null);

/** The builds that the target can be rolled back to, the latest first. */
export const retainedBy = (target: TargetRecord): readonly Built[] =>
  flipsOf(target).length > 0 ? flipsOf(target) : admissionsOf(target);

/** Every build that a target's record or its running transactions name. One build may have several roles. */
export function usesOf(
  target: TargetRecord,
  transactions: readonly TransactionRecord[],
): readonly (readonly [Built, BuildRole])[] {
  const withRole = (role: BuildRole, builds: readonly Built[]) => builds.map((build) => [build, role] as const);
  const transactionUses = transactions.flatMap((tx) => {
    const { state } = tx;
    const subject = subjectOf(tx);
    const isPastFence = 'passage' in state || state.phase === 'flipping';
    const role = isPastFence ? 'serves' : state.phase === 'aborting' ? 'ending' : 'candidate';
    const leaving = 'candidate' in state ? [state.candidate.subject] : 'leaving' in state ? state.leaving : [];
    return [...withRole(role, subject === null ? [] : [subject]), ...withRole('ending', leaving)];
  });
  return [...withRole('serves', servedBy(target)), ...transactionUses, ...withRole('retained', retainedBy(target))];
}

/**
 * The latest retained build that is admitted and is not `build`. Builds from before a move to this machine are left
 * out, because they may be far older.
 */
export function replacementFor(target: TargetRecord, build: Digest, barred: BarredBuilds | undefined): Built | null {
  const recent: readonly Built[] = flipsOf(target).length > 0 ? flipsOf(target) : admissionsSinceMove(target);
  return recent.find((retained) => retained.build !== build && barred?.[retained.build] === undefined) ?? null;
}
