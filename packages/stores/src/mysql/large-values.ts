// A server refuses a statement longer than `max_allowed_packet`. A row may be longer than that, and escapes can double
// a value's length. So a large value travels in pieces, which the server keeps in variables and joins.

import { isUtf8 } from 'node:buffer';
import { endOfQuote } from './statements.ts';

/** Even with every byte escaped, a piece fits the smallest limit that servers have had by default. */
export const PIECE_BYTES: number = 256 * 1_024;
/** A value up to this length stays in its statement. */
export const SHORT_BYTES: number = 256;

/**
 * Allocates the SQL variables for one statement. The next statement reuses their names, which frees the server's
 * memory.
 */
export class Pieces {
  #count = 0;

  /** Yields one `SET` statement for each piece of a value. Returns the SQL expression that joins the pieces. */
  *send(literals: Iterable<string>): Generator<string, string> {
    const variables: string[] = [];
    for (const literal of literals) {
      variables.push(`@piece${++this.#count}`);
      yield `SET ${variables.at(-1)} = _binary ${literal}`;
    }
    // If the value exceeds the limit, `CONCAT` returns NULL with only a warning. Setting an invalid `sql_mode` turns
    // that case into an error.
    const fits = `${variables.map((one) => `LENGTH(${one})`).join(' + ')} <= @@max_allowed_packet`;
    yield `SET SESSION sql_mode = IF(${fits}, @@sql_mode, 'a value is larger than max_allowed_packet')`;
    return `CONCAT(${variables.join(', ')})`;
  }
}

/** Splits the content of a string literal into shorter literals, without cutting through an escape sequence. */
function* stringPieces(inside: string): Iterable<string> {
  for (let from = 0, to = 0; from < inside.length; from = to) {
    while (to < Math.min(from + PIECE_BYTES, inside.length)) to += inside[to] === '\\' || inside[to] === "'" ? 2 : 1;
    yield `'${inside.slice(from, to)}'`;
  }
}

function* hexPieces(digits: string): Iterable<string> {
  for (let from = 0; from < digits.length; from += PIECE_BYTES) yield `0x${digits.slice(from, from + PIECE_BYTES)}`;
}

/**
 * Whether a literal is valid text in the character set. MariaDB dumps a `BLOB` as a plain string literal, and
 * converting it to the character set would damage bytes that are not text.
 */
const isText = (inside: string, charset: string): boolean =>
  !charset.startsWith('utf8') ||
  (isUtf8(Buffer.from(inside, 'latin1')) && (charset === 'utf8mb4' || !/[\xf0-\xf4]/.test(inside)));

/** Turns another tool's `INSERT` into statements that send its long values first. `charset` is the session's. */
export function* inPieces(insert: string, charset: string): Iterable<string> {
  const pieces = new Pieces();
  const starts = /(?:\b_(\w+) ?)?(?:\b0x([\da-f]+)|\bx'([\da-f]*)'|['"`])/gi;
  let output = '';
  let copiedUpTo = 0;
  for (let match = starts.exec(insert); match !== null; match = starts.exec(insert)) {
    const [start, introducer, number, digits = number] = match;
    const from = starts.lastIndex;
    if (digits === undefined) starts.lastIndex = endOfLiteral(insert, from - 1) + 1;
    const inside = digits ?? insert.slice(from, starts.lastIndex - 1);
    if (inside.length <= SHORT_BYTES || /["`]$/.test(start)) continue;
    const bytes = yield* pieces.send(digits === undefined ? stringPieces(inside) : hexPieces(inside));
    const using = introducer ?? (digits === undefined && isText(inside, charset) ? charset : 'binary');
    output += insert.slice(copiedUpTo, match.index) + (using === 'binary' ? bytes : `CONVERT(${bytes} USING ${using})`);
    copiedUpTo = starts.lastIndex;
  }
  yield output + insert.slice(copiedUpTo);
}

/** Finds the end of a string literal. A doubled quote does not end it. */
function endOfLiteral(text: string, from: number): number {
  let end = endOfQuote(text, from, true);
  while (end !== -1 && text[end + 1] === text[from]) end = endOfQuote(text, end + 1, true);
  if (end === -1) throw new Error('it has a statement larger than max_allowed_packet');
  return end;
}
