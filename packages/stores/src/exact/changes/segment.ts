import { hash } from 'node:crypto';
import { BLOCK_BYTES, type BlockRun } from './format.ts';

/** A digest is compared only with the earlier digest of the same block, so 64 bits are plenty. */
const DIGEST_BYTES = 8;
const ZEROS = Buffer.alloc(BLOCK_BYTES);
const ZEROS_DIGEST = 1n;
/** No block has this digest. A sender sends such a block again, and a receiver has yet to write it. */
export const UNKNOWN = 0n;

export const digestOf = (block: Buffer): bigint =>
  block.equals(ZEROS) ? ZEROS_DIGEST : hash('sha256', block, 'buffer').readBigUInt64LE() | 2n;

export const isZeros = (digest: bigint): boolean => digest === ZEROS_DIGEST;

/** A row of a file's blocks: where each is stored, and its digest. Blocks past its end are zeros. */
export class Segment {
  readonly #packs: (string | null)[] = [];
  readonly #indexes: number[] = [];
  readonly #digests: bigint[] = [];

  constructor(runs: readonly BlockRun[] = [], digests: Uint8Array = new Uint8Array()) {
    const view = new DataView(digests.buffer, digests.byteOffset, digests.length);
    for (let block = 0; block < digests.length / DIGEST_BYTES; block++)
      this.set(block, null, 0, view.getBigUint64(block * DIGEST_BYTES, true));
    for (const [first, count, pack, index] of runs) {
      this.#packs.fill(pack, first, first + count);
      for (let offset = 0; offset < count; offset++) this.#indexes[first + offset] = index + offset;
    }
  }

  get length(): number {
    return this.#digests.length;
  }

  digestAt(block: number): bigint {
    return this.#digests[block] ?? ZEROS_DIGEST;
  }

  packAt(block: number): string | null {
    return this.#packs[block] ?? null;
  }

  set(block: number, pack: string | null, index: number, digest: bigint): void {
    for (let gap = this.length; gap <= block; gap++) {
      this.#packs.push(null);
      this.#indexes.push(0);
      this.#digests.push(ZEROS_DIGEST);
    }
    this.#packs[block] = pack;
    this.#indexes[block] = index;
    this.#digests[block] = digest;
  }

  setDigest(block: number, digest: bigint): void {
    this.#digests[block] = digest;
  }

  truncate(blocks: number): void {
    for (const column of [this.#packs, this.#indexes, this.#digests]) column.length = Math.min(column.length, blocks);
  }

  /**
   * Takes over a list's runs, and forgets the digests of the blocks that move. With `isWhole`, all other blocks become
   * zeros. Returns whether any block has moved.
   */
  overlay(runs: readonly BlockRun[], isWhole: boolean): boolean {
    let hasMoved = false;
    const move = (block: number, pack: string | null, index: number): void => {
      if (this.packAt(block) === pack && (pack === null || this.#indexes[block] === index)) return;
      this.set(block, pack, index, UNKNOWN);
      hasMoved = true;
    };
    let next = 0;
    for (const [first, count, pack, index] of runs) {
      if (isWhole) for (; next < first; next++) move(next, null, 0);
      for (next = first; next < first + count; next++) move(next, pack, index + next - first);
    }
    if (isWhole) for (; next < this.length; next++) move(next, null, 0);
    return hasMoved;
  }

  /** The runs of the chosen blocks. By default these are all but the zeros. */
  runs(isChosen = (block: number): boolean => this.packAt(block) !== null): readonly BlockRun[] {
    const runs: [number, number, string | null, number][] = [];
    for (let block = 0; block < this.length; block++) {
      if (!isChosen(block)) continue;
      const [last, pack, index] = [runs.at(-1), this.packAt(block), this.#indexes[block] ?? 0];
      const isNext = last !== undefined && last[0] + last[1] === block && last[2] === pack;
      if (isNext && (pack === null || last[3] + last[1] === index)) last[1] += 1;
      else runs.push([block, 1, pack, pack === null ? 0 : index]);
    }
    return runs;
  }

  digests(): Buffer {
    const bytes = Buffer.alloc(this.length * DIGEST_BYTES);
    for (const [block, digest] of this.#digests.entries()) bytes.writeBigUInt64LE(digest, block * DIGEST_BYTES);
    return bytes;
  }
}
