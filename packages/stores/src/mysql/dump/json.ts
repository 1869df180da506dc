// MySQL's JSON holds SQL values, such as dates and decimals, and its text does not show their types. Its parser also
// rounds long numbers wrongly. So the dump reads the types beside the text, and has the load replace each value that
// the parser would change.

import { PIECE_BYTES } from '../large-values.ts';
import { endOfQuote } from '../statements.ts';
import { doubleLiteral, stringLiteral } from '../text.ts';

/** The text of a value shows these types. */
const PLAIN_TYPES = "'OBJECT', 'ARRAY', 'STRING', 'INTEGER', 'DOUBLE', 'BOOLEAN', 'NULL'";
/** The largest integer that MySQL's JSON parser keeps signed. */
const LARGEST_SIGNED = 2 ** 32 - 1;
/** The parser reads a double exactly if it has fewer characters than this, and no exponent. */
const LONG_NUMBER = 17;
/** Matches a number that the parser may change. A document without one needs no closer look. */
const DOUBTFUL_NUMBER = /(?:^|[ [])-?(?:[\d.]{10}|[\d.]+e)/;
/** How the server prints a `VARBINARY`. The other binary types have no literal. */
const VARBINARY = 'base64:type15:';
/** How a binary value and a TIME begin, as patterns for `LIKE`. */
const INEXACT_STARTS = ['base64:type', '__:__:__.', '___:__:__.', '-___:__:__.'];

/** The type of each value whose text does not show it. The key is the value's position in the server's list, from 1. */
type ListedTypes = Readonly<Record<number, string>> | null;
type DocumentTypes = readonly [root: ListedTypes, members: ListedTypes, elements: ListedTypes];

interface JsonValue {
  readonly path: string;
  /** The value's text. For an object or an array, it is only the opening bracket. */
  readonly text: string;
}

/** The SQL expression for the `DocumentTypes` of a column, which is named with its table. */
export function jsonTypesOf(column: string): string {
  const typesAt = (path: string): string => `(SELECT JSON_OBJECTAGG(n, JSON_TYPE(v))
    FROM JSON_TABLE(${column}, '${path}' COLUMNS (n FOR ORDINALITY, v json PATH '$')) \`idunn$values\`
    WHERE JSON_TYPE(v) NOT IN (${PLAIN_TYPES}))`;
  const root = `IF(JSON_TYPE(${column}) NOT IN (${PLAIN_TYPES}), JSON_OBJECT('1', JSON_TYPE(${column})), NULL)`;
  return `JSON_ARRAY(${root}, ${typesAt('$**.*')}, ${typesAt('$**[*]')})`;
}

/** An SQL condition that holds for every document that may be inexact. */
export const mayBeInexact = (column: string): string =>
  INEXACT_STARTS.map((start) => `${column} LIKE '%"${start}%'`).join(' OR ');

/**
 * Returns SQL that rebuilds a document with its exact values. `expression` is SQL for the document's `text`, and
 * `types` is the result of `jsonTypesOf`. All three are byte strings. `isExact` is false if SQL cannot write some
 * value.
 */
export function exactJson(expression: string, text: string, types: string): { sql: string; isExact: boolean } {
  const typeLists = JSON.parse(types) as DocumentTypes;
  if (typeLists.every((list) => list === null) && !DOUBTFUL_NUMBER.test(text))
    return { sql: expression, isExact: true };

  let replacements = '';
  let isExact = true;
  for (const [list, values] of valuesIn(text).entries()) {
    for (const [index, value] of values.entries()) {
      const type = typeLists[list]?.[index + 1];
      const literal = type === undefined ? misreadNumber(value.text) : typedLiteral(type, value.text);
      if (literal !== null) replacements += `,${stringLiteral(value.path)},${literal}`;
      else if (type !== undefined) isExact = false;
    }
  }
  return { sql: replacements === '' ? expression : `JSON_REPLACE(${expression}${replacements})`, isExact };
}

/** The literal for a plain value that the parser would change, or else `null`. */
function misreadNumber(text: string): string | null {
  if (!/^-?\d/.test(text)) return null;
  if (!/[.e]/.test(text)) return Number(text) > LARGEST_SIGNED ? text : null;
  return text.length >= LONG_NUMBER || text.includes('e') ? doubleLiteral(text) : null;
}

/** The SQL literal for a JSON value of this type, or `null` if SQL cannot write it. */
function typedLiteral(type: string, text: string): string | null {
  if (type === 'UNSIGNED INTEGER') return `CAST(${text} AS UNSIGNED)`;
  if (type === 'DECIMAL') return text.includes('.') ? text : `CAST(${text} AS DECIMAL(65))`;
  const unquotedText = String(JSON.parse(text));
  // The server garbles the hours of a longer time: it shows 100 as 76, and 32 as 24.
  if (type === 'TIME' && Math.abs(Number.parseInt(unquotedText, 10)) >= 24) return null;
  if (type === 'DATE' || type === 'TIME') return `${type}${stringLiteral(unquotedText)}`;
  if (type === 'DATETIME') return `TIMESTAMP${stringLiteral(unquotedText)}`;
  // A TIMESTAMP literal yields a DATETIME. Only a column has the type TIMESTAMP, so the value passes through one.
  if (type === 'TIMESTAMP')
    return `(SELECT v FROM JSON_TABLE(${stringLiteral(text)},'$' COLUMNS (v timestamp(6) PATH '$')) t)`;
  if (!unquotedText.startsWith(VARBINARY) || unquotedText.length > PIECE_BYTES) return null;
  return `x'${Buffer.from(unquotedText.slice(VARBINARY.length), 'base64').toString('hex')}'`;
}

/**
 * The values of a document, in the three lists of `DocumentTypes`. The server lists the children of each object or
 * array together, in the order in which those begin. `JSON.parse` would move the keys that are numbers.
 */
function valuesIn(document: string): readonly (readonly JsonValue[])[] {
  const root: JsonValue[] = [];
  const containers: (JsonValue & { readonly children: JsonValue[] })[] = [];
  const unclosed: typeof containers = [];
  let key = '';
  for (const { text, isKey } of tokensOf(document)) {
    if (isKey) key = text;
    else if (text === '}' || text === ']') unclosed.pop();
    else {
      const parent = unclosed.at(-1);
      const path = parent ? parent.path + (parent.text === '{' ? `.${key}` : `[${parent.children.length}]`) : '$';
      const value = { path, text, children: [] };
      (parent?.children ?? root).push(value);
      if (text === '{' || text === '[') for (const list of [containers, unclosed]) list.push(value);
    }
  }
  const childrenOf = (bracket: string) =>
    containers.flatMap(({ text, children }) => (text === bracket ? children : []));
  return [root, childrenOf('{'), childrenOf('[')];
}

function* tokensOf(document: string): Iterable<{ readonly text: string; readonly isKey: boolean }> {
  const starts = /["[\]{}]|[\w.+-]+/g;
  for (let match = starts.exec(document); match !== null; match = starts.exec(document)) {
    if (match[0] === '"') starts.lastIndex = endOfQuote(document, match.index, true) + 1 || document.length;
    yield { text: document.slice(match.index, starts.lastIndex), isKey: document[starts.lastIndex] === ':' };
  }
}
