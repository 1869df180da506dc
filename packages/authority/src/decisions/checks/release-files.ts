import type { Plan } from '@idunn/config';
import { type Outcome, ok, type Refusal, refused } from '@idunn/kernel';
import type { AddedFiles, ReleaseCheck } from '@idunn/release';
import { isFurther } from '../../model/replica-name.ts';
import type { Deployable } from '../../records/replica.ts';
import { onDuty } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { type Act, act, persist } from '../steps/decision.ts';
import { type CommonEvidence, can } from '../steps/evidence.ts';
import { ask, type Steps } from '../steps/steps.ts';

/** How long a check's result stays valid. An altered release is also rechecked at this interval. */
export const RELEASE_CHECK_MS = 10_000;

export interface CheckedFiles {
  readonly warning?: string;
  /** The warning is about files that were added to the release. */
  readonly hasAdded?: true;
}

type Release = Pick<Deployable, 'release'>;

/**
 * Compares a release's files with its seal before it starts again. Added files are set aside, and a changed or missing
 * file is refused (I2). If the check cannot run, the start proceeds with a warning (I9). `round` identifies the start,
 * so that no start reuses an earlier check. While the release `isInUse`, added files stay in place.
 */
export function* checkFiles(
  e: CommonEvidence,
  subject: Release,
  plan: Plan,
  round: string,
  isInUse = isSharedByReplicas(e, subject, plan),
): Steps<Outcome<CheckedFiles>, Act> {
  const { target } = plan;
  const checked = yield* compare(e, subject, isInUse ? 'leave' : 'move', round);
  if (!checked.ok) {
    const why = checked.refusal;
    if (why.code === 'release-altered') return refused({ ...why, remedy: wayOut(target, why) });
    return ok({ warning: `The files of the release were not compared with its seal: ${why.reason}`.slice(0, 2_000) });
  }
  const { setAside, left } = checked.value;
  const remedy = `To set added files aside, run idunn down ${target} and idunn up ${target}.`;
  const warning = left === undefined ? setAside : `${left}. Nothing is moved while a process uses it. ${remedy}`;
  return ok(warning === null ? {} : { warning, hasAdded: true });
}

/**
 * Like `checkFiles`, for a serving release. Moves nothing, and returns the added files or `null`. Also refuses a
 * missing release, because its process could not be started again (I7).
 */
export function* checkServingFiles(
  e: CommonEvidence,
  subject: Release,
  { target }: Plan,
  round: string,
): Steps<Outcome<string | null>, Act> {
  const checked = yield* compare(e, subject, 'leave', round);
  if (checked.ok) return ok(checked.value.left ?? null);
  const why = checked.refusal;
  if (why.code === 'release-altered') return refused({ ...why, remedy: wayOut(target, why) });
  const remedy = `Deploy a new commit. To build this commit again, run idunn down ${target} and idunn up ${target}.`;
  return why.code === 'release-missing' ? refused({ ...why, remedy }) : ok(null);
}

/**
 * Whether other replicas may be using the release's files. The replicas of a target run from one directory and never
 * all stop at once.
 */
export const isSharedByReplicas = ({ target }: CommonEvidence, { release }: Release, { replicas = 1 }: Plan): boolean =>
  isFurther(target.target) || (replicas > 1 && onDuty(target)?.release === release);

/** Records the warning immediately, because the check's result may expire during a later step. */
export function* recordWarning(tx: TransactionRecord, { warning }: CheckedFiles): Steps {
  if (warning !== undefined && !tx.warnings?.includes(warning)) yield persist(tx.state, { warnings: [warning] });
}

function* compare(
  e: CommonEvidence,
  { release }: Release,
  added: AddedFiles,
  round: string,
): Steps<Outcome<ReleaseCheck>, Act> {
  if (can(e).checksReleases !== true) return ok({ setAside: null });
  const effect = { kind: 'check-release', release, added, round } as const;
  const { outcome, atMs } = yield* ask(e, effect);
  if (e.now.monotonicMs >= atMs + RELEASE_CHECK_MS) yield act(effect);
  return outcome;
}

function wayOut(target: string, { detail }: Refusal): string {
  const { directory = 'the release’s directory' } = (detail ?? {}) as { readonly directory?: string };
  return (
    `Undo the change in ${directory} and run idunn restart ${target}, or deploy a new commit. To build this commit ` +
    `again, run idunn down ${target}, delete that directory, and run idunn up ${target}.`
  );
}
