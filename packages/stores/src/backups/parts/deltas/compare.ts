import { isSameDigest } from './digests.ts';
import { DIGEST_BYTES, NUMBER_BYTES, numberAt, ROW_BYTES, rowsIn } from './format.ts';

/** A file is packed anew once a smaller share of its blocks is still as in its base. */
const LEAST_BASE_SHARE = 0.25;
/** The origin of a block that no layer holds, and of one that must be stored. A layer's is its index plus one. */
const FROM_BASE = 0;
const NEW = 255;

export interface BlockComparison {
  /** The table of the new layer. It is empty if the base and its layers already give the file. */
  readonly table: Buffer;
  /** For each of the earlier layers, how many of the file's blocks come from it. */
  readonly usedBlocks: readonly number[];
}

/**
 * Finds the blocks of a file that differ from its base with the layers on top. `present` and `base` are the digests of
 * the blocks. Returns `null` if the file should be packed anew.
 */
export function compareBlocks(present: Buffer, base: Buffer, tables: readonly Buffer[]): BlockComparison | null {
  const origins = new Uint8Array(present.length / DIGEST_BYTES);
  let baseBlocks = 0;
  for (let block = 0; block < origins.length; block++) {
    const isAsInBase = isSameDigest(present, block * DIGEST_BYTES, base, block * DIGEST_BYTES);
    origins[block] = isAsInBase ? FROM_BASE : NEW;
    if (isAsInBase) baseBlocks += 1;
  }
  if (baseBlocks < origins.length * LEAST_BASE_SHARE) return null;

  // The last layer that has a block decides, even if the block is as in the base again.
  for (const [index, table] of tables.entries()) {
    for (let row = 0; row < rowsIn(table) && numberAt(table, row) < origins.length; row++) {
      const block = numberAt(table, row);
      const isAsInLayer = isSameDigest(present, block * DIGEST_BYTES, table, row * ROW_BYTES + NUMBER_BYTES);
      origins[block] = isAsInLayer ? index + 1 : NEW;
    }
  }

  const counts = new Uint32Array(NEW + 1);
  for (const origin of origins) counts[origin] = (counts[origin] ?? 0) + 1;
  const table = Buffer.alloc((counts[NEW] ?? 0) * ROW_BYTES);
  for (let [block, offset] = [origins.indexOf(NEW), 0]; block >= 0; block = origins.indexOf(NEW, block + 1)) {
    offset = table.writeUInt32BE(block, offset);
    offset += present.copy(table, offset, block * DIGEST_BYTES, (block + 1) * DIGEST_BYTES);
  }
  return { table, usedBlocks: [...counts.subarray(1, tables.length + 1)] };
}
