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
    const [own, next] = [sectionsOf(file), sectionsOf(proposal)];
    const before = earlier === null ? presumed(own, next) : sectionsOf(earlier);
    const text = textOfSections(merged(own, before, next, earlier === null ? () => false : keeps));
    sectionsOf(text);
    return text;
  } catch {
    return null;
  }
}

type Keeps = (name: string) => boolean;
type Sections = readonly TomlSection[];
const named = (sections: Sections, name: string): TomlSection | undefined => sections.find((one) => one.name === name);
const entryIn = (section: TomlSection | undefined, key: string): TomlEntry | undefined =>
  section?.entries.find((one) => one.key === key);

function presumed(own: Sections, next: Sections): Sections {
  return own.flatMap((section) => {
    const proposed = named(next, section.name);
    const isDatabase = entryIn(section, 'kind')?.value === 'postgres';
    const entries = section.entries.filter(({ key, text }) =>
      entryIn(proposed, key) === undefined
        ? isDatabase || OF_ONE_PROPOSAL.some((pattern) => pattern.test(`${section.name} ${text}`))
        : !COLLECTIONS.test(key),
    );
    return entries.length === 0 ? [] : [{ ...section, entries }];
  });
}

function merged(own: Sections, earlier: Sections, next: Sections, keeps: Keeps): Sections {
  let result: Sections = own.flatMap((section) => {
    const [before, proposed] = [named(earlier, section.name), named(next, section.name)];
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

/** Merges one value. `keeps` is asked only if the file and the proposal have both changed it, in different ways. */
const chosen = (own: unknown, earlier: unknown, next: unknown, keeps: () => boolean): unknown =>
  isSame(earlier, next) || (!isSame(own, earlier) && !isSame(own, next) && keeps()) ? own : next;

function mergedEntries(keeps: Keeps, own: TomlSection, earlier?: TomlSection, next?: TomlSection): TomlEntry[] {
  const kept = own.entries.flatMap((entry) => {
    const [before, proposed] = [entryIn(earlier, entry.key)?.value, entryIn(next, entry.key)];
    const name = own.name === '' ? entry.key : `${own.name}.${entry.key}`;
    // Only the operator may give or revoke this grant, so a merge never changes it.
    if (name === 'workload.container_root' && entry.value === 'unmapped') return entry;
    const items = COLLECTIONS.test(entry.key) && mergedItems(entry.value, before, proposed?.value, name, keeps);
    const value = items || chosen(entry.value, before, proposed?.value, () => keeps(name));
    if (isSame(value, entry.value) || isSame(before, proposed?.value)) return entry;
    return items ? entryFor(entry.key, items, entry.lead) : (proposed ?? []);
  });
  const added = (next?.entries ?? []).filter(
    ({ key, value }) => entryIn(own, key) === undefined && !isSame(entryIn(earlier, key)?.value, value),
  );
  return [...kept, ...added];
}

function mergedItems(own: unknown, earlier: unknown, next: unknown, name: string, keeps: Keeps): unknown {
  if (Array.isArray(own)) {
    const [before = [], proposed = []] = [earlier, next].map((list) => (Array.isArray(list) ? list : []));
    const kept = own.filter((one) => proposed.includes(one) || !before.includes(one));
    return [...new Set([...kept, ...proposed.filter((one) => !before.includes(one))])];
  }
  if (!isTable(own)) return undefined;
  const [before = {}, proposed = {}] = [earlier, next].map((table) => (isTable(table) ? table : {}));
  const items = Object.keys({ ...own, ...proposed }).map((key) => [
    key,
    chosen(own[key], before[key], proposed[key], () => keeps(`${name}.${key}`)),
  ]);
  return Object.fromEntries(items.filter(([, value]) => value !== undefined));
}
