export const NO_BYTES: Buffer = Buffer.alloc(0);

const CR = 0x0d;
const LF = 0x0a;
const EMPTY_LINE = Buffer.from('\r\n\r\n');

/** Why no text could be taken. */
export interface Untaken {
  readonly because: 'incomplete' | 'too-long' | 'malformed';
}

/** What was read from a connection and is not yet taken. */
export class Input {
  #bytes = NO_BYTES;
  #at = 0;
  /** So much of an incomplete section was searched: one that comes byte by byte is searched only once. */
  #searched = 0;

  get length(): number {
    return this.#bytes.length - this.#at;
  }

  /** The next byte, which stays. */
  get first(): number | undefined {
    return this.#bytes[this.#at];
  }

  add(bytes: Buffer): void {
    this.#bytes = this.length === 0 ? bytes : Buffer.concat([this.#bytes.subarray(this.#at), bytes]);
    this.#at = 0;
  }

  /** At most so many bytes, not copied. */
  take(most: number = this.length): Buffer {
    const length = Math.min(most, this.length);
    if (length === 0) return NO_BYTES;
    const taken = length === this.#bytes.length ? this.#bytes : this.#bytes.subarray(this.#at, this.#at + length);
    this.#skip(length);
    return taken;
  }

  /** Takes a CR LF, if that is what comes next. */
  takeLineEnd(): boolean {
    if (this.length < 2 || this.#bytes[this.#at] !== CR || this.#bytes[this.#at + 1] !== LF) return false;
    this.#skip(2);
    return true;
  }

  /** One line with its end, as Latin-1. */
  takeLine(limitBytes: number): string | Untaken {
    const end = this.#bytes.indexOf(LF, this.#at);
    if (end !== -1) return this.#takeText(end + 1, limitBytes);
    return this.length < limitBytes ? { because: 'incomplete' } : { because: 'too-long' };
  }

  /** As `takeSection`. Empty lines before a head are ignored (RFC 9112, 2.2). */
  takeHead(limitBytes: number): string | Untaken {
    while (this.first === CR || this.first === LF) this.#skip(1);
    return this.takeSection(limitBytes);
  }

  /** Lines up to and with an empty one, as Latin-1. */
  takeSection(limitBytes: number): string | Untaken {
    const bytes = this.#bytes;
    const from = this.#at + this.#searched;
    const end = bytes.indexOf(EMPTY_LINE, Math.max(this.#at, from - 3));
    if (end !== -1) return this.#takeText(end + EMPTY_LINE.length, limitBytes);
    if (this.length >= limitBytes) return { because: 'too-long' };
    // Whoever ends lines with a line feed alone, or speaks TLS here, would wait for an answer in vain.
    for (let at = from; at < bytes.length; at++) {
      if (bytes[at] === LF && bytes[at - 1] !== CR) return { because: 'malformed' };
    }
    if (this.first !== undefined && this.first < 0x20 && this.first !== CR) return { because: 'malformed' };
    this.#searched = this.length;
    return { because: 'incomplete' };
  }

  #takeText(end: number, limitBytes: number): string | Untaken {
    if (end - this.#at > limitBytes) return { because: 'too-long' };
    const text = this.#bytes.toString('latin1', this.#at, end);
    this.#skip(text.length);
    return text;
  }

  #skip(length: number): void {
    this.#at += length;
    this.#searched = 0;
    if (this.#at < this.#bytes.length) return;
    // An idle connection holds no buffer.
    this.#bytes = NO_BYTES;
    this.#at = 0;
  }
}
