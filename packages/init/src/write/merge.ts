import { isDeepStrictEqual as isSame } from 'node:util';
import {
  entryFor,
  isTable,
  sectionsOf,
  type TomlEntry,
  type TomlSection,
  textOfSections,
  withSection,
} from '@idunn/config/toml';

/** Keys whose items are independent of each other. Any other value is replaced whole. */
const COLLECTIONS = /^(?:required_environment|secrets|scratch|programs|allowed_programs|environment)$/;
/** Settings that choose a program, health check, builder or database. They conflict with a proposal that lacks them. */
const OF_ONE_PROPOSAL = [
  /^service (?:artifact|image|entrypoint|port|path|cwd|interpreter|interpreter_args|module|args|protocol|routed)\b/,
  /^(?:service\.(?:becomes|image)|static_release|artifact#\S+) /,
  /^(?:health (?:kind|path|argv|status|host)|workload driver|state (?:postgres|overlap)) /,
  /\bstate-(?:url|host|port|user|password|database|sslmode):/,
];

/**
 * A three-way merge: applies to `file` the changes from the `earlier` proposal to the new one. Edits by a person or by
 * `idunn try` stay. Where both changed a value, `keeps` decides by its name, such as `health.path`. Without `earlier`,
 * the new proposal replaces values, and removes only what contradicts it. Returns `null` if the file is invalid TOML,
 * or writes its tables in another syntax.
 */
export function mergedText(file: string, earlier: string | null, proposal: string, keeps: Keeps): string | null {
  if (file === earlier || file === '') return proposal;
  try {
    const [current, next] = [sectionsOf(file), sectionsOf(proposal)];
    const before = earlier === null ? presumedEarlier(current, next) : sectionsOf(earlier);
    const text = textOfSections(merged(current, before, next, earlier === null ? () => false : keeps));
    // Parsing the result throws if the merge produced invalid TOML.
    sectionsOf(text);
    return text;
  } catch {
    return null;
  }
}

type Keeps = (name: string) => boolean;
type Sections = readonly TomlSection[];
const sectionIn = (sections: Sections, name: string): TomlSection | undefined =>
  sections.find((one) => one.name === name);
const entryIn = (section: TomlSection | undefined, key: string): TomlEntry | undefined =>
  section?.entries.find((one) => one.key === key);

/** Stands in for an unknown earlier proposal. It has the file's entries that the new proposal may replace or remove. */
function presumedEarlier(current: Sections, next: Sections): Sections {
  return current.flatMap((section) => {
    const proposed = sectionIn(next, section.name);
    const isDatabase = entryIn(section, 'kind')?.value === 'postgres';
    const entries = section.entries.filter(({ key, text }) =>
      entryIn(proposed, key) === undefined
        ? isDatabase || OF_ONE_PROPOSAL.some((pattern) => pattern.test(`${section.name} ${text}`))
        : !COLLECTIONS.test(key),
    );
    return entries.length === 0 ? [] : [{ ...section, entries }];
  });
}

function merged(current: Sections, earlier: Sections, next: Sections, keeps: Keeps): Sections {
  let result: Sections = current.flatMap((section) => {
    const [before, proposed] = [sectionIn(earlier, section.name), sectionIn(next, section.name)];
    const entries = mergedEntries(keeps, section, before, proposed);
    const isUntouched = section.entries.every(({ key, value }) => isSame(entryIn(before, key)?.value, value));
    if (before !== undefined && proposed === undefined) {
      // The proposal dropped this section, so it goes unless it was edited. An edited element of an array stays whole,
      // because it means nothing without its other keys.
      if (isUntouched) return [];
      if (section.name.includes('#')) return [section];
    }
    return [{ ...section, entries }];
  });

  // Add the proposal's new sections. A section that was deleted from the file returns only if its proposal changed.
  for (const [at, section] of next.entries()) {
    const before = sectionIn(earlier, section.name);
    const wasRemoved = before !== undefined && isSame(valuesOf(before), valuesOf(section));
    if (sectionIn(result, section.name) !== undefined || wasRemoved) continue;
    const above = next.slice(0, at).findLast(({ name }) => sectionIn(result, name) !== undefined);
    result = withSection(result, section, (name) => name === above?.name);
  }
  return result;
}

const valuesOf = ({ entries }: TomlSection): unknown => entries.map(({ key, value }) => [key, value]);

/** Merges one value. `keeps` is asked only if the file and the proposal have both changed it, in different ways. */
const mergeValue = (current: unknown, earlier: unknown, next: unknown, keeps: () => boolean): unknown =>
  isSame(earlier, next) || (!isSame(current, earlier) && !isSame(current, next) && keeps()) ? current : next;

function mergedEntries(keeps: Keeps, current: TomlSection, earlier?: TomlSection, next?: TomlSection): TomlEntry[] {
  const existing = current.entries.flatMap((entry) => {
    const [before, proposed] = [entryIn(earlier, entry.key)?.value, entryIn(next, entry.key)];
    const name = current.name === '' ? entry.key : `${current.name}.${entry.key}`;
    // Only the operator may give or revoke this grant, so a merge never changes it.
    if (name === 'workload.container_root' && entry.value === 'unmapped') return entry;
    const items = COLLECTIONS.test(entry.key) && mergedItems(entry.value, before, proposed?.value, name, keeps);
    const value = items || mergeValue(entry.value, before, proposed?.value, () => keeps(name));
    if (isSame(value, entry.value) || isSame(before, proposed?.value)) return entry;
    return items ? entryFor(entry.key, items, entry.lead) : (proposed ?? []);
  });
  const added = (next?.entries ?? []).filter(
    ({ key, value }) => entryIn(current, key) === undefined && !isSame(entryIn(earlier, key)?.value, value),
  );
  return [...existing, ...added];
}

function mergedItems(current: unknown, earlier: unknown, next: unknown, name: string, keeps: Keeps): unknown {
  if (Array.isArray(current)) {
    const [before = [], proposed = []] = [earlier, next].map((list) => (Array.isArray(list) ? list : []));
    const kept = current.filter((one) => proposed.includes(one) || !before.includes(one));
    return [...new Set([...kept, ...proposed.filter((one) => !before.includes(one))])];
  }
  if (!isTable(current)) return undefined;
  const [before = {}, proposed = {}] = [earlier, next].map((table) => (isTable(table) ? table : {}));
  const items = Object.keys({ ...current, ...proposed }).map((key) => [
    key,
    mergeValue(current[key], before[key], proposed[key], () => keeps(`${name}.${key}`)),
  ]);
  return Object.fromEntries(items.filter(([, value]) => value !== undefined));
}
