// Adds to a model the services of the profile `idunn-check`. They are built and judged like any other, and stay idle.
import { CHECK_PROFILE } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { ComposeModel, ModelService } from '../model.ts';
import type { ProgramEnd } from '../program.ts';
import { itemsOf } from './grants/findings.ts';
import { modelIn, withIdleService } from './job-services.ts';

const profilesOf = (service: ModelService): readonly string[] => itemsOf(service['profiles']).map(String);

/** Whether compose files with this text may have a check. Most have none, and are spared a further reading. */
export const mayHaveChecks = (text: string): boolean =>
  text.includes(CHECK_PROFILE) || /^include\b|\bextends\b/m.test(text);

export const checksIn = ({ services }: ComposeModel): readonly string[] =>
  Object.keys(services)
    .filter((name) => profilesOf(services[name] ?? {}).includes(CHECK_PROFILE))
    .toSorted();

/**
 * Completes Compose's output. The checks need a reading of their own, because with any `--profile`, Compose ignores
 * COMPOSE_PROFILES in `.env`. That reading has the active profiles too, in which a check may have a dependency.
 */
export async function withCheckServices(
  whole: ProgramEnd,
  readProfiles: (profiles: readonly string[]) => Promise<Outcome<ProgramEnd>>,
): Promise<Outcome<ProgramEnd>> {
  const model = modelIn(whole);
  if (model === undefined) return ok(whole);
  const read = await readProfiles([...new Set([...Object.values(model.services).flatMap(profilesOf), CHECK_PROFILE])]);
  const other = read.ok ? modelIn(read.value) : undefined;
  if (!read.ok || other === undefined) return read;
  const checks = checksIn(other);
  if (checks.length === 0) return ok(whole);
  const completed = checks.reduce(
    (sum, name) => withIdleService(sum, other, name, { profiles: [CHECK_PROFILE] }),
    model,
  );
  return ok({ code: 0, stdout: JSON.stringify(completed), stderr: whole.stderr + read.value.stderr });
}
