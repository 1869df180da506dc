// Notes which ranges of its files a mirror has written, so that a reader of the copy need not compare all of each.
import { appendFileSync, readFileSync, type Stats } from 'node:fs';
import type { RawPath } from './names.ts';

export type ByteRange = readonly [start: number, end: number];

/** One write into a copy: its fingerprints before and after, and the bytes that may differ. */
type WrittenRecord = readonly [path: RawPath, before: string, after: string, ranges: readonly ByteRange[]];

/**
 * Shows whether the bytes of a copy's file have changed. It has no ctime, which each further link moves. The mirror
 * gives a file that it has written another mtime, if only in the microseconds. A file that it makes anew may get the
 * inode number of the one before, so the time of birth counts too.
 */
export const contentStamp = ({ ino, birthtimeMs, size, mtimeMs }: Stats): string =>
  `${ino} ${birthtimeMs} ${size} ${mtimeMs}`;

export function noteWritten(file: string, ...record: WrittenRecord): void {
  appendFileSync(file, `${JSON.stringify(record)}\n`, { mode: 0o600 });
}

/** The notes of one file. They only save work: without them, the reader compares everything. */
export class WrittenRanges {
  readonly #records: ReadonlyMap<RawPath, readonly WrittenRecord[]>;

  constructor(file: string | undefined) {
    this.#records = Map.groupBy(recordsIn(file), ([path]) => path);
  }

  /** The ranges in which a file differs between two fingerprints, or `null` if the notes do not cover each write. */
  between(path: RawPath, from: string, to: string): readonly ByteRange[] | null {
    if (from === to) return [];
    const records = this.#records.get(path) ?? [];
    const since = records.slice(
      Math.max(
        0,
        records.findIndex(([, before]) => before === from),
      ),
    );
    const isChain = since.every(([, before], index) => before === (since[index - 1]?.[2] ?? from));
    return isChain && since.at(-1)?.[2] === to ? since.flatMap(([, , , ranges]) => ranges) : null;
  }
}

function recordsIn(file: string | undefined): readonly WrittenRecord[] {
  try {
    return file === undefined ? [] : JSON.parse(`[${readFileSync(file, 'utf8').trim().replaceAll('\n', ',')}]`);
  } catch {
    return [];
  }
}
