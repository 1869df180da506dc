import { constants, crc32, deflateRawSync } from 'node:zlib';
import { NO_BYTES } from '../http/input.ts';
import { LIMITS } from '../limits.ts';
import type { CompressionBudget } from './time-budget.ts';

/** The gzip header: method deflate, no file name, no timestamp, and an unknown operating system (RFC 1952, 2.3). */
const HEADER = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff]);
/** An empty block that is marked as the last one (RFC 1951, 3.2.3). */
const LAST_BLOCK = Buffer.from([3, 0]);
const LEVEL = 4;
const STORED_BLOCK_BYTES = 0xffff;

/**
 * Writes one gzip stream, and deflates each piece by itself. So no piece waits for the next, and a slow client holds no
 * compressor, which would take 256 KiB.
 */
export class GzipBody {
  readonly #budget: CompressionBudget;
  /** The end of the previous piece, to which the next may refer. */
  #window: Uint8Array = NO_BYTES;
  #hasBegun = false;
  #checksum = 0;
  #bytes = 0;

  constructor(budget: CompressionBudget) {
    this.#budget = budget;
  }

  encode(piece: Buffer, isLast: boolean): Buffer {
    const output: Buffer[] = this.#hasBegun ? [] : [HEADER];
    this.#hasBegun = true;
    if (piece.length > 0) {
      output.push(...this.#blocksOf(piece));
      this.#checksum = crc32(piece, this.#checksum);
      this.#bytes += piece.length;
      if (!isLast) this.#window = new Uint8Array(piece.subarray(-LIMITS.compressWindowBytes));
    }
    if (isLast) output.push(LAST_BLOCK, this.#trailer());
    return Buffer.concat(output);
  }

  #blocksOf(piece: Buffer): readonly Buffer[] {
    if (!this.#budget.hasTime()) return storedBlocks(piece);
    const options = { level: LEVEL, finishFlush: constants.Z_SYNC_FLUSH, dictionary: this.#window };
    return [this.#budget.spend(() => deflateRawSync(piece, options))];
  }

  #trailer(): Buffer {
    const trailer = Buffer.alloc(8);
    trailer.writeUInt32LE(this.#checksum, 0);
    trailer.writeUInt32LE(this.#bytes % 2 ** 32, 4);
    return trailer;
  }
}

/** Frames the bytes without compressing them (RFC 1951, 3.2.4). */
function storedBlocks(piece: Buffer): readonly Buffer[] {
  const blocks: Buffer[] = [];
  for (let at = 0; at < piece.length; at += STORED_BLOCK_BYTES) {
    const content = piece.subarray(at, at + STORED_BLOCK_BYTES);
    const head = Buffer.alloc(5);
    head.writeUInt16LE(content.length, 1);
    head.writeUInt16LE(content.length ^ 0xffff, 3);
    blocks.push(head, content);
  }
  return blocks;
}
