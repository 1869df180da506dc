import { type Evidence, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { Plan } from '@idunn/release';
import type { LeaseRows } from '../../ports/lease-port.ts';
import { type Admission, lastServed, type TargetRecord } from '../../records/target.ts';
import { admissionsOf } from './retention.ts';

/**
 * The release that a rollback goes to. `to` is the beginning of its build, commit, release or incarnation. Without `to`
 * it is the release that served before the present one.
 */
export function chooseRelease(target: TargetRecord, to: string | null): Outcome<Admission> {
  const admissions = admissionsOf(target);
  const name = target.target;
  const remedy = `See idunn release list ${name}, or build a commit again: idunn up ${name} --ref COMMIT`;
  if (to === null) {
    // A stranded lease holder was never admitted, so the latest admission may be the one before it.
    const previous = admissions.find(({ release }) => release !== lastServed(target)?.release);
    if (previous !== undefined) return ok(previous);
    return refused(refusal('nothing-to-roll-back', `${name} has no earlier release.`, { remedy }));
  }
  const named = admissions.filter((one) => idsOf(one).some((id) => digitsOf(id).startsWith(digitsOf(to))));
  const [latest] = named;
  if (latest === undefined) {
    return refused(refusal('release-not-retained', `No retained release of ${name} is ${to}.`, { remedy }));
  }
  // One commit under several settings is several releases; the latest is meant.
  if (named.every(({ revision }) => revision === latest.revision)) return ok(latest);
  return refused(refusal('rollback-ambiguous', `${to} fits ${named.length} releases of ${name}.`));
}

const idsOf = (one: Admission): readonly string[] => [one.build, one.revision, one.release, one.incarnation];
const digitsOf = (id: string): string => id.slice(id.lastIndexOf(':') + 1);

/**
 * Why the state has moved on for good; `null` if the release accepts every schema that was written since it served. The
 * lease row names only the latest of them, but also that of a holder that was never admitted.
 */
export function whyStateMovedOn(
  target: TargetRecord,
  { release, revision }: Admission,
  { state }: Plan,
  rows: Evidence<LeaseRows>,
): Refusal | null {
  if (state === null) return null;
  const admissions = admissionsOf(target);
  const since = admissions.slice(
    0,
    admissions.findIndex((one) => one.release === release),
  );
  const held = rows.kind === 'seen' ? Object.values(rows.value) : [];
  const written = [...held, ...since].flatMap(({ stateSchema }) => stateSchema ?? []);
  const foreign = written.find((schema) => !state.accepts.includes(schema));
  if (foreign === undefined) return null;
  const accepted = `commit ${revision.slice(0, 12)} accepts only ${state.accepts.join(', ')}`;
  return refusal('state-moved-on', `The state of ${target.target} was written as ${foreign}; ${accepted}.`);
}
