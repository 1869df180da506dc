import { LIMITS } from '../limits.ts';
import { Fields, without } from './fields.ts';
import { CHUNK_LINE, type Framing, TRAILERS } from './grammar.ts';
import { type Input, NO_BYTES, type Untaken } from './input.ts';
import { withoutUser } from './own-fields.ts';

const HOST = new Set(['host']);

/** Decodes one body and finds its end (RFC 9112, 6.3 and 7.1). The output contains no framing. */
export class BodyReader {
  #next: 'content' | 'chunk-line' | 'chunk' | 'chunk-end' | 'trailers';
  #leftBytes: number;
  /** The trailer lines, usually empty, once the body has ended. `null` until then. */
  trailers: string | null = null;

  /** If `framing` is `null`, all input is content, and this reader never reports the end of the body. */
  constructor(framing: Framing) {
    this.#next = framing === 'chunked' ? 'chunk-line' : 'content';
    this.#leftBytes = framing === 'chunked' ? 0 : (framing ?? Number.POSITIVE_INFINITY);
  }

  /**
   * Consumes the body's bytes from `input` and returns their content, which may be empty. Returns `null` if malformed.
   */
  read(input: Input): Buffer | null {
    if (this.#next !== 'content') return this.#readChunks(input);
    const content = input.take(this.#leftBytes);
    this.#leftBytes -= content.length;
    if (this.#leftBytes === 0) this.trailers = '';
    return content;
  }

  /** Many small chunks come out as one piece, so that they cost one write. */
  #readChunks(input: Input): Buffer | null {
    const pieces: Buffer[] = [];
    while (this.trailers === null && input.length > 0) {
      if (this.#next === 'chunk') {
        const piece = input.take(this.#leftBytes);
        pieces.push(piece);
        this.#leftBytes -= piece.length;
        if (this.#leftBytes === 0) this.#next = 'chunk-end';
        continue;
      }
      const step = this.#readFraming(input);
      if (step === 'incomplete') break;
      if (step !== 'read') return null;
    }
    return pieces.length > 1 ? Buffer.concat(pieces) : (pieces[0] ?? NO_BYTES);
  }

  #readFraming(input: Input): 'read' | Untaken['because'] {
    if (this.#next === 'chunk-end') {
      if (!input.takeLineEnd()) return input.length < 2 ? 'incomplete' : 'malformed';
      this.#next = 'chunk-line';
      return 'read';
    }
    if (this.#next === 'chunk-line') {
      const line = input.takeLine(LIMITS.chunkLineBytes);
      if (typeof line !== 'string') return line.because;
      if (!CHUNK_LINE.test(line)) return 'malformed';
      // Extensions are for one connection, and are ignored (RFC 9112, 7.1.1).
      this.#leftBytes = Number.parseInt(line, 16);
      this.#next = this.#leftBytes === 0 ? 'trailers' : 'chunk';
      return 'read';
    }
    const section = input.takeLineEnd() ? '\r\n' : input.takeSection(LIMITS.trailerBytes);
    if (typeof section !== 'string') return section.because;
    this.trailers = readTrailers(section);
    return this.trailers === null ? 'malformed' : 'read';
  }
}

/**
 * Returns the trailer lines to forward, or `null` if malformed. A trailer must not affect framing or routing (RFC 9110,
 * 6.5.1).
 */
export function readTrailers(section: string): string | null {
  if (section === '\r\n') return '';
  if (!TRAILERS.test(section)) return null;
  const { lines, length, coding, options } = new Fields(section, 0, 'request');
  return length === null && coding === null && options.length === 0 ? withoutUser(without(lines, HOST)) : null;
}
