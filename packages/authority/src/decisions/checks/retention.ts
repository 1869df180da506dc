import type { Digest } from '@idunn/kernel';
import type { Plan } from '@idunn/release';
import { deployableOf } from '../../records/replica.ts';
import { type Admission, type Admitted, RETAINED_LIMIT, type TargetRecord } from '../../records/target.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';

/** The releases that a target can roll back to, the latest first. An older record knows only the admitted one. */
export const admissionsOf = ({ admissions, admitted }: TargetRecord): readonly Admission[] =>
  admissions ?? (admitted === null ? [] : [admissionFor(admitted, null)]);

/**
 * Like `admissionsOf`, with the state's schema. An older record gets the list before its admitted replica is removed.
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
 * Retains a candidate's release, so that a second attempt needs no build. Candidates get the slots that admissions
 * leave free, and at least one. Failed candidates never displace a release that served (F4).
 */
export function withCandidate(target: TargetRecord, release: Digest, plan: Plan): Pick<TargetRecord, 'retained'> {
  const room = Math.max(1, limitOf(plan) - admissionsOf(target).length);
  return { retained: [release, ...target.retained.filter((kept) => kept !== release)].slice(0, room) };
}

/** Puts the admitted release first. Only a release that is new to the list displaces the oldest. */
export function withAdmission(e: DeployEvidence, admitted: Admitted): Partial<TargetRecord> {
  const { target } = e;
  // A restart keeps its admission.
  if (target.admitted?.transaction === admitted.transaction) return {};
  const before = admissionsToStore(e);
  const others = before.filter(({ release }) => release !== admitted.release);
  const plan = planOf(e, admitted.plan);
  const limit = Math.max(limitOf(plan), others.length < before.length ? before.length : 0);
  const admissions = [admissionFor(admitted, plan.state), ...others].slice(0, limit);
  const served = new Set([admitted, ...before].map(({ release }) => release));
  return {
    admissions,
    retained: target.retained.filter((kept) => !served.has(kept)).slice(0, limit - admissions.length),
  };
}

const limitOf = ({ retainReleases }: Plan): number => Math.min(retainReleases, RETAINED_LIMIT);

/** True if a later transaction has made this release its candidate, and so owns what is published about it. */
export const isCandidate = ({ retained }: TargetRecord, release: Digest): boolean => retained[0] === release;
