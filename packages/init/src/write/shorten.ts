import { isDeepStrictEqual } from 'node:util';
import { sectionsOf, type TomlSection, textOfSections, tomlOrEmpty, valueAt, withKey } from '@idunn/config/toml';
import { GUESS_MARK } from '@idunn/kernel';
import { DEFAULTS_NAME, type FilledFile, withDefaults } from '@idunn/kernel/defaults';
import { parse } from 'smol-toml';
import { RECIPE } from './recipe.ts';

const DOCS = 'docs/reference/defaults.md';
const OF_RECIPE = `# The usual settings for steps, the release and the route: ${DOCS}.\n`;
const OF_BINDING = `# Daily backups, a rollback if errors rise, a restart if it hangs, and more: ${DOCS}.\n`;

/** The value that each of these keys has if a file without `defaults` omits it. */
const AS_IF_LEFT_OUT: Readonly<Record<string, unknown>> = {
  routed: false,
  replay: 'warn',
  roll_back: false,
  require_undo: false,
  failed_after_ms: false,
};

const meaningOf = (sections: readonly TomlSection[]): FilledFile => withDefaults(parse(textOfSections(sections)));

/** The defaults that would add behaviour which the proposal lacks. An image's `seal` changes no behaviour. */
const unproposed = (sections: readonly TomlSection[]): FilledFile['implied'] =>
  meaningOf(sections).implied.filter((path) => path.at(-1) !== 'seal');

/**
 * Shortens a proposed recipe or binding: it names the set of defaults, and drops the lines that the set implies. The
 * text stays long if it will be merged with an `existing` file without defaults, which may omit a line on purpose.
 */
export function shortened(text: string, existing: string | null = null): string {
  const file = parse(text);
  const isServer = valueAt(file, ['source', 'server']) !== undefined;
  if (text === '' || isServer || (existing && !('defaults' in tomlOrEmpty(existing)))) return text;
  let sections = withKey(sectionsOf(text), '', 'defaults', DEFAULTS_NAME, 'source' in file ? OF_BINDING : OF_RECIPE);
  // These two are defaults of every file.
  if (valueAt(file, ['source', 'recipe']) === RECIPE) sections = withKey(sections, 'source', 'recipe', null, '');
  if (valueAt(file, ['state', 'schema']) === `${String(valueAt(file, ['target']))}/1`)
    sections = withKey(sections, 'state', 'schema', null, '');
  // Turn off what the proposal lacks, one at a time, because some defaults depend on earlier ones.
  for (let [path] = unproposed(sections); path !== undefined; [path] = unproposed(sections)) {
    const key = String(path.at(-1));
    if (!(key in AS_IF_LEFT_OUT)) return text;
    sections = withKey(sections, path.slice(0, -1).join('.'), key, AS_IF_LEFT_OUT[key], '');
  }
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
