import { isDeepStrictEqual as isSame } from 'node:util';
import {
  entryFor,
  isTable,
  sectionsOf,
  type TomlEntry,
  type TomlSection,
  textOfSections,
  withSection,
} from './sections.ts';

/** Keys whose items are independent of each other. Any other value is replaced whole. */
const COLLECTIONS = /^(?:required_environment|secrets|scratch|programs|allowed_programs|environment)$/;
/** What contradicts a proposal that lacks it: another program, health check, builder or database. */
const OF_ONE_PROPOSAL = [
  /^service (?:artifact|image|entrypoint|port|path|cwd|interpreter|interpreter_args|module|args)\b/,
  /^(?:service\.(?:becomes|image)|static_release|artifact#\S+) /,
  /^(?:health (?:path|argv|status|host)|workload driver|state (?:postgres|overlap)) /,
  /\bstate-(?:url|host|port|user|password|database|sslmode):/,
];

/**
 * Returns the file with the changes that lead from the earlier proposal to the new one. All else stays as a person, or
 * `idunn try`, left it: an edited value too, unless `demanded` matches its name, as in `health.path`. Without the
 * earlier proposal, the new one replaces values and removes only what contradicts it.
 * Returns `null` for a file that is no TOML, or spells its tables another way.
 */
export function mergedText(file: string, earlier: string | null, proposal: string, demanded?: RegExp): string | null {
  if (file === earlier || file === '') return proposal;
  try {
    const [own, next] = [sectionsOf(file), sectionsOf(proposal)];
    const before = earlier === null ? presumed(own, next) : sectionsOf(earlier);
    const text = textOfSections(merged(own, before, next, demanded));
    sectionsOf(text);
    return text;
  } catch {
    return null;
  }
}

/** The names of the values that the new proposal changes, and that the merged text has otherwise. */
export function keptEdits(text: string, earlier: string | null, proposal: string): readonly string[] {
  const [own, before] = [valuesIn(text), valuesIn(earlier ?? proposal)];
  return [...valuesIn(proposal)].flatMap(([name, value]) =>
    isSame(before.get(name), value) || isSame(own.get(name), value) ? [] : name,
  );
}

/** A list of independent items is always merged, so it is left out. */
function valuesIn(text: string): ReadonlyMap<string, unknown> {
  const values = sectionsOf(text).flatMap((section) =>
    section.entries.flatMap(({ key, value }): (readonly [string, unknown])[] => {
      const name = nameOf(section, key);
      if (!COLLECTIONS.test(key)) return [[name, value]];
      return Object.entries(isTable(value) ? value : {}).map(([item, one]) => [`${name}.${item}`, one]);
    }),
  );
  return new Map(values);
}

const nameOf = ({ name }: TomlSection, key: string): string => (name === '' ? key : `${name}.${key}`);

type Sections = readonly TomlSection[];
const named = (sections: Sections, name: string): TomlSection | undefined => sections.find((one) => one.name === name);
const entryIn = (section: TomlSection | undefined, key: string): TomlEntry | undefined =>
  section?.entries.find((one) => one.key === key);

function presumed(own: Sections, next: Sections): Sections {
  return own.flatMap((section) => {
    const proposed = named(next, section.name);
    const isDatabase = entryIn(section, 'kind')?.value === 'postgres';
    const entries = section.entries.flatMap((entry) => {
      const other = entryIn(proposed, entry.key);
      if (other === undefined)
        return isDatabase || OF_ONE_PROPOSAL.some((pattern) => pattern.test(`${section.name} ${entry.text}`))
          ? entry
          : [];
      if (!COLLECTIONS.test(entry.key)) return entry;
      const [items, others] = [entry.value, other.value];
      if (!isTable(items) || !isTable(others)) return [];
      return { ...entry, value: Object.fromEntries(Object.entries(items).filter(([key]) => key in others)) };
    });
    return entries.length === 0 ? [] : [{ ...section, entries }];
  });
}

function merged(own: Sections, earlier: Sections, next: Sections, demanded?: RegExp): Sections {
  let result: Sections = own.flatMap((section) => {
    const [before, proposed] = [named(earlier, section.name), named(next, section.name)];
    const entries = mergedEntries(section, before, proposed, demanded);
    const isUntouched = section.entries.every(({ key, value }) => isSame(entryIn(before, key)?.value, value));
    if (before !== undefined && proposed === undefined) {
      // An element of an array means nothing without its other keys.
      if (isUntouched) return [];
      if (section.name.includes('#')) return [section];
    }
    return [{ ...section, entries }];
  });
  for (const [at, section] of next.entries()) {
    const before = named(earlier, section.name);
    const wasRemoved = before !== undefined && isSame(valuesOf(before), valuesOf(section));
    if (named(result, section.name) !== undefined || wasRemoved) continue;
    const above = next.slice(0, at).findLast(({ name }) => named(result, name) !== undefined);
    result = withSection(result, section, (name) => name === above?.name);
  }
  return result;
}

const valuesOf = ({ entries }: TomlSection): unknown => entries.map(({ key, value }) => [key, value]);

function mergedEntries(
  own: TomlSection,
  earlier?: TomlSection,
  next?: TomlSection,
  demanded?: RegExp,
): readonly TomlEntry[] {
  const kept = own.entries.flatMap((entry) => {
    const [before, proposed] = [entryIn(earlier, entry.key), entryIn(next, entry.key)];
    if (isSame(before?.value, proposed?.value)) return [entry];
    const value = COLLECTIONS.test(entry.key) ? mergedItems(entry.value, before?.value, proposed?.value) : undefined;
    if (value !== undefined) return [isSame(value, entry.value) ? entry : entryFor(entry.key, value, entry.lead)];
    const isEdited = !isSame(entry.value, before?.value) && demanded?.test(nameOf(own, entry.key)) !== true;
    return isEdited || isSame(entry.value, proposed?.value) ? entry : (proposed ?? []);
  });
  const added = (next?.entries ?? []).filter(
    ({ key, value }) => entryIn(own, key) === undefined && !isSame(entryIn(earlier, key)?.value, value),
  );
  return [...kept, ...added];
}

function mergedItems(own: unknown, earlier: unknown, next: unknown): unknown {
  if (Array.isArray(own)) {
    const [before = [], proposed = []] = [earlier, next].map((list) => (Array.isArray(list) ? list : []));
    const kept = own.filter((one) => proposed.includes(one) || !before.includes(one));
    return [...new Set([...kept, ...proposed.filter((one) => !before.includes(one))])];
  }
  if (!isTable(own)) return undefined;
  const [before = {}, proposed = {}] = [earlier, next].map((table) => (isTable(table) ? table : {}));
  const items = Object.keys({ ...own, ...proposed }).map((key) => [
    key,
    isSame(own[key], before[key]) ? proposed[key] : own[key],
  ]);
  return Object.fromEntries(items.filter(([, value]) => value !== undefined));
}
