import type { Writable } from 'node:stream';

/**
 * Frees the buffer of a large read as soon as its bytes are written. Left to the garbage collector, such buffers pile
 * up and go back to the kernel together, so that each read lands in new pages. That doubles the cost of a download.
 *
 * No buffer is ever used for a second read. A freed one is detached, so a forgotten reference reads nothing.
 */

const SOLE = Symbol('sole user of its buffer');

type Piece = Buffer & { [SOLE]?: true };

/**
 * Declares that `piece` is all that is still needed of `read`. Whoever gets the piece may write it only once. A buffer
 * that holds more than this read, as Node's pool does, is never freed.
 */
export function handOver(read: Buffer, piece: Piece): void {
  if (piece.buffer === read.buffer && read.length === read.buffer.byteLength) piece[SOLE] = true;
}

/** `to.write(piece)`, which frees a piece that was handed over. */
export function writeAndFree(to: Writable, piece: Piece): boolean {
  if (piece[SOLE] !== true) return to.write(piece);
  return to.write(piece, (error) => {
    // Do not free after a destroy: a destroyed HTTP/2 stream reports success while its session still uses the buffer.
    if (!error && !to.destroyed) (piece.buffer as ArrayBuffer).transfer(0);
  });
}
