/** One request or answer as it was heard, its framing apart from its content. All text is latin1. */
export interface Message {
  readonly start: string;
  readonly fields: readonly (readonly [name: string, value: string])[];
  readonly framing: 'none' | 'length' | 'chunked' | 'end';
  body: string;
  trailers: readonly (readonly [name: string, value: string])[];
  whole: boolean;
}

const BLANK = '\r\n\r\n';

/**
 * Reads what one side of a connection says, as loosely as honest programs need it. It shares no code with the router's
 * data path, so that it can judge any.
 */
export class Reader {
  readonly messages: Message[] = [];
  /** What follows a switch to another protocol. */
  tunnelled = '';
  readonly #methods: readonly string[] | null;
  #text = '';
  #message: Message | null = null;
  #left = 0;
  #tunnel = false;

  /** `methods`: of the requests that are answered, in order; `null` reads requests. The list may grow meanwhile. */
  constructor(methods: readonly string[] | null) {
    this.#methods = methods;
  }

  /** Answers that came whole, those ahead of an answer apart. */
  get answers(): number {
    return this.messages.filter(({ start, whole }) => whole && !isAhead(start)).length;
  }

  /** Whether it speaks another protocol by now. */
  get tunnelling(): boolean {
    return this.#tunnel;
  }

  /** From here on it is no HTTP any more. */
  tunnel(): void {
    this.#tunnel = true;
    this.hear('');
  }

  hear(bytes: string): void {
    this.#text += bytes;
    while (this.#step());
  }

  /** The side has ended: that is where a message without a length ends. */
  end(): void {
    if (this.#message?.framing === 'end') this.#end(this.#message);
  }

  /** Whether something more could be read from what is there. */
  #step(): boolean {
    if (this.#tunnel && this.#message === null) {
      this.tunnelled += this.#text;
      this.#text = '';
      return false;
    }
    if (this.#message === null) return this.#head();
    switch (this.#message.framing) {
      case 'chunked':
        return this.#chunk(this.#message);
      case 'end':
        this.#content(this.#message, this.#text.length);
        return false;
      default:
        this.#content(this.#message, Math.min(this.#left, this.#text.length));
        if (this.#left > 0) return false;
        this.#end(this.#message);
        return true;
    }
  }

  #head(): boolean {
    this.#text = this.#text.replace(/^(?:\r\n)+/, '');
    const end = this.#text.indexOf(BLANK);
    if (end < 0) return false;
    const [start = '', ...lines] = this.#text.slice(0, end).split('\r\n');
    this.#text = this.#text.slice(end + BLANK.length);
    const fields = fieldsOf(lines);
    const length = Number(valueOf(fields, 'content-length') ?? 0);
    const framing = this.#framing(start, fields);
    this.#message = { start, fields, framing, body: '', trailers: [], whole: false };
    this.#left = framing === 'length' ? length : 0;
    this.messages.push(this.#message);
    if (start.startsWith('HTTP/1.1 101 ')) this.#tunnel = true;
    return true;
  }

  #framing(start: string, fields: Message['fields']): Message['framing'] {
    const chunked = valueOf(fields, 'transfer-encoding')?.toLowerCase() === 'chunked';
    const length = valueOf(fields, 'content-length') !== undefined;
    if (this.#methods === null) return chunked ? 'chunked' : length ? 'length' : 'none';
    const status = Number(start.split(' ')[1]);
    const bare = status < 200 || status === 204 || status === 304 || this.#methods[this.answers] === 'HEAD';
    return bare ? 'none' : chunked ? 'chunked' : length ? 'length' : 'end';
  }

  #chunk(message: Message): boolean {
    if (this.#left > 0) {
      this.#content(message, Math.min(this.#left, this.#text.length));
      return this.#left === 0 && this.#text !== '';
    }
    const line = /^(?:\r\n)?([0-9a-f]+)[^\r\n]*\r\n/i.exec(this.#text);
    if (line === null) return false;
    this.#left = Number.parseInt(line[1] ?? '', 16);
    if (this.#left > 0) {
      this.#text = this.#text.slice(line[0].length);
      return true;
    }
    const rest = this.#text.slice(line[0].length);
    const end = rest.startsWith('\r\n') ? 0 : rest.indexOf(BLANK);
    if (end < 0) return false;
    message.trailers = fieldsOf(rest.slice(0, end).split('\r\n'));
    this.#text = rest.slice(end + (end === 0 ? 2 : BLANK.length));
    this.#end(message);
    return true;
  }

  #content(message: Message, length: number): void {
    message.body += this.#text.slice(0, length);
    this.#text = this.#text.slice(length);
    this.#left -= length;
  }

  #end(message: Message): void {
    message.whole = true;
    this.#message = null;
  }
}

/** An answer ahead of the answer. */
export const isAhead = (start: string): boolean => /^HTTP\/1\.\d 1(?!01)\d\d/.test(start);

const fieldsOf = (lines: readonly string[]): Message['fields'] =>
  lines
    .filter((line) => line !== '')
    .map((line) => {
      const colon = line.indexOf(':');
      return [line.slice(0, colon), line.slice(colon + 1).trim()] as const;
    });

export const valueOf = (fields: Message['fields'], name: string): string | undefined =>
  fields.find(([own]) => own.toLowerCase() === name)?.[1];
