// Keeps the last proposal of `init` beside the binding. The next run uses it to distinguish the lines that `init` wrote
// from those that a person added.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import { type Doubt, mergedText, RECIPE, type Store, storesIn } from '@idunn/init';
import { exists, replaceFile, writeOnce } from '@idunn/install/system';
import { textAt } from './again.ts';

export interface ProposedTexts {
  readonly recipe: string;
  readonly binding: string;
}

/** The settings that each option controls. If the option is given, it overrides a person's edits of those settings. */
const SET_BY: Readonly<Record<string, RegExp>> = {
  start: /^service\.(?:path|interpreter|interpreter_args|module|args|becomes\..*)$/,
  health: /^health\.(?:kind|path|status|argv)$/,
  tcp: /^health\.(?:kind|path|status|argv|host)$|\.protocol$/,
  host: /^route\.listen$/,
  port: /^route\.listen$/,
  domain: /^route\.(?:listen|names)$/,
  prefix: /^route\.prefixes$/,
};

const proposalFile = (bindingFile: string): string => `${bindingFile}.proposed`;
/** Separates the stored recipe from the stored binding. Neither file can contain a form feed. */
const SEPARATOR = '\f\n';

/** Merges what has changed since the last proposal into the existing files, and keeps a person's own lines. */
export async function withOwnLines(
  proposed: ProposedTexts,
  recipe: string | null,
  bindingFile: string,
  flags: readonly string[] = [],
): Promise<Answer<ProposedTexts & { readonly doubts: readonly Doubt[] }>> {
  const binding = await textAt(bindingFile);
  // Ignore the last proposal if its binding is gone, because it then belongs to a removed service.
  const last = binding === null ? [] : ((await textAt(proposalFile(bindingFile)))?.split(SEPARATOR) ?? []);
  const [lastRecipe = null, lastBinding = null] = last.length === 2 ? last : [];

  const kept: string[] = [];
  // A person's edit is kept unless a given option controls that setting. Each kept name is noted for the warning.
  const keeps = (name: string): boolean => !flags.some((one) => SET_BY[one]?.test(name)) && kept.push(name) > 0;
  const newRecipe = recipe === null ? proposed.recipe : mergedText(recipe, lastRecipe, proposed.recipe, keeps);
  const newBinding = binding === null ? proposed.binding : mergedText(binding, lastBinding, proposed.binding, keeps);
  const what = `your edits of ${kept.join(', ')} are kept, although the proposal for them has changed`;
  const doubts = kept.length === 0 ? [] : [{ what, remedy: 'Compare them with idunn init --print.' }];
  if (newRecipe !== null && newBinding !== null) return answered({ recipe: newRecipe, binding: newBinding, doubts });
  return declined(
    'init-exists',
    `${newRecipe === null ? RECIPE : bindingFile} already exists, and its lines cannot be merged; nothing was written`,
    'It is no valid TOML, or spells its tables another way. Correct it or move it away; --print shows the proposal.',
  );
}

export async function keepProposal({ recipe, binding }: ProposedTexts, bindingFile: string): Promise<void> {
  const [file, text] = [proposalFile(bindingFile), `${recipe}${SEPARATOR}${binding}`];
  await ((await exists(file)) ? replaceFile(file, text, false) : writeOnce(file, text));
}

/** Returns all the recipe's stores if any of them contains data or cannot be read, and otherwise none. */
export async function storesWithData(recipe: string | null, stateRoot?: string): Promise<readonly Store[]> {
  const stores = stateRoot === undefined ? [] : storesIn(recipe ?? '');
  const holdsData = ({ path }: Store): Promise<boolean> =>
    readdir(join(stateRoot ?? '', path)).then(
      (names) => names.length > 0,
      ({ code }: NodeJS.ErrnoException) => code !== 'ENOENT',
    );
  return (await Promise.all(stores.map(holdsData))).includes(true) ? stores : [];
}
