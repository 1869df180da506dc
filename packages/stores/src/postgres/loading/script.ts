// Reads SQL as psql does, but acts on no meta-command. A string holds one byte in each character, because the script
// itself tells the server its encoding.

export interface Statement {
  /** The statement without its semicolon. A meta-command begins with a backslash. */
  readonly text: string;
  /** `pg_dump`'s heading, as `KIND SCHEMA NAME `. It is empty before the first one, and `null` in other SQL. */
  readonly entry: string | null;
  /** The data of a `COPY … FROM stdin`. It can be read only until the next statement is. */
  readonly rows?: AsyncIterable<string>;
}

/** A pattern for an identifier. */
export const NAME = String.raw`(?:(?:"[^"]*")+|[\w$\x80-\xff]+)`;
export const unquoted = (name: string): string =>
  name.startsWith('"')
    ? name.slice(1, -1).replaceAll('""', '"')
    : name.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
/** A pattern for the statements that begin in one of these ways. A space stands for any white space. */
export const anyOf = (...starts: readonly string[]): RegExp =>
  new RegExp(`^(?:${starts.join('|').replaceAll(' ', '\\s+')})`, 'is');
export const readable = (bytes: string): string => Buffer.from(bytes, 'latin1').toString();

const TOKEN = /--|\/\*|[eE]'|['"();\\]|\$(?:[A-Za-z_\x80-\xff][\w\x80-\xff]*)?\$|[\w\x80-\xff][\w$\x80-\xff]*/g;
const HEADING = /^-- (?:Data for )?Name: (.*); Type: (.*?); Schema: (.*?); Owner:/;
const BANNER = /^-- PostgreSQL database (?:cluster )?dump( complete)?\n/;
const END_OF_ROWS = '\n\\.\n';
const cutOff = (): Error => new Error('the file ends too early, so a part of the dump is missing');

/** Yields the statements of a script. Throws if the script was cut off. */
export async function* statementsOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<Statement> {
  await using texts = textsOf(chunks);
  const input = new Input(texts);
  const splitter = new Splitter();
  let entry: string | null = null;
  let openDumps = 0;
  for (let line = await input.line(); line !== null; line = await input.line()) {
    const comment = splitter.isBetween ? line : '';
    const banner = BANNER.exec(comment);
    const heading = HEADING.exec(comment);
    // `pg_dump` writes a banner at its start and at its end. An unmatched one shows that the file was cut off.
    if (banner !== null) openDumps += banner[1] === undefined ? 1 : -1;
    if (banner !== null) entry = banner[1] === undefined ? '' : null;
    if (heading !== null) entry = `${heading[2]} ${heading[3]} ${heading[1]} `;
    for (const text of splitter.split(line)) {
      input.isInRows = /^COPY\s.*\sFROM\s+stdin\b/is.test(text);
      yield { text, entry, ...(input.isInRows && { rows: input.rows() }) };
      // Skip the rows that the caller did not read.
      for await (const _ of input.rows());
    }
  }
  // The last statement needs no semicolon.
  const last = splitter.split(';');
  if (openDumps > 0 || !splitter.isBetween) throw cutOff();
  for (const text of last) yield { text, entry };
}

/**
 * Decodes the chunks, and drops a byte order mark. If the first line ends in CRLF, every CRLF becomes LF again: a
 * terminal, as with `docker exec -t`, converts every LF, even inside strings.
 */
async function* textsOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<string> {
  let hasCrlf: boolean | undefined;
  let pendingCr = '';
  for await (const chunk of chunks) {
    let text = pendingCr + chunk.toString('latin1');
    if (hasCrlf === undefined) text = text.replace(/^\xef\xbb\xbf/, '');
    if (text.includes('\n')) hasCrlf ??= /^[^\n]*\r\n/.test(text);
    // A CR at the end waits for the next chunk, which may begin with its LF.
    pendingCr = text.endsWith('\r') ? '\r' : '';
    if (pendingCr !== '') text = text.slice(0, -1);
    yield hasCrlf ? text.replaceAll('\r\n', '\n') : text;
  }
  yield '\n';
}

class Input {
  isInRows = false;
  readonly #texts: AsyncIterator<string>;
  #rest = '';
  /** The character before `#rest`. */
  #before = '\n';

  constructor(texts: AsyncIterator<string>) {
    this.#texts = texts;
  }

  async line(): Promise<string | null> {
    let line = '';
    while (!this.#rest.includes('\n')) {
      line += this.#take(this.#rest.length);
      if (!(await this.#read())) return null;
    }
    return line + this.#take(this.#rest.indexOf('\n') + 1);
  }

  /** Yields the data of a COPY in large pieces, whatever the length of a row. */
  async *rows(): AsyncGenerator<string> {
    while (this.isInRows) {
      const end = (this.#before + this.#rest).indexOf(END_OF_ROWS);
      const piece = this.#take(end >= 0 ? end : Math.max(0, this.#rest.length - END_OF_ROWS.length));
      this.isInRows = end < 0;
      if (end >= 0) await this.line();
      else if (!(await this.#read())) throw cutOff();
      if (piece !== '') yield piece;
    }
  }

  #take(length: number): string {
    const taken = this.#rest.slice(0, length);
    this.#rest = this.#rest.slice(length);
    this.#before = taken.at(-1) ?? this.#before;
    return taken;
  }

  async #read(): Promise<boolean> {
    const { done, value } = await this.#texts.next();
    if (!done) this.#rest += value;
    return !done;
  }
}

/** Finds the semicolons that end statements: those outside quotes, comments, parentheses and `BEGIN ATOMIC`. */
class Splitter {
  #text = '';
  /** What began the quotes and comments that are open. Only comments nest. */
  readonly #open: string[] = [];
  #depth = 0;
  #blocks = 0;
  #lastWord = '';
  #hasEscapes = false;

  get isBetween(): boolean {
    return this.#text === '' && this.#open.length === 0;
  }

  /** Takes a line, and returns the statements that end in it, without their comments. */
  split(line: string): readonly string[] {
    const statements: string[] = [];
    for (let at = 0; at < line.length;) {
      if (this.#open.length > 0) {
        at = this.#close(line, at);
        continue;
      }
      TOKEN.lastIndex = at;
      const { 0: token, index } = TOKEN.exec(line) ?? { 0: '', index: line.length };
      this.#add(line.slice(at, index));
      at = token === '--' || token === '\\' ? line.length : index + token.length;
      if (token === '\\') statements.push(line.slice(index, -1));
      else if (token === ';' && this.#depth + this.#blocks === 0) statements.push(...this.#end());
      else this.#follow(token);
    }
    return statements;
  }

  #add(text: string): void {
    this.#text += this.#text === '' ? text.trimStart() : text;
  }

  #follow(token: string): void {
    const word = token.toUpperCase();
    this.#add(token === '--' || token === '/*' ? '\n' : token);
    if (/^(?:\/\*|E?'|"|\$.*)$/.test(word)) this.#open.push(token === "'" && this.#hasEscapes ? "e'" : token);
    if (token === '(' || token === ')') this.#depth += token === '(' ? 1 : -1;
    if (word === 'ATOMIC' && this.#lastWord === 'BEGIN') this.#blocks++;
    if (this.#blocks > 0 && (word === 'CASE' || word === 'END')) this.#blocks += word === 'CASE' ? 1 : -1;
    this.#lastWord = word || this.#lastWord;
  }

  /** Reads on inside a quote or a comment, and returns the position at which to continue. */
  #close(line: string, at: number): number {
    const opener = this.#open.at(-1) ?? '';
    const marks = /^e'$/i.test(opener) ? /\\.|''|'/gs : opener === '/*' ? /\/\*|\*\//g : null;
    if (marks !== null) marks.lastIndex = at;
    const match = marks === null ? { 0: opener, index: line.indexOf(opener, at) } : marks.exec(line);
    const mark = match !== null && match.index >= 0 ? match[0] : '';
    const next = match !== null && mark !== '' ? match.index + mark.length : line.length;
    if (opener !== '/*') this.#text += line.slice(at, next);
    if (mark === '/*') this.#open.push(mark);
    else if (mark === opener || mark === "'" || mark === '*/') this.#open.pop();
    return next;
  }

  #end(): readonly string[] {
    const text = this.#text.replace(/(?<![ \t\n])[ \t\n]+$/, '');
    const conforms = /^SET standard_conforming_strings = '?(\w+)/i.exec(text)?.[1];
    if (conforms !== undefined) this.#hasEscapes = conforms === 'off';
    this.#text = '';
    return text === '' ? [] : [text];
  }
}
