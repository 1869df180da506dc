import type { DumpBytes } from '../server/packings.ts';
import { DumpCutOff } from './faults.ts';

/**
 * The longest statement that is read. Node's longest string is twice this, and no server takes a longer statement by
 * default.
 */
const STATEMENT_LIMIT_BYTES = 256 * 1_048_576;
/** What may lie between statements: space, comments, and the line that puts MariaDB's client into its sandbox. */
const BETWEEN = /[ \t\r\n]+|(?:#|--(?=[ \t\r\n]))[^\n]*\n|\/\*(?:M?!999999\\-|(?!M?!))[^]*?\*\/|\xef\xbb\xbf/y;
const DELIMITER = /delimiter[ \t]+(\S+)[^\n]*\n/iy;
const CLIENT_COMMAND = /(?:\\.|(?:source|system|connect|tee|pager|edit)\b)/iy;

const matchAt = (pattern: RegExp, text: string, at: number) => Object.assign(pattern, { lastIndex: at }).exec(text);

/** Where the quoted text that begins at `from` ends, or -1. A doubled quote reads as two texts. */
export function endOfQuote(text: string, from: number, hasEscapes: boolean): number {
  const quoteChar = text.charAt(from);
  for (let at = text.indexOf(quoteChar, from + 1); at !== -1; at = text.indexOf(quoteChar, at + 1)) {
    let backslashesStart = at;
    if (hasEscapes && quoteChar !== '`') while (text[backslashesStart - 1] === '\\') backslashesStart -= 1;
    // An odd number of backslashes escapes the quote.
    if ((at - backslashesStart) % 2 === 0) return at;
  }
  return -1;
}

/** Finds the delimiter that ends a statement. A comment that begins with `!` is code. `null` if the text ends first. */
function findStatementEnd(text: string, from: number, tokens: RegExp, hasEscapes: boolean) {
  let at = from;
  for (let match = matchAt(tokens, text, at); match !== null; match = matchAt(tokens, text, at)) {
    const [token, delimiter] = match;
    if (delimiter !== undefined) return { end: match.index, next: match.index + token.length };
    let last = match.index;
    if (token === '/*') last = text.indexOf('*/', last + 2) + 1 || -1;
    else last = token === '#' || token === '--' ? text.indexOf('\n', last) : endOfQuote(text, last, hasEscapes);
    if (last === -1) break;
    at = last + 1;
  }
  return null;
}

const tokensFor = (delimiter: string): RegExp =>
  new RegExp(`(${delimiter.replace(/\W/g, '\\$&')})|['"\`#]|--(?=[ \\t\\r\\n])|/\\*(?!M?!)`, 'g');

/**
 * Splits a script into statements, as byte strings, the way the `mysql` client would. Throws if the script has a client
 * command such as `source`, or ends inside a statement.
 */
export async function* statementsOf(bytes: DumpBytes): AsyncGenerator<string> {
  let text = '';
  let tokens = tokensFor(';');
  let hasEscapes = true;

  function* completeStatements(): Generator<string> {
    for (let at = 0; ;) {
      const delimiter = matchAt(DELIMITER, text, at);
      if (delimiter?.[1]) tokens = tokensFor(delimiter[1]);
      const skipped = delimiter ?? matchAt(BETWEEN, text, at);
      const command = skipped ? null : matchAt(CLIENT_COMMAND, text, at);
      if (command) throw new Error(`it has the client’s command ${command[0]}, which Idunn does not run`);

      const boundary = skipped ? null : findStatementEnd(text, at, tokens, hasEscapes);
      // The rest is no complete statement, so it waits for the next chunk.
      if (boundary === null && skipped === null) return void (text = text.slice(at));
      const statement = boundary && text.slice(at, boundary.end);
      at = boundary?.next ?? at + (skipped?.[0].length ?? 0);
      if (!boundary || !statement) continue;
      if (/^(?:\/\*!\d+ )?SET sql_mode\s*=/i.test(statement)) hasEscapes = !/NO_BACKSLASH_ESCAPES/i.test(statement);
      yield statement;
    }
  }

  let neededBytes = 0;
  for await (const chunk of bytes) {
    text += chunk.toString('latin1');
    // An unfinished statement is scanned again only once the text has doubled.
    if (text.length < neededBytes) continue;
    yield* completeStatements();
    if (text.length > STATEMENT_LIMIT_BYTES) throw new Error('it has a statement of more than 256 MiB');
    neededBytes = Math.min(text.length * 2, STATEMENT_LIMIT_BYTES);
  }

  text += '\n';
  yield* completeStatements();
  if (text !== '') throw new DumpCutOff();
}
