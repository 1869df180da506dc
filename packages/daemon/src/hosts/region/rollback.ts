import { admissionsSinceMove, chooseRelease } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { readPlans, readRecord } from '../../core/records.ts';
import type { RegionDeps, RegionMembership } from './membership.ts';

/**
 * Before a rollback, fetches the previous release if another machine ran it. If that release cannot run in the region,
 * the refusal's `detail.rebuild` names its commit. The engine judges everything else.
 */
export async function fetchPrevious(
  { context: { store, fleet }, engine: { moves } }: RegionDeps,
  { packages }: Pick<RegionMembership, 'packages'>,
  service: string,
  to: string | null,
): Promise<Outcome<unknown>> {
  const record = await readRecord(store, 'target', service);
  const isInRegion = fleet.last.fleet.bindings.get(service)?.binding.region !== undefined;
  if (!isInRegion || !record?.admitted || record.queue.length > 0) return ok(null);
  const [live, previous] = await packages.versions(service);
  if (live === undefined || previous === undefined) return ok(null);
  const isOtherCommit = previous.ref !== live.ref;
  if (to !== null && !(isOtherCommit && previous.ref.startsWith(to))) return ok(null);
  const plans = await readPlans(store, admissionsSinceMove(record));
  const localChoice = chooseRelease(record, to, undefined, plans);
  if (localChoice.ok && plans[localChoice.value.plan]?.region !== undefined) return ok(null);

  const unusable = (reason: string): Outcome<never> => {
    const advice = isOtherCommit
      ? { remedy: `Build it again: idunn up ${service} --ref ${previous.ref}`, detail: { rebuild: previous.ref } }
      : { remedy: 'It had the same commit with other settings. Change those back, as with idunn env set.' };
    return refused(refusal('release-not-retained', reason, advice));
  };
  const { package: release } = previous;
  if (release === null) return unusable(`The previous release of ${service} is from before it entered the region.`);
  const subject = await moves.prepare(service, () => packages.installEarlier(service, release));
  if (subject.ok) return ok(await moves.retainPrevious(service, record.admitted.release, subject.value));
  const isGone = subject.refusal.code === 'package-missing';
  return isGone ? unusable(`The bucket no longer has the previous release of ${service}.`) : subject;
}
