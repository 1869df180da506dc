import { type AST, parseTOML } from 'toml-eslint-parser';

/** What `idunn env set` writes. */
export type WrittenVariable = { readonly text: string } | { readonly secret: string };

interface Pair {
  readonly node: AST.TOMLKeyValue;
  readonly path: readonly (string | number)[];
}

/**
 * Returns the text of a binding with one variable set, or removed if `value` is `null`. Everything else is preserved,
 * including comments. The text must be valid TOML with Unix line endings, and the name must be a bare key.
 */
export const withVariable = (text: string, name: string, value: WrittenVariable | null): string =>
  withSetting(text, 'environment', name, value && tomlOf(value));

/** Does the same for a key of any top-level table. `value` is written in TOML. */
export function withSetting(text: string, section: string, name: string, value: string | null): string {
  const { pairs, tables, commas } = partsOf(text);
  const isOwn = ([table, key]: Pair['path']): boolean => table === section && key === name;
  const own = pairs.find(({ path }) => isOwn(path));
  if (own?.path.length === 2 && value !== null) return splice(text, own.node.value.range, value);
  const header = tables.find(({ resolvedKey }) => isOwn(resolvedKey));
  // A value may be spread over dotted keys or have its own table. Each removal shifts the remaining offsets, so
  // parse again.
  if (own !== undefined) return withSetting(withoutPair(text, own.node, commas), section, name, value);
  if (header !== undefined) return withSetting(withoutLine(text, header.range), section, name, value);
  if (value === null) return text;

  const line = `${name} = ${value}`;
  const table = tables.find(({ resolvedKey }) => resolvedKey.length === 1 && resolvedKey[0] === section);
  if (table !== undefined) return afterLine(text, table.range[1], line);
  const last = pairs.findLast(({ node, path }) => path[0] === section && node.parent.type === 'TOMLTopLevelTable');
  if (last === undefined) return `${text.replace(/\n?$/, '\n')}\n[${section}]\n${line}\n`;
  const inline = last.node.value;
  if (last.path.length > 1 || inline.type !== 'TOMLInlineTable') {
    return afterLine(text, last.node.range[1], `${section}.${line}`);
  }
  const at = inline.body.at(-1)?.range[1] ?? inline.range[0] + 1;
  return splice(text, [at, at], inline.body.length === 0 ? ` ${line} ` : `, ${line}`);
}

/** Removes a top-level table with all that is in it. Comments stay. */
export function withoutTable(text: string, section: string): string {
  const { pairs, tables } = partsOf(text);
  const pair = pairs.find(({ path }) => path[0] === section);
  const node = pair?.node ?? tables.findLast(({ resolvedKey }) => resolvedKey[0] === section);
  return node === undefined ? text.replace(/\n+$/, '\n') : withoutTable(withoutLine(text, node.range), section);
}

/** Sets a key that belongs to no table. The text must have such a key already, as `schema`. */
export function withTopLevel(text: string, name: string, value: string): string {
  const pairs = partsOf(text).pairs.filter(({ node }) => node.parent.type === 'TOMLTopLevelTable');
  const own = pairs.find(({ path }) => path.join('.') === name);
  if (own !== undefined) return splice(text, own.node.value.range, value);
  return afterLine(text, pairs.at(-1)?.node.range[1] ?? 0, `${name} = ${value}`);
}

/** Returns the text of a binding with one more text under `[workload]`, or with a new value. It must name a driver. */
export function withWorkloadText(text: string, key: string, value: string): string {
  const { pairs } = partsOf(text);
  const [own, driver] = [key, 'driver'].map((name) => pairs.find(({ path }) => path.join('.') === `workload.${name}`));
  if (own !== undefined) return splice(text, own.node.value.range, quoted(value));
  if (driver === undefined) return text;
  const { parent, range, key: written } = driver.node;
  const line = `${written.keys.length > 1 ? 'workload.' : ''}${key} = ${quoted(value)}`;
  if (parent.type !== 'TOMLInlineTable') return afterLine(text, range[1], line);
  return splice(text, [range[1], range[1]], `, ${line}`);
}

function partsOf(text: string): { pairs: Pair[]; tables: AST.TOMLTable[]; commas: AST.Token[] } {
  const pairsIn = (base: Pair['path'], node: AST.TOMLKeyValue): Pair[] => {
    const path = [...base, ...node.key.keys.map((key) => (key.type === 'TOMLBare' ? key.name : key.value))];
    const inner = node.value.type === 'TOMLInlineTable' ? node.value.body : [];
    return [{ node, path }, ...inner.flatMap((one) => pairsIn(path, one))];
  };
  const { body, tokens } = parseTOML(text, { tomlVersion: '1.1' });
  const nodes = body[0].body;
  return {
    pairs: nodes.flatMap((node) =>
      node.type === 'TOMLKeyValue' ? pairsIn([], node) : node.body.flatMap((one) => pairsIn(node.resolvedKey, one)),
    ),
    tables: nodes.filter((node) => node.type === 'TOMLTable'),
    commas: tokens.filter(({ type, value }) => type === 'Punctuator' && value === ','),
  };
}

function withoutPair(text: string, { range, parent }: AST.TOMLKeyValue, commas: readonly AST.Token[]): string {
  if (parent.type !== 'TOMLInlineTable') return withoutLine(text, range);
  const comma = commas.find(({ range: [at] }) => at >= range[1] && at < parent.range[1]);
  const before = comma ?? commas.findLast(({ range: [at] }) => at > parent.range[0] && at < range[0]);
  const cuts = before === undefined ? [range] : [range, before.range].toSorted((a, b) => b[0] - a[0]);
  return cuts.reduce((rest, cut) => splice(rest, cut, ''), text);
}

/** A comment at the end of the line stays. */
function withoutLine(text: string, [from, to]: AST.Range): string {
  const [spaces = '', end] = /^[ \t]*(\n|$)?/.exec(text.slice(to)) ?? [];
  const isBare = end !== undefined || to + spaces.length === text.length;
  return splice(text, [isBare ? text.slice(0, from).lastIndexOf('\n') + 1 : from, to + spaces.length], '');
}

function afterLine(text: string, at: number, line: string): string {
  const end = text.indexOf('\n', at);
  return end === -1 ? `${text}\n${line}\n` : splice(text, [end, end], `\n${line}`);
}

const splice = (text: string, [from, to]: AST.Range, put: string): string => text.slice(0, from) + put + text.slice(to);

/** A string of JSON is one of TOML too, once DEL is escaped. */
const quoted = (text: string): string => JSON.stringify(text).replaceAll('\u007f', String.raw`\u007f`);

const tomlOf = (value: WrittenVariable): string =>
  `{ ${'text' in value ? `text = ${quoted(value.text)}` : `secret = ${quoted(value.secret)}`}, always = true }`;
