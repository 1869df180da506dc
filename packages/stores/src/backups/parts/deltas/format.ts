import { z } from 'zod';

/*
 * A delta turns the version of a large file that a shared part holds, its base, into the version of one backup.
 *
 *   deltas.json   the deltas of the backup. Each has the file's size, time and digest, and its layers, oldest first.
 *   ID.blocks     the layers that one packing wrote, one for each file. Later backups share it by a hard link.
 *
 * A layer is a table, and then a gzip stream of blocks. Each row of the table has a block's number, as 32 bits in
 * big-endian order, and its digest. The numbers rise. A short block is padded with zeros.
 *
 * parts.json lists deltas.json. Versions without deltas accept only tar files there, so they refuse the backup.
 */
export const DELTA_LIST = 'deltas.json';
export const BLOCKS_ENDING = '.blocks';
export const DELTA_SCHEMA = 'idunn.backup-deltas/v1';

/** A page of PostgreSQL, two of SQLite, or half of one of InnoDB. */
export const BLOCK_BYTES = 8_192;
/** A block's digest is this much of its SHA-256. */
export const DIGEST_BYTES = 16;
export const NUMBER_BYTES = 4;
export const ROW_BYTES = NUMBER_BYTES + DIGEST_BYTES;
/** How much of a file is in memory at once. */
export const CHUNK_BYTES = 128 * BLOCK_BYTES;

const count = z.int().nonnegative();

const layerSchema = z.object({
  /** The block file that holds the layer, from `offset` on. */
  name: z.string().regex(/^[\w-]+\.blocks$/),
  offset: count,
  blocks: count,
  /** The size of the gzip stream. */
  packedBytes: z.int().positive(),
  tableDigest: z.string(),
});

export const deltaSchema = z.object({
  path: z.string(),
  size: count,
  mtimeMs: z.int(),
  isSparse: z.boolean(),
  /** The digest of the digests of all blocks of the resulting file. */
  digest: z.string(),
  layers: z.array(layerSchema),
});

export const deltaListSchema = z.object({ schema: z.literal(DELTA_SCHEMA), files: z.array(deltaSchema) });

export type Layer = z.infer<typeof layerSchema>;
/** The file has the mode, owner and extended attributes of its base. */
export type Delta = z.infer<typeof deltaSchema>;

/** Whether a file in a backup's directory is one of the above. */
export const isDeltaFile = (name: string): boolean => name === DELTA_LIST || name.endsWith(BLOCKS_ENDING);

export const blocksIn = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES);
export const rowsIn = (table: Buffer): number => table.length / ROW_BYTES;
export const numberAt = (table: Buffer, row: number): number => table.readUInt32BE(row * ROW_BYTES);
