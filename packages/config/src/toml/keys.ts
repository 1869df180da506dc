// Sets and removes keys, whether the text has them under a header, as dotted keys or in an inline table.
// The text must be valid TOML with Unix line endings. Values are written in TOML.
import type { AST } from 'toml-eslint-parser';
import type { Path } from '../document/path.ts';
import { keyOf } from './format.ts';
import { isTopLevel, pairNamed, splice, syntaxOf, type TomlPair } from './syntax.ts';

/** Sets a key of a table, or removes it if `value` is `null`. `section` is a top-level table's name, or a path. */
export function withSetting(
  text: string,
  section: string | readonly string[],
  name: string,
  value: string | null,
): string {
  const { pairs, tables, commas } = syntaxOf(text);
  const tablePath = [section].flat();
  const keyPath = [...tablePath, name];
  const existing = pairs.find(({ path }) => startsWith(path, keyPath));
  if (existing?.path.length === keyPath.length && value !== null) return splice(text, existing.node.value.range, value);
  const header = tables.find(({ resolvedKey }) => startsWith(resolvedKey, keyPath));
  // A value may be spread over dotted keys or have its own table. Each removal shifts the remaining offsets, so
  // parse again.
  if (existing !== undefined) return withSetting(withoutPair(text, existing.node, commas), section, name, value);
  if (header !== undefined) return withSetting(withoutLine(text, header.range), section, name, value);
  if (value === null) return text;

  // The key is new. Add it in the form that its table has: under a header, inline, or as a dotted key.
  const lineFrom = (depth: number): string => `${keyPath.slice(depth).map(keyOf).join('.')} = ${value}`;
  const table = tables.find(
    ({ resolvedKey }) => resolvedKey.length === tablePath.length && startsWith(resolvedKey, tablePath),
  );
  if (table !== undefined) return afterLine(text, table.range[1], lineFrom(tablePath.length));

  const around = pairs.findLast(
    ({ node, path }) => node.value.type === 'TOMLInlineTable' && startsWith(tablePath, path),
  );
  if (around?.node.value.type === 'TOMLInlineTable') {
    const [{ body, range }, line] = [around.node.value, lineFrom(around.path.length)];
    const at = body.at(-1)?.range[1] ?? range[0] + 1;
    return splice(text, [at, at], body.length === 0 ? ` ${line} ` : `, ${line}`);
  }

  const dotted = pairs.findLast((pair) => startsWith(pair.path, tablePath) && depthOf(pair) < tablePath.length);
  if (dotted !== undefined) return afterLine(text, dotted.node.range[1], lineFrom(depthOf(dotted)));
  return `${text.replace(/\n?$/, '\n')}\n[${tablePath.map(keyOf).join('.')}]\n${lineFrom(tablePath.length)}\n`;
}

const startsWith = (path: Path, beginning: Path): boolean => beginning.every((key, at) => path[at] === key);

/** The length of the path of the table in which a pair is written. */
const depthOf = ({ node, path }: TomlPair): number => path.length - node.key.keys.length;

/** Removes a top-level table with all that is in it. Comments stay. */
export function withoutTable(text: string, section: string): string {
  const { pairs, tables } = syntaxOf(text);
  const pair = pairs.find(({ path }) => path[0] === section);
  const node = pair?.node ?? tables.findLast(({ resolvedKey }) => resolvedKey[0] === section);
  return node === undefined ? text.replace(/\n+$/, '\n') : withoutTable(withoutLine(text, node.range), section);
}

/** Sets a key that belongs to no table. The text must have such a key already, as `schema`. */
export function withTopLevel(text: string, name: string, value: string): string {
  const pairs = syntaxOf(text).pairs.filter(isTopLevel);
  const existing = pairs.find(({ path }) => path.join('.') === name);
  if (existing !== undefined) return splice(text, existing.node.value.range, value);
  return afterLine(text, pairs.at(-1)?.node.range[1] ?? 0, `${name} = ${value}`);
}

/**
 * Sets a key of a top-level table. A new key goes after the key `sibling`, and is not added if `sibling` is missing.
 */
export function withSettingAfter(text: string, section: string, sibling: string, name: string, value: string): string {
  const [existing, siblingPair] = [name, sibling].map((key) => pairNamed(text, `${section}.${key}`));
  if (existing !== undefined) return splice(text, existing.value.range, value);
  if (siblingPair === undefined) return text;
  const { parent, range, key } = siblingPair;
  const line = `${key.keys.length > 1 ? `${section}.` : ''}${name} = ${value}`;
  if (parent.type !== 'TOMLInlineTable') return afterLine(text, range[1], line);
  return splice(text, [range[1], range[1]], `, ${line}`);
}

function withoutPair(text: string, { range, parent }: AST.TOMLKeyValue, commas: readonly AST.Token[]): string {
  if (parent.type !== 'TOMLInlineTable') return withoutLine(text, range);
  // In an inline table, also remove the comma after the pair, or else the comma before it.
  const commaAfter = commas.find(({ range: [at] }) => at >= range[1] && at < parent.range[1]);
  const comma = commaAfter ?? commas.findLast(({ range: [at] }) => at > parent.range[0] && at < range[0]);
  const cuts = comma === undefined ? [range] : [range, comma.range].toSorted((a, b) => b[0] - a[0]);
  return cuts.reduce((rest, cut) => splice(rest, cut, ''), text);
}

/** Removes a key or a header with its line. A comment at the end of the line stays. */
function withoutLine(text: string, [from, to]: AST.Range): string {
  const [spaces = '', end] = /^[ \t]*(\n|$)?/.exec(text.slice(to)) ?? [];
  const endsLine = end !== undefined || to + spaces.length === text.length;
  return splice(text, [endsLine ? text.slice(0, from).lastIndexOf('\n') + 1 : from, to + spaces.length], '');
}

function afterLine(text: string, at: number, line: string): string {
  const end = text.indexOf('\n', at);
  return end === -1 ? `${text}\n${line}\n` : splice(text, [end, end], `\n${line}`);
}
