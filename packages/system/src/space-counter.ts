// Counts the space of files, each once, however many hard links it has.
import type { BigIntStats } from 'node:fs';

/** The most files with several names that a counter remembers. Each takes about 30 bytes of the daemon's memory. */
const REMEMBERED_LIMIT = 2_000_000;
const BLOCK_BYTES = 512;
/** V8 stores a smaller number without an allocation. */
const SMALL_NUMBERS = 2n ** 31n;

export interface MeasuredSize {
  readonly bytes: number;
  /** Whether some files could not be measured. */
  readonly isPartial: boolean;
}

type FileKey = number | bigint;

/** Entries come in groups, one after another, such as a service's data and then its backups. */
export class SpaceCounter {
  /** For each file of the present group, the number of its names that have not come yet. */
  #unseenNames = new Map<FileKey, number>();
  /** The same for the earlier groups. */
  readonly #earlier: ReadonlyMap<FileKey, number>[] = [];
  #room: number;
  #device: bigint | undefined;
  #ownBytes = 0;

  constructor(limit: number = REMEMBERED_LIMIT) {
    this.#room = limit;
  }

  /** The space that an entry adds. A file that cannot be remembered is left out, so that it never counts twice. */
  count(status: BigIntStats): MeasuredSize {
    const bytes = Number(status.blocks) * BLOCK_BYTES;
    if (status.nlink <= 1n || status.isDirectory()) {
      this.#ownBytes += bytes;
      return { bytes, isPartial: false };
    }
    const file = this.#keyOf(status);
    const unseen = this.#unseenNames.get(file);
    if (unseen === 1) {
      this.#unseenNames.delete(file);
      this.#room += 1;
      this.#ownBytes += bytes;
    } else if (unseen !== undefined) this.#unseenNames.set(file, unseen - 1);
    if (unseen !== undefined || this.#earlier.some((group) => group.has(file))) return { bytes: 0, isPartial: false };

    if (this.#room === 0) return { bytes: 0, isPartial: true };
    this.#room -= 1;
    this.#unseenNames.set(file, Number(status.nlink) - 1);
    return { bytes, isPartial: false };
  }

  /** Ends a group, and returns what deleting it would free. A file counts only if all its names were in the group. */
  endGroup(): number {
    const ownBytes = this.#ownBytes;
    if (this.#unseenNames.size > 0) this.#earlier.push(this.#unseenNames);
    this.#unseenNames = new Map();
    this.#ownBytes = 0;
    return ownBytes;
  }

  #keyOf({ dev, ino }: BigIntStats): FileKey {
    this.#device ??= dev;
    // In a large key, the inode goes into the low bits, because V8 hashes only those.
    return dev === this.#device && ino < SMALL_NUMBERS ? Number(ino) : (dev << 64n) | ino;
  }
}
