export const NO_BYTES: Buffer = Buffer.alloc(0);

const CR = 0x0d;
const LF = 0x0a;
const EMPTY_LINE = Buffer.from('\r\n\r\n');

/** Why no text could be taken. */
export interface Untaken {
  readonly because: 'incomplete' | 'too-long' | 'malformed';
}

/** The bytes that were read from a connection and not yet consumed. */
export class Input {
  #bytes = NO_BYTES;
  #at = 0;
  /** How many bytes of an incomplete section were already searched. They are not searched again when more arrive. */
  #searched = 0;

  get length(): number {
    return this.#bytes.length - this.#at;
  }

  /** The next byte, without consuming it. */
  get first(): number | undefined {
    return this.#bytes[this.#at];
  }

  add(bytes: Buffer): void {
    this.#bytes = this.length === 0 ? bytes : Buffer.concat([this.#bytes.subarray(this.#at), bytes]);
    this.#at = 0;
  }

  /** Consumes up to `most` bytes, without copying them. */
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

  /** Like `takeSection`. Empty lines before a head are ignored (RFC 9112, 2.2). */
  takeHead(limitBytes: number): string | Untaken {
    while (this.first === CR || this.first === LF) this.#skip(1);
    return this.takeSection(limitBytes);
  }

  /** Consumes lines up to and including an empty one, as Latin-1. */
  takeSection(limitBytes: number): string | Untaken {
    const bytes = this.#bytes;
    const from = this.#at + this.#searched;
    // Go back three bytes, because the empty line's four bytes may have arrived in two reads.
    const end = bytes.indexOf(EMPTY_LINE, Math.max(this.#at, from - 3));
    if (end !== -1) return this.#takeText(end + EMPTY_LINE.length, limitBytes);
    if (this.length >= limitBytes) return { because: 'too-long' };
    // Fail early: a client that ends lines with a bare LF, or sends TLS here, would otherwise wait in vain.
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
