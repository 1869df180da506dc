import type { Writable } from 'node:stream';
import { writeAndFree } from './large-pieces.ts';

/** Up to this size, copying a piece is cheaper than passing the kernel a second buffer. */
export const SMALL_BYTES = 4_096;

/** A small piece that has to queue is copied: it is a slice, and would keep a large buffer in memory. */
export function writePiece(to: Writable, piece: Buffer): boolean {
  if (piece.length === 0) return true;
  if (to.writableLength === 0 || piece.length > SMALL_BYTES) return writeAndFree(to, piece);
  return to.write(piece.toString('latin1'), 'latin1');
}

/** Writes messages of HTTP/1.1. A head and the first piece of its body go out in one system call. */
export class Writer {
  readonly #socket: Writable;
  #head = '';
  #chunked = false;

  constructor(socket: Writable) {
    this.#socket = socket;
  }

  /** The head goes out with the next `write`. */
  begin(head: string, chunked: boolean): void {
    this.#head = head;
    this.#chunked = chunked;
  }

  /** Passing `trailers` ends the body. Returns false if the source should wait for `drain`. */
  write(piece: Buffer, trailers: string | null): boolean {
    let before = this.#head;
    let after = '';
    this.#head = '';
    // An empty piece gets no chunk, because an empty chunk would end the body (RFC 9112, 7.1).
    if (this.#chunked && piece.length > 0) {
      before += `${piece.length.toString(16)}\r\n`;
      after = '\r\n';
    }
    if (this.#chunked && trailers !== null) after += `0\r\n${trailers}\r\n`;
    const socket = this.#socket;
    if (before === '' && after === '') return writePiece(socket, piece);
    if (piece.length <= SMALL_BYTES) return socket.write(before + piece.toString('latin1') + after, 'latin1');
    socket.cork();
    socket.write(before, 'latin1');
    writeAndFree(socket, piece);
    if (after !== '') socket.write(after, 'latin1');
    socket.uncork();
    return socket.writableLength < socket.writableHighWaterMark;
  }
}
