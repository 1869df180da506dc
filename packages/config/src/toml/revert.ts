// Takes one change out of a TOML text that may have been edited again since.
import { sectionsOf, type TomlEntry, type TomlSection, textOfSections, withSection } from './sections.ts';

/** The text before and after one party's edits. */
interface TextChange {
  readonly before: string;
  readonly after: string;
}

type Entries = readonly TomlEntry[];

/** A key that has been edited since the change keeps that later value. All three texts must be TOML. */
export function withoutChange(text: string, change: TextChange): string {
  if (text === change.after) return change.before;
  if (change.before === change.after) return text;
  const [before, after, current] = [sectionsOf(change.before), sectionsOf(change.after), sectionsOf(text)];
  const reverted = current.flatMap((section) => {
    const [old, changed] = [named(before, section.name), named(after, section.name)];
    const entries = revertedEntries(section.entries, old?.entries ?? [], changed?.entries ?? []);
    const wasAdded = old === undefined && changed !== undefined;
    return wasAdded && entries.length === 0 ? [] : { ...section, entries };
  });
  const removed = before.filter(({ name }) => !named(after, name) && !named(current, name));
  const withRemoved = (sections: readonly TomlSection[], section: TomlSection) =>
    withSection(sections, section, (name) => name === before[before.indexOf(section) - 1]?.name);
  return textOfSections(removed.reduce(withRemoved, reverted));
}

const named = (sections: readonly TomlSection[], name: string) => sections.find((one) => one.name === name);
const keyed = (entries: Entries, key: string) => entries.find((one) => one.key === key);

function revertedEntries(current: Entries, before: Entries, after: Entries): Entries {
  const kept = current.flatMap((entry) => {
    if (entry.text !== keyed(after, entry.key)?.text) return entry;
    const old = keyed(before, entry.key);
    return old === undefined ? [] : { ...old, lead: entry.lead };
  });
  return [...kept, ...before.filter(({ key }) => !keyed(after, key) && !keyed(current, key))];
}
