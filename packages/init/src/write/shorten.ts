import { isDeepStrictEqual } from 'node:util';
import { sectionsOf, type TomlSection, textOfSections, tomlOrEmpty, valueAt, withKey } from '@idunn/config/toml';
import { GUESS_MARK } from '@idunn/kernel';
import { DEFAULTS_NAME, type FilledFile, withDefaults } from '@idunn/kernel/defaults';
import { parse } from 'smol-toml';
import { RECIPE } from './recipe.ts';

const OF_RECIPE = '# The usual settings for steps, the release and the route: docs/reference/defaults.md.\n';

const meaningOf = (sections: readonly TomlSection[]): FilledFile => withDefaults(parse(textOfSections(sections)));

/** Gives a recipe the short form, without changing what it does. `null` if the form would add behaviour. */
function inShortForm(recipe: readonly TomlSection[]): readonly TomlSection[] | null {
  // An image's `seal` changes no behaviour.
  const added = (sections: readonly TomlSection[]): string[] =>
    meaningOf(sections).implied.flatMap((path) => (path.at(-1) === 'seal' ? [] : path.join('.')));
  let sections = withKey(recipe, '', 'defaults', DEFAULTS_NAME, OF_RECIPE);
  if (added(sections).includes('service.routed')) sections = withKey(sections, 'service', 'routed', false, '');
  return added(sections).length === 0 ? sections : null;
}

/**
 * Drops the lines of a proposed recipe or binding that only repeat a default. A recipe stays long if it will be merged
 * with an `existing` one in the long form, which may omit a line on purpose.
 */
export function shortened(text: string, existing: string | null = null): string {
  const file = parse(text);
  const isBinding = 'source' in file;
  const staysLong = isBinding
    ? valueAt(file, ['source', 'server']) !== undefined
    : text === '' || (existing && !('defaults' in tomlOrEmpty(existing)));
  const full = staysLong ? null : isBinding ? sectionsOf(text) : inShortForm(sectionsOf(text));
  if (full === null) return text;
  let sections = full;
  // These two are defaults of every file.
  if (valueAt(file, ['source', 'recipe']) === RECIPE) sections = withKey(sections, 'source', 'recipe', null, '');
  if (valueAt(file, ['state', 'schema']) === `${String(valueAt(file, ['target']))}/1`)
    sections = withKey(sections, 'state', 'schema', null, '');
  const meaning = meaningOf(sections).value;
  const takeIfSame = (shorter: readonly TomlSection[]): void => {
    if (isDeepStrictEqual(meaningOf(shorter).value, meaning)) sections = shorter;
  };
  for (const { name, lead, header, entries } of sections.filter((one) => one.name !== 'environment')) {
    // A section that is marked as a guess stays, because the first `up` looks for that mark to decide on a trial.
    if (header !== '' && !lead.includes(GUESS_MARK)) takeIfSame(sections.filter((one) => one.name !== name));
    for (const { key } of header === '' ? [] : entries) takeIfSame(withKey(sections, name, key, null, ''));
  }
  return textOfSections(sections);
}
