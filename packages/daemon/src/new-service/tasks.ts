import { type Answer, answered, declined } from '@idunn/client';
import { type AnyProposal, declaredServers, type Facts, proposeAny, proposeWithParts, type Wishes } from '@idunn/init';
import { parseRecipe } from '@idunn/release';

const USE_INIT = 'To take over all of it, run idunn init in a clone of the repository.';

/**
 * The proposal of `idunn init`, if that is one service. The page writes one binding, so otherwise it proposes the app
 * alone and names the rest.
 */
export function proposeAlone(facts: Facts, wishes: Wishes): Answer<AnyProposal> {
  const whole = proposeWithParts(facts, wishes);
  if (!whole.ok) return proposeAny(facts, wishes);
  if (whole.value.kind === 'static') return whole;
  const { target, parts = [], wiring: { ready, secrets = {} } = {} } = whole.value;
  if (parts.length === 0 && !ready && Object.keys(secrets).length === 0) return whole;
  const alone = proposeAny(facts, wishes);
  const app = alone.ok && alone.value.kind !== 'static' ? alone.value : null;
  // The page adds these servers by itself.
  const added = app
    ? [app.postgres && 'postgres', declaredServers(facts, app).find(({ kind }) => kind === 'redis')?.kind]
    : [];
  const rest = [
    ...(ready ? [`${target} as a ready image`] : []),
    ...parts.flatMap((one) => (one.kind === 'server' && added.includes(one.wanted.kind) ? [] : one.target)),
    ...Object.keys(secrets).map((name) => `the value of ${name}`),
  ];
  if (rest.length === 0) return alone;
  const what = `its deployment file also sets up ${rest.join(', ')}, which the page does not take over`;
  if (!alone.ok) return declined(alone.refusal.code, `${alone.refusal.reason}; ${what}`, USE_INIT);
  return answered({ ...alone.value, doubts: [{ what, remedy: USE_INIT }, ...alone.value.doubts] });
}

type Task = Partial<Record<'interpreter' | 'path' | 'module', string | undefined>> & {
  readonly args?: readonly (string | object)[] | undefined;
};

const commandOf = ({ interpreter, path, module, args = [] }: Task): string =>
  [interpreter, module ?? path, ...args]
    .flatMap((word) => (typeof word === 'object' ? `{${Object.values(word).join(':')}}` : (word ?? [])))
    .join(' ');

/** What runs besides the app, for the draft's summary. It reads the recipe, so it shows only what will really run. */
export function tasksOf(text: string, path: string): Record<string, string> {
  const parsed = parseRecipe(text, path);
  if (!parsed.ok) return {};
  const { migration, release_command: release = [], process: workers = [], job = [] } = parsed.value.recipe;
  return {
    Migration: [migration, release].flat().map(commandOf).join('; '),
    Workers: workers.map((one) => `${one.id}: ${commandOf(one)}`).join('; '),
    Jobs: job.map((one) => `${one.id}: ${commandOf(one)}`).join('; '),
  };
}
