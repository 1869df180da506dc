// Writes the deltas of one backup.
import { randomUUID } from 'node:crypto';
import { readdirSync, rmSync } from 'node:fs';
import { open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { digestBytes } from '@idunn/kernel';
import { copyMeter } from '@idunn/kernel/helper';
import type { PartList } from '../layout.ts';
import { linkOrCopy, sealOf } from '../shared.ts';
import { BLOCK_BYTES, BLOCKS_ENDING, DELTA_LIST, DELTA_SCHEMA, rowsIn } from './format.ts';
import { type BlockFile, type DeltaHistory, type DeltaRecord, HISTORY, writeHistory } from './history.ts';
import { appendLayer } from './layer.ts';

/** A file that differs from its base. The record has only the layers of earlier backups. */
export interface PlannedDelta {
  readonly record: DeltaRecord;
  readonly file: Buffer;
  /** The table of the blocks that the base and those layers lack. */
  readonly table: Buffer;
}

interface Places {
  /** The backup's directory. */
  readonly file: string;
  readonly shared: string;
}

export interface WrittenDeltas extends DeltaHistory {
  /** What parts.json must list. */
  readonly listed: PartList;
}

/**
 * Gives the backup its list of deltas, a file with the new blocks, and links to the earlier block files that it needs.
 * The caller syncs the backup's directory.
 */
export async function writeDeltas(
  { file, shared }: Places,
  planned: readonly PlannedDelta[],
  earlier: readonly BlockFile[],
): Promise<WrittenDeltas> {
  if (planned.length === 0) return { records: [], blockFiles: [], listed: [] };
  const needed = new Set(planned.flatMap(({ record }) => record.delta.layers.map(({ name }) => name)));
  for (const name of needed) await linkOrCopy(join(shared, name), join(file, name));
  const { records, blockFiles } = await writeNewBlocks(file, planned);
  const list = `${JSON.stringify({ schema: DELTA_SCHEMA, files: records.map(({ delta }) => delta) })}\n`;
  await writeFile(join(file, DELTA_LIST), list, { flag: 'wx', mode: 0o600, flush: true });
  return {
    records,
    blockFiles: [...earlier.filter(({ name }) => needed.has(name)), ...blockFiles],
    listed: [{ name: DELTA_LIST, digest: digestBytes(list), without: [] }],
  };
}

async function writeNewBlocks(directory: string, planned: readonly PlannedDelta[]): Promise<DeltaHistory> {
  const blocks = planned.reduce((sum, { table }) => sum + rowsIn(table), 0);
  if (blocks === 0) return { records: planned.map(({ record }) => record), blockFiles: [] };
  const name = `${randomUUID()}${BLOCKS_ENDING}`;
  const meter = copyMeter('packing the changed blocks', () => blocks * BLOCK_BYTES);
  await using handle = await open(join(directory, name), 'ax', 0o600);
  const records: DeltaRecord[] = [];
  for (const { record, file, table } of planned) {
    if (table.length === 0) {
      records.push(record);
      continue;
    }
    const { delta, usedBlocks } = record;
    const layer = await appendLayer({ directory, name, handle }, { file, size: delta.size }, table);
    meter(layer.blocks * BLOCK_BYTES);
    const layers = [...delta.layers, layer];
    records.push({ ...record, delta: { ...delta, layers }, usedBlocks: [...usedBlocks, layer.blocks] });
  }
  await handle.sync();
  return { records, blockFiles: [{ name, seal: sealOf(join(directory, name)) ?? '', blocks }] };
}

/** Whether a file of the shared directory is one that `shareDeltas` keeps or deletes. */
export const isOfDeltas = (name: string): boolean => name === HISTORY || name.endsWith(BLOCKS_ENDING);

/** Lets the next backup build on the deltas of this one, and deletes the shared block files that they do not need. */
export async function shareDeltas({ file, shared }: Places, { records, blockFiles }: DeltaHistory): Promise<void> {
  const present = readdirSync(shared).filter(isOfDeltas);
  const sealed: BlockFile[] = [];
  for (const blockFile of blockFiles) {
    const { name } = blockFile;
    if (present.includes(name)) sealed.push(blockFile);
    else {
      await linkOrCopy(join(file, name), join(shared, name));
      // A copy has a time of its own.
      sealed.push({ ...blockFile, seal: sealOf(join(shared, name)) ?? '' });
    }
  }
  if (records.length > 0) await writeHistory(shared, { records, blockFiles: sealed });
  const kept = records.length > 0 ? [HISTORY, ...blockFiles.map(({ name }) => name)] : [];
  for (const name of present) if (!kept.includes(name)) rmSync(join(shared, name));
}
