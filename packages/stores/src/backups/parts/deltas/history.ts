// The deltas of the latest backup, on which the next one builds. Without this record, that one compares with the bases.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isErrno, parseJsonOrNull, replaceFile } from '@idunn/kernel';
import { z } from 'zod';
import { sealOf } from '../shared.ts';
import { blocksIn, deltaSchema } from './format.ts';

export const HISTORY = 'latest.deltas';
const HISTORY_SCHEMA = 'idunn.backup-delta-history/v1';
/** A restore may read this many block files at once, with the new one. */
export const BLOCK_FILES_LIMIT = 32;

const recordSchema = z.object({
  /** The name of the shared part that holds the base. */
  part: z.string(),
  stamp: z.tuple([z.number(), z.number(), z.number(), z.number(), z.number()]).readonly(),
  holeBytes: z.number(),
  delta: deltaSchema,
  /** For each layer, how many of the file's blocks come from it. */
  usedBlocks: z.array(z.number()).readonly(),
});
const blockFileSchema = z.object({ name: z.string(), seal: z.string(), blocks: z.number() });
const historySchema = z.object({
  schema: z.literal(HISTORY_SCHEMA),
  blockFiles: z.array(blockFileSchema).readonly(),
  records: z.array(recordSchema).readonly(),
});

export type DeltaRecord = z.infer<typeof recordSchema>;
export type BlockFile = z.infer<typeof blockFileSchema>;
export type DeltaHistory = Omit<z.infer<typeof historySchema>, 'schema'>;

/** Reads the history. It lists only the block files that are untouched, and worth sharing again. */
export function readHistory(shared: string): DeltaHistory {
  const { blockFiles = [], records = [] } = historySchema.safeParse(parseJsonOrNull(textIn(shared))).data ?? {};
  const intact = blockFiles.filter(({ name, seal }) => seal === sealOf(join(shared, name)));
  return { blockFiles: chooseBlockFiles({ blockFiles: intact, records }), records };
}

function textIn(shared: string): string {
  try {
    return readFileSync(join(shared, HISTORY), 'utf8');
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return '';
    throw error;
  }
}

export async function writeHistory(shared: string, history: DeltaHistory): Promise<void> {
  const written = await replaceFile(join(shared, HISTORY), JSON.stringify({ schema: HISTORY_SCHEMA, ...history }));
  if (written.kind === 'failed') throw new Error(written.because);
}

/**
 * Chooses the block files that the next backup may share. That backup stores the current blocks of the others again,
 * which frees nothing until the earlier backups are deleted. So those that are half outdated go only once the outdated
 * blocks amount to half of the files. At the limit, the less used half goes.
 */
export function chooseBlockFiles({ blockFiles, records }: DeltaHistory): readonly BlockFile[] {
  const usedByName = new Map<string, number>();
  for (const { delta, usedBlocks } of records)
    for (const [index, { name }] of delta.layers.entries())
      usedByName.set(name, (usedByName.get(name) ?? 0) + (usedBlocks[index] ?? 0));
  const usedOf = ({ name }: BlockFile): number => usedByName.get(name) ?? 0;

  const outdatedBlocks = blockFiles.reduce((sum, file) => sum + file.blocks - usedOf(file), 0);
  const isWasteful = outdatedBlocks * 2 > records.reduce((sum, { delta }) => sum + blocksIn(delta.size), 0);
  const useful = blockFiles
    .filter((file) => !isWasteful || usedOf(file) * 2 > file.blocks)
    .toSorted((a, b) => usedOf(b) - usedOf(a));
  return useful.length < BLOCK_FILES_LIMIT ? useful : useful.slice(0, BLOCK_FILES_LIMIT / 2);
}
