// Edits a table that has a header, in a file as it is on disk: Windows line endings and a byte order mark stay.
// A text that is not TOML is returned unchanged, so that the caller's parser can say what is wrong with it.
import type { AST } from 'toml-eslint-parser';
import { isToml, keysOf, splice, syntaxOf, wholeLines, withoutLastBlankLines } from './syntax.ts';

type Value = string | readonly string[] | null;

/**
 * Sets keys of a table, and adds the table if it is missing. `null` removes a key. A new key goes below the key that
 * precedes it in `values`.
 */
export function withTableValues(given: string, table: string, values: Readonly<Record<string, Value>>): string {
  if (!isToml(given)) return given;
  let text = given.endsWith('\n') ? given : given + lineEndingOf(given);
  let previous: string | null = null;
  for (const [key, value] of Object.entries(values)) {
    text = withTableValue(text, table, key, value, previous);
    if (value !== null) previous = key;
  }
  return text;
}

function withTableValue(text: string, name: string, key: string, value: Value, previous: string | null): string {
  // The header that is added below makes the text invalid if the file already has that table inline.
  if (!isToml(text)) return text;
  const ending = lineEndingOf(text);
  const table = syntaxOf(text).tables.find(({ resolvedKey }) => resolvedKey.join('.') === name);
  if (table === undefined) return withTableValue(`${text}${ending}[${name}]${ending}`, name, key, value, previous);

  const existing = pairIn(table, key);
  if (value === null) return existing === undefined ? text : splice(text, wholeLines(text, existing.range), '');
  const line = `${key} = ${JSON.stringify(value)}`;
  if (existing === undefined) {
    const [, below] = wholeLines(text, (pairIn(table, previous) ?? table.key).range);
    return splice(text, [below, below], line + ending);
  }

  const lines = wholeLines(text, existing.range);
  if (typeof value !== 'string') return splice(text, lines, line + ending);
  // A string is replaced only up to the end of the old value, so a comment after it stays.
  const isSame = existing.value.type === 'TOMLValue' && existing.value.value === value;
  return isSame ? text : splice(text, [lines[0], existing.range[1]], line);
}

/** Removes a table and its subtables, with their comments. Comments above the next table belong to it, and stay. */
export function withoutTableAndComments(text: string, name: string): string {
  if (!isToml(text)) return text;
  const { tables } = syntaxOf(text);
  const at = tables.findIndex(({ resolvedKey }) => resolvedKey[0] === name);
  const first = tables[at];
  if (first === undefined) return text;
  const before = text.slice(0, wholeLines(text, first.range)[0]);

  const nextAt = tables.findIndex(({ resolvedKey }, index) => index > at && resolvedKey[0] !== name);
  if (nextAt === -1) return withoutLastBlankLines(before);
  const last = tables[nextAt - 1] ?? first;
  const after = text.slice(wholeLines(text, last.range)[1]).replace(/^\s*\n/, '');
  return withoutTableAndComments(before + after, name);
}

const lineEndingOf = (text: string): string => (text.includes('\r\n') ? '\r\n' : '\n');

const pairIn = (table: AST.TOMLTable, key: string | null): AST.TOMLKeyValue | undefined =>
  table.body.find((pair) => keysOf(pair).join('.') === key);
