// Finds where the keys, tables and comments of a TOML text are. Every edit starts from these positions.
import { type AST, ParseError, parseTOML } from 'toml-eslint-parser';
import type { Path } from '../document/path.ts';

export interface TomlPair {
  readonly node: AST.TOMLKeyValue;
  readonly path: Path;
}

interface Syntax {
  /** Every key in the order of the text, also those in inline tables. */
  readonly pairs: readonly TomlPair[];
  /** The tables that have a header. */
  readonly tables: readonly AST.TOMLTable[];
  readonly commas: readonly AST.Token[];
  readonly comments: readonly AST.Comment[];
}

/** Throws if the text is not TOML. */
export function syntaxOf(text: string): Syntax {
  // A space in place of a byte order mark keeps all offsets.
  const { body, tokens, comments } = parseTOML(text.replace(/^\uFEFF/, ' '), { tomlVersion: '1.1' });
  const nodes = body[0].body;
  return {
    pairs: nodes.flatMap((node) =>
      node.type === 'TOMLKeyValue' ? pairsIn([], node) : node.body.flatMap((one) => pairsIn(node.resolvedKey, one)),
    ),
    tables: nodes.filter((node) => node.type === 'TOMLTable'),
    commas: tokens.filter(({ type, value }) => type === 'Punctuator' && value === ','),
    comments,
  };
}

function pairsIn(base: Path, node: AST.TOMLKeyValue): TomlPair[] {
  const path = [...base, ...keysOf(node)];
  const inner = node.value.type === 'TOMLInlineTable' ? node.value.body : [];
  return [{ node, path }, ...inner.flatMap((one) => pairsIn(path, one))];
}

export function isToml(text: string): boolean {
  try {
    syntaxOf(text);
    return true;
  } catch (error) {
    if (error instanceof ParseError) return false;
    throw error;
  }
}

/** The parts of a dotted key. */
export const keysOf = (node: AST.TOMLKeyValue): string[] =>
  node.key.keys.map((key) => (key.type === 'TOMLBare' ? key.name : key.value));

export const isTopLevel = ({ node }: TomlPair): boolean => node.parent.type === 'TOMLTopLevelTable';

/** Finds a key by its full name, such as `state.root`, however the text spells it. */
export const pairNamed = (text: string, name: string): AST.TOMLKeyValue | undefined =>
  syntaxOf(text).pairs.find(({ path }) => path.join('.') === name)?.node;

/** Widens a range to whole lines, with the last line's ending. */
export function wholeLines(text: string, [from, to]: AST.Range): AST.Range {
  const end = text.indexOf('\n', to);
  return [text.lastIndexOf('\n', from) + 1, end === -1 ? text.length : end + 1];
}

export const splice = (text: string, [from, to]: AST.Range, put: string): string =>
  text.slice(0, from) + put + text.slice(to);

export const withoutLastBlankLines = (text: string): string =>
  text.trim() === '' ? '' : text.slice(0, wholeLines(text, [0, text.trimEnd().length])[1]);
