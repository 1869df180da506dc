import { type AnyPlan, differsOnlyInDomains, type Plan } from '@idunn/config';
import { type Evidence, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { HomeStanding } from '../../ports/home-port.ts';
import type { LeaseRows } from '../../ports/lease-port.ts';
import { type Admission, lastServed, type TargetRecord } from '../../records/target.ts';
import { admissionsOf, admissionsSinceMove } from './retention.ts';

/**
 * Chooses the release for a rollback. `to` is a prefix of its build, commit, release or incarnation id. Without `to`,
 * it chooses the release that served before the current one, if this machine knows which that is. It skips those
 * that `plans` show to differ only in their domains or password.
 */
export function chooseRelease(
  target: TargetRecord,
  to: string | null,
  home?: HomeStanding,
  plans: Readonly<Record<string, AnyPlan>> = {},
): Outcome<Admission> {
  const admissions = admissionsOf(target);
  const name = target.target;
  const remedy = `See idunn release list ${name}, or build a commit again: idunn up ${name} --ref COMMIT`;
  if (to === null) {
    // A stranded lease holder was never admitted, so the latest admission may be the one before it.
    const recent = admissionsSinceMove(target, home);
    const last = lastServed(target);
    const previous = recent.find(
      ({ release, plan }) => release !== last?.release && !differsOnlyInDomains(plans[plan], last && plans[last.plan]),
    );
    if (previous !== undefined) return ok(previous);
    const hasMoved = recent.length < admissions.length || (target.arrival ?? target.state?.stamp) !== undefined;
    if (hasMoved) return refused(previousUnknown(target));
    return refused(refusal('nothing-to-roll-back', `${name} has no earlier release.`, { remedy }));
  }

  const matches = admissions.filter((admission) =>
    idsOf(admission).some((id) => withoutIdPrefix(id).startsWith(withoutIdPrefix(to))),
  );
  const [latest] = matches;
  if (latest === undefined) {
    return refused(refusal('release-not-retained', `No retained release of ${name} is ${to}.`, { remedy }));
  }
  // One commit with different settings gives several releases. Choose the latest.
  if (matches.every(({ revision }) => revision === latest.revision)) return ok(latest);
  return refused(refusal('rollback-ambiguous', `${to} fits ${matches.length} releases of ${name}.`));
}

function previousUnknown(target: TargetRecord): Refusal {
  const name = target.target;
  const deploy = `deploy the commit that you want: idunn up ${name} --ref COMMIT`;
  if (admissionsOf(target).every(({ release }) => release === target.admitted?.release)) {
    const reason = `This machine has no earlier release of ${name}. A move brings only the current release.`;
    return refusal('nothing-to-roll-back', reason, { remedy: `To go back, ${deploy}` });
  }
  const reason = `${name} may have run other releases on another machine, so the previous one is not known here.`;
  const remedy = `Choose from idunn release list ${name} and run idunn rollback ${name} --to RELEASE, or ${deploy}`;
  return refusal('rollback-ambiguous', reason, { remedy });
}

const idsOf = (admission: Admission): readonly string[] => [
  admission.build,
  admission.revision,
  admission.release,
  admission.incarnation,
  admission.transaction,
];
const withoutIdPrefix = (id: string): string => id.slice(id.lastIndexOf(':') + 1).replace(/^tx-(?=[0-9a-f]{4})/, '');

/**
 * Why the release can no longer run on the state. Returns `null` if the release accepts every schema written since it
 * served. The lease row names only the latest schema, but it also covers a holder that was never admitted.
 */
export function whyStateMovedOn(
  target: TargetRecord,
  { release, revision }: Admission,
  { state }: Plan,
  rows: Evidence<LeaseRows>,
): Refusal | null {
  if (state === null) return null;
  const admissions = admissionsOf(target);
  const laterAdmissions = admissions.slice(
    0,
    admissions.findIndex((admission) => admission.release === release),
  );
  const leaseRows = rows.kind === 'seen' ? Object.values(rows.value) : [];
  const writtenSchemas = [...leaseRows, ...laterAdmissions].flatMap(({ stateSchema }) => stateSchema ?? []);
  const unaccepted = writtenSchemas.find((schema) => !state.accepts.includes(schema));
  if (unaccepted === undefined) return null;
  const accepted = `commit ${revision.slice(0, 12)} accepts only ${state.accepts.join(', ')}`;
  return refusal('state-moved-on', `The state of ${target.target} was written as ${unaccepted}; ${accepted}.`);
}
