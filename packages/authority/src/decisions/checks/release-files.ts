import { type Outcome, ok, type Refusal, refused } from '@idunn/kernel';
import type { Plan } from '@idunn/release';
import type { Deployable } from '../../records/replica.ts';
import { type Act, act } from '../steps/decision.ts';
import { type CommonEvidence, can } from '../steps/evidence.ts';
import { ask, type Steps } from '../steps/steps.ts';

/** How long an answer stands. So an altered release is also checked again this often. */
export const RELEASE_CHECK_MS = 10_000;

export interface CheckedFiles {
  readonly warnings?: readonly string[];
}

/**
 * Before a release starts again, its files are compared with its seal. Added files are set aside, and a changed or
 * missing one is refused (I2). A check that could not be made keeps nothing down (I9), and says so. `round` names the
 * start, so that none relies on the check of an earlier one.
 */
export function* checkFiles(
  e: CommonEvidence,
  { release }: Deployable,
  { target }: Plan,
  round: string,
): Steps<Outcome<CheckedFiles>, Act> {
  if (can(e).checksReleases !== true) return ok({});
  const effect = { kind: 'check-release', release, round } as const;
  const { outcome, atMs } = yield* ask(e, effect);
  if (e.now.monotonicMs >= atMs + RELEASE_CHECK_MS) yield act(effect);
  if (outcome.ok) return ok(outcome.value.setAside === null ? {} : { warnings: [outcome.value.setAside] });
  const why = outcome.refusal;
  if (why.code === 'release-altered') return refused({ ...why, remedy: wayOut(target, why) });
  return ok({ warnings: [`The files of the release were not compared with its seal: ${why.reason}`.slice(0, 2_000)] });
}

function wayOut(target: string, { detail }: Refusal): string {
  const { directory = 'the release’s directory' } = (detail ?? {}) as { readonly directory?: string };
  return (
    `Undo the change in ${directory} and run idunn restart ${target}, or deploy a new commit. To build this commit ` +
    `again, run idunn down ${target}, delete that directory, and run idunn up ${target}.`
  );
}
