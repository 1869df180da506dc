import { type AnyPlan, differsOnlyInDomains, type Plan } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import type { HomeStanding } from '../../ports/home-port.ts';
import { deployableOf } from '../../records/replica.ts';
import { type Admission, type Admitted, RETAINED_LIMIT, type TargetRecord } from '../../records/target.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';

/** The releases that a target can roll back to, the latest first. An older record knows only the admitted one. */
export const admissionsOf = ({ admissions, admitted }: TargetRecord): readonly Admission[] =>
  admissions ?? (admitted === null ? [] : [admissionFor(admitted, null)]);

/** The admissions since the service last came to this machine. Only these are known to have served last. */
export function admissionsSinceMove(target: TargetRecord, home?: HomeStanding): readonly Admission[] {
  const { admitted, arrival, state } = target;
  const admissions = admissionsOf(target);
  const [latest] = admissions;
  if (latest === undefined) return [];
  const stamp = Math.max(stampOf(home).stamp ?? 0, arrival?.stamp ?? 0, state?.stamp ?? 0);
  // Each new home raises the stamp. If it has risen by two or more, the service may have run on another machine since
  // the latest admission here.
  if (admitted === null && stamp > (latest.stamp ?? 0) + 1) return [];
  // An older record has no `beforeMove` marks, so the list is split at the last arrival that the record names.
  const arrivalIndex = admissions.findIndex(
    (admission) => admission.stamp === undefined && admission.transaction === arrival?.transaction,
  );
  return admissions.filter(
    ({ beforeMove }, index) => beforeMove !== true && (arrivalIndex < 0 || index <= arrivalIndex),
  );
}

const stampOf = (home: HomeStanding | undefined): { readonly stamp?: number } =>
  home !== undefined && 'stamp' in home ? { stamp: home.stamp } : {};

/**
 * Like `admissionsOf`, but an admission derived from an older record includes the state's schema. Such a record has no
 * list yet, and must store this one before its admitted replica is removed.
 */
export function admissionsToStore(e: DeployEvidence): readonly Admission[] {
  const { admissions, admitted } = e.target;
  return admissions ?? (admitted === null ? [] : [admissionFor(admitted, planOf(e, admitted.plan).state)]);
}

function admissionFor(admitted: Admitted, state: Plan['state']): Admission {
  const { transaction, admittedAt } = admitted;
  const written = state === null ? {} : { stateSchema: state.schema };
  return { ...deployableOf(admitted), transaction, admittedAt, ...written };
}

/**
 * Retains a candidate's release, so that a second attempt needs no build. Candidates get the entries of the retention
 * limit that admissions leave free, and at least one. Failed candidates never displace a release that served (F4).
 */
export function withCandidate(target: TargetRecord, release: Digest, plan: AnyPlan): Pick<TargetRecord, 'retained'> {
  const slots = Math.max(1, retentionLimit(plan) - admissionsOf(target).length);
  return { retained: [release, ...target.retained.filter((digest) => digest !== release)].slice(0, slots) };
}

/** Puts the admitted release first. Only a release that is new to the list displaces the oldest. */
export function withAdmission(e: DeployEvidence, admitted: Admitted): Partial<TargetRecord> {
  const { target } = e;
  // A restart keeps its admission.
  if (target.admitted?.transaction === admitted.transaction) return {};
  const before = admissionsToStore(e);
  const recent = new Set(admissionsSinceMove(target, e.home).map(({ release }) => release));
  const others = before
    .filter(({ release }) => release !== admitted.release)
    .map((admission): Admission => (recent.has(admission.release) ? admission : { ...admission, beforeMove: true }));

  const plan = planOf(e, admitted.plan);
  const limit = Math.max(retentionLimit(plan), others.length < before.length ? before.length : 0);
  const all = [{ ...admissionFor(admitted, plan.state), ...stampOf(e.home) }, ...others];
  const newest = newestVersions(all, limit, { ...e.retainedPlans, ...e.plans });
  // Keep the last good release even after many bad versions, because an automatic rollback needs it.
  const lastGood = all.find((admission) => admission.release === e.lastGoodRelease && !newest.includes(admission));
  const toRetain = new Set(lastGood === undefined ? newest : [...newest.slice(0, RETAINED_LIMIT - 1), lastGood]);
  const admissions = all.filter((admission) => toRetain.has(admission));

  const served = new Set([admitted, ...before].map(({ release }) => release));
  return {
    admissions,
    retained: target.retained.filter((digest) => !served.has(digest)).slice(0, Math.max(0, limit - admissions.length)),
  };
}

/**
 * The releases of the newest `limit` versions. Consecutive releases that differ only in their domains or password count
 * as one version. Two releases of each version are kept: the first, which the watch and the timeline name, and the
 * last, which a rollback chooses.
 */
export function newestVersions<Release extends { readonly plan: Digest }>(
  releases: readonly Release[],
  limit: number,
  plans: Readonly<Record<Digest, AnyPlan>>,
): Release[] {
  const selected: Release[] = [];
  let versions = 0;
  for (const release of releases) {
    const isSameVersion = (other?: Release): boolean =>
      differsOnlyInDomains(plans[release.plan], other && plans[other.plan]);
    if (!isSameVersion(selected.at(-1))) versions += 1;
    else if (isSameVersion(selected.at(-2))) selected.pop();
    if (versions > limit || selected.length === RETAINED_LIMIT) break;
    selected.push(release);
  }
  return selected;
}

const retentionLimit = ({ retainReleases }: AnyPlan): number => Math.min(retainReleases, RETAINED_LIMIT);

/** True if a later transaction has made this release its candidate, and so owns what is published about it. */
export const isCandidate = ({ retained }: TargetRecord, release: Digest): boolean => retained[0] === release;
