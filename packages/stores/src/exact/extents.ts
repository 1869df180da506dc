// Finds what has changed in a clone by where its blocks lie on the disk, without reading them.
import { systemCalls } from './system-calls.ts';
import type { ByteRange } from './written.ts';

/** See linux/fiemap.h. */
const FS_IOC_FIEMAP = 0xc020_660bn;
const [REQUEST_BYTES, EXTENT_BYTES, EXTENTS_AT_ONCE] = [32, 56, 1_024];
/** LAST, MERGED and SHARED. With any other flag, such as that of compression, the address does not name the bytes. */
const PLAIN_FLAGS = 0x3001;
const request = Buffer.alloc(REQUEST_BYTES + EXTENTS_AT_ONCE * EXTENT_BYTES);

export interface FileExtent {
  readonly start: number;
  readonly end: number;
  /** The address on the disk minus `start`. `null` if that is not certain. */
  readonly shift: bigint | null;
}

/**
 * The extents of an open file, in order. Returns `null` if the file system does not tell them. The file must have no
 * unwritten pages, which holds for one that is only ever cloned into.
 */
export function extentsOf(descriptor: number): readonly FileExtent[] | null {
  const extents: FileExtent[] = [];
  for (;;) {
    request.fill(0, 0, REQUEST_BYTES).writeBigUInt64LE(BigInt(extents.at(-1)?.end ?? 0));
    request.writeBigUInt64LE(2n ** 62n, 8);
    request.writeUInt32LE(EXTENTS_AT_ONCE, 24);
    if (systemCalls()?.ioctl(descriptor, FS_IOC_FIEMAP, request) !== 0) return null;
    const count = request.readUInt32LE(20);
    for (let offset = REQUEST_BYTES; offset < REQUEST_BYTES + count * EXTENT_BYTES; offset += EXTENT_BYTES) {
      const start = request.readBigUInt64LE(offset);
      const isPlain = (request.readUInt32LE(offset + 40) & ~PLAIN_FLAGS) === 0;
      const shift = isPlain ? request.readBigUInt64LE(offset + 8) - start : null;
      extents.push({ start: Number(start), end: Number(start + request.readBigUInt64LE(offset + 16)), shift });
    }
    if (count < EXTENTS_AT_ONCE) return extents;
  }
}

/** The ranges that lie elsewhere on the disk than before, or have become holes or ceased to be. */
export function movedRanges(before: readonly FileExtent[], after: readonly FileExtent[]): readonly ByteRange[] {
  const edges = [...new Set([...before, ...after].flatMap(({ start, end }) => [start, end]))].toSorted((a, b) => a - b);
  const [shiftBefore, shiftAfter] = [shiftsOf(before), shiftsOf(after)];
  return edges.slice(0, -1).flatMap((start, index): ByteRange[] => {
    const shift = shiftBefore(start);
    return shift === shiftAfter(start) && shift !== null ? [] : [[start, edges[index + 1] ?? start]];
  });
}

/** Returns a function that must be called with rising offsets. */
function shiftsOf(extents: readonly FileExtent[]): (offset: number) => bigint | null | 'hole' {
  let index = 0;
  return (offset) => {
    while ((extents[index]?.end ?? Number.POSITIVE_INFINITY) <= offset) index += 1;
    const extent = extents[index];
    return extent === undefined || extent.start > offset ? 'hole' : extent.shift;
  };
}
