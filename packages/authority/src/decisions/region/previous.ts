import type { Digest } from '@idunn/kernel';
import { type Admission, RETAINED_LIMIT, type TargetRecord } from '../../records/target.ts';
import { admissionsOf, admissionsSinceMove } from '../checks/retention.ts';

/**
 * Adds a release that another machine ran last before the move, so that a rollback can choose it. Returns `null` if the
 * release is listed already, or if `live` may no longer be the running release.
 */
export function withReleaseBeforeMove(
  target: TargetRecord,
  live: Digest,
  previous: Omit<Admission, 'admittedAt'>,
): TargetRecord | null {
  if (target.admitted?.release !== live || target.queue.length > 0) return null;
  const recent = admissionsSinceMove(target);
  const arrival = recent.at(-1);
  if (arrival === undefined || recent.some(({ release }) => release === previous.release)) return null;
  const listed = [...recent, { ...previous, admittedAt: arrival.admittedAt }];
  const older = admissionsOf(target).filter(({ release }) => listed.every((one) => one.release !== release));
  return {
    ...target,
    admissions: [...listed, ...older].slice(0, RETAINED_LIMIT),
    retained: target.retained.filter((release) => release !== previous.release),
  };
}
