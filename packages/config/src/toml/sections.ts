// Splits a TOML file into tables that join back into the same text. So edits keep a person's lines and comments.
import { parse } from 'smol-toml';
import type { AST } from 'toml-eslint-parser';
import { inline, keyOf } from './format.ts';
import { isTopLevel, keysOf, syntaxOf, wholeLines } from './syntax.ts';

export interface TomlEntry {
  readonly key: string;
  /** The comments and blank lines above the key. */
  readonly lead: string;
  /** The lines of the key and its value. */
  readonly text: string;
  readonly value: unknown;
}

export interface TomlSection {
  /**
   * The table's name, or empty for the top level. An element of an array is named by its id, as in `state.store#db`.
   */
  readonly name: string;
  readonly lead: string;
  readonly header: string;
  readonly entries: readonly TomlEntry[];
}

type Sections = readonly TomlSection[];

/** The section that holds the comments at the end of the file. */
const END = '#end';

/** Throws if the text is not TOML. */
export function sectionsOf(source: string): readonly TomlSection[] {
  const text = source.replace(/\n?$/, '\n');
  const document = parse(text, { integersAsBigInt: 'asNeeded' });

  let consumedUpTo = 0;
  const consume = (range: AST.Range): readonly [lead: string, lines: string] => {
    const before = consumedUpTo;
    const [begin, end] = wholeLines(text, range);
    consumedUpTo = end;
    return [text.slice(before, begin), text.slice(begin, consumedUpTo)];
  };
  const entryOf = (table: readonly (string | number)[], pair: AST.TOMLKeyValue): TomlEntry => {
    const keys = keysOf(pair);
    const [lead, lines] = consume(pair.range);
    return { key: keys.join('.'), lead, text: lines, value: valueAt(document, [...table, ...keys]) };
  };

  const syntax = syntaxOf(text);
  const top = syntax.pairs.filter(isTopLevel).map(({ node }) => entryOf([], node));
  const tables = syntax.tables.map((node) => {
    const path = node.resolvedKey;
    const parts = path.map((part, index) => {
      if (typeof part === 'string') return `.${part}`;
      const id = valueAt(document, [...path.slice(0, index + 1), 'id']);
      return `#${typeof id === 'string' ? id : part}`;
    });
    const [lead, header] = consume(node.key.range);
    return { name: parts.join('').slice(1), lead, header, entries: node.body.map((pair) => entryOf(path, pair)) };
  });
  const end = { name: END, lead: text.slice(consumedUpTo), header: '', entries: [] };
  return [{ name: '', lead: '', header: '', entries: top }, ...tables, end];
}

/** Parses the text. The result is empty if the text is not TOML. */
export function tomlOrEmpty(text: string): Readonly<Record<string, unknown>> {
  try {
    return parse(text, { integersAsBigInt: 'asNeeded' });
  } catch {
    return {};
  }
}

export const valueAt = (document: unknown, path: readonly (string | number)[]): unknown =>
  path.reduce((value, part) => (value as Record<string | number, unknown> | undefined)?.[part], document);

export const textOfSections = (sections: readonly TomlSection[]): string =>
  sections
    .map((section) => section.lead + section.header + section.entries.map(({ lead, text }) => lead + text).join(''))
    .join('');

/**
 * Inserts a section after the last one that `isBefore` matches, and after that one's subtables. If none matches, the
 * section becomes the last table.
 */
export function withSection(sections: Sections, section: TomlSection, isBefore: (name: string) => boolean): Sections {
  const parent = sections.findLast(({ name }) => isBefore(name))?.name;
  const index = sections.findLastIndex(({ name }) => name === parent || name.startsWith(`${parent}.`));
  return sections.toSpliced(parent === undefined ? -1 : index + 1, 0, section);
}

export const entryFor = (key: string, value: unknown, lead: string): TomlEntry => ({
  key,
  lead,
  text: `${keyOf(key)} = ${inline(value)}\n`,
  value,
});

export const isTable = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const valueIn = (sections: Sections, section: string, key: string): unknown =>
  sections.find(({ name }) => name === section)?.entries.find((entry) => entry.key === key)?.value;

/** Rewrites a key's lines, or removes them if `value` is `null`. A `reason` replaces the comments above the key. */
export function withKey(sections: Sections, name: string, key: string, value: unknown, reason: string): Sections {
  const section = sections.find((one) => one.name === name);
  if (section === undefined) return value === null ? sections : withTable(sections, name, { [key]: value }, reason);
  const index = section.entries.findIndex((one) => one.key === key);
  const { lead = '' } = section.entries[index] ?? {};
  // A new reason replaces the old comments, which explained the old value.
  const entry = value === null ? [] : [entryFor(key, value, reason === '' ? lead : reason)];
  const entries = index === -1 ? [...section.entries, ...entry] : section.entries.toSpliced(index, 1, ...entry);
  return sections.with(sections.indexOf(section), { ...section, entries });
}

export function withItem(sections: Sections, name: string, key: string, item: unknown, reason: string): Sections {
  const items = (valueIn(sections, name, key) ?? []) as readonly unknown[];
  if (items.includes(item)) return sections;
  return withKey(sections, name, key, [...items, item], items.length === 0 ? reason : '');
}

export function withTable(sections: Sections, name: string, values: object, reason: string): Sections {
  if (sections.some((one) => one.name === name)) return sections;
  const [table = name, id] = name.split('#');
  const entries = Object.entries(values).map(([key, value]) => entryFor(key, value, ''));
  const section = { name, lead: `\n${reason}`, header: id === undefined ? `[${table}]\n` : `[[${table}]]\n`, entries };
  return withSection(sections, section, (one) => one.startsWith(`${table}#`));
}

/** Removes what matches from the comments above each table, and at the end of the file. */
export const withoutComment = (sections: Sections, pattern: RegExp): Sections =>
  sections.map((section) => ({
    ...section,
    lead: section.lead.replace(pattern, '').replace(/^\n$/, section.header && '\n'),
  }));
