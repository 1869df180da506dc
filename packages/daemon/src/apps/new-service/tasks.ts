import { parseRecipe } from '@idunn/config';

type Task = Partial<Record<'interpreter' | 'path' | 'module', string | undefined>> & {
  readonly args?: readonly (string | object)[] | undefined;
};

const commandOf = ({ interpreter, path, module, args = [] }: Task): string =>
  [interpreter, module ?? path, ...args]
    .flatMap((word) => (typeof word === 'object' ? `{${Object.values(word).join(':')}}` : (word ?? [])))
    .join(' ');

/** What runs, for the draft's summary. It reads the recipe, so it shows only what will really run. */
export function tasksOf(text: string, path: string): Record<string, string> {
  const parsed = parseRecipe(text, path);
  if (!parsed.ok) return {};
  const { service, migration, release_command: release = [], process: workers = [], job = [] } = parsed.value.recipe;
  return {
    Start: service ? commandOf(service) : '',
    Migration: [migration, release].flat().map(commandOf).join('; '),
    Workers: workers.map((one) => `${one.id}: ${commandOf(one)}`).join('; '),
    Jobs: job.map((one) => `${one.id}: ${commandOf(one)}`).join('; '),
  };
}
