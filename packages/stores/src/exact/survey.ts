// Compares a project's files with the shared parts. It reads a file at most once, and only if its fingerprint has
// changed.
import { join } from 'node:path';
import { digestBytes } from '@idunn/kernel';
import { type CopyMeter, copyMeter } from '@idunn/kernel/helper';
import { PackedSize } from '../backups/packed-size.ts';
import type { ScannedEntry } from '../backups/parts/choose.ts';
import { compareBlocks } from '../backups/parts/deltas/compare.ts';
import { blockDigests, DIGESTS_ENDING, readRange } from '../backups/parts/deltas/digests.ts';
import { BLOCK_BYTES, blocksIn, DIGEST_BYTES, type Layer, rowsIn } from '../backups/parts/deltas/format.ts';
import type { DeltaHistory, DeltaRecord } from '../backups/parts/deltas/history.ts';
import { readTable } from '../backups/parts/deltas/layer.ts';
import type { PlannedDelta } from '../backups/parts/deltas/write.ts';
import { isSame, looksAlike } from '../backups/parts/scan.ts';
import type { IndexEntry, SharedPart, Stamp } from '../backups/parts/shared.ts';
import { holesIn, isSparse } from '../copy/sparse.ts';
import { chunksOf } from './chunks.ts';
import { entryAt } from './listing.ts';
import { type Metadata, metadataOf } from './metadata.ts';
import { DELTA_FROM_BYTES, digestOfBlocks, digestOfContent } from './part-digests.ts';

/** A file that a backup takes from a part. With a delta, the part holds an earlier version. */
export interface UsedFile extends ScannedEntry {
  readonly delta?: PlannedDelta;
}

export interface PartUsage {
  readonly part: SharedPart;
  readonly stamps: readonly Stamp[];
  readonly used: UsedFile[];
}

interface Places {
  readonly root: string;
  readonly shared: string;
}

/** A file, and the newest part that has its path. */
interface Match extends ScannedEntry {
  readonly use: PartUsage;
  readonly indexed: IndexEntry;
  /** The file's delta in the latest backup, if that has the same base. */
  readonly earlier: DeltaRecord | undefined;
}

interface Comparing extends Places {
  /** The names of the block files that the backup may share. */
  readonly blockFiles: ReadonlySet<string>;
  readonly meter: CopyMeter;
  /** The estimate for the new blocks. */
  readonly packedSize: PackedSize;
}

type Finding = 'unchanged' | 'fresh' | PlannedDelta;

export interface PartSurvey {
  readonly uses: readonly PartUsage[];
  /** The files that must be packed whole. */
  readonly fresh: readonly ScannedEntry[];
}

/** Finds out which files the parts hold, as they are or with a delta. Throws if the disk has no room for the deltas. */
export function survey(
  places: Places,
  files: readonly ScannedEntry[],
  parts: readonly SharedPart[],
  history: DeltaHistory,
): PartSurvey {
  const uses = parts.map((part): PartUsage => ({ part, stamps: part.entries.map(([, stamp]) => stamp), used: [] }));
  const indexByPath = new Map<string, Pick<Match, 'use' | 'indexed'>>();
  for (const use of uses.toReversed())
    for (const indexed of use.part.entries) indexByPath.set(indexed[0], { use, indexed });
  const records = new Map(history.records.map((record) => [record.delta.path, record]));
  const blockFiles = new Set(history.blockFiles.map(({ name }) => name));

  const fresh: ScannedEntry[] = [];
  const note = ({ path, stamp, use }: Match, finding: Finding): void => {
    if (finding === 'fresh') fresh.push({ path, stamp });
    else use.used.push({ path, stamp, ...(finding !== 'unchanged' && { delta: finding }) });
  };
  const unsure: Match[] = [];
  for (const file of files) {
    const known = indexByPath.get(file.path);
    if (known === undefined) {
      fresh.push(file);
      continue;
    }
    const record = records.get(file.path);
    const match = { ...file, ...known, earlier: record?.part === known.use.part.name ? record : undefined };
    const finding = judgeByStamp(places, match, blockFiles);
    if (finding === null) unsure.push(match);
    else note(match, finding);
  }

  const meter = copyMeter('comparing the data', () => unsure.reduce((sum, { stamp }) => sum + stamp[1], 0));
  const comparing = { ...places, blockFiles, meter, packedSize: new PackedSize() };
  for (const match of unsure) note(match, judgeByContent(comparing, match));
  comparing.packedSize.checkRoomIn(places.shared);
  return { uses, fresh };
}

/** `null`: only the content can tell. */
function judgeByStamp({ root }: Places, match: Match, blockFiles: ReadonlySet<string>): Finding | null {
  const { path, stamp, indexed, earlier } = match;
  const [, baseStamp, , blocksAt] = indexed;
  if (isSame(stamp, baseStamp)) return 'unchanged';
  if (earlier && isSame(stamp, earlier.stamp) && earlier.delta.layers.every(({ name }) => blockFiles.has(name)))
    return { record: earlier, file: entryAt(root, path).file, table: Buffer.alloc(0) };
  const [mode, size] = stamp;
  const mayHaveDelta = blocksAt !== undefined && mode === baseStamp[0] && size >= DELTA_FROM_BYTES;
  return mayHaveDelta || looksAlike(stamp, baseStamp) ? null : 'fresh';
}

function judgeByContent(comparing: Comparing, match: Match): Finding {
  const { path, stamp, use, indexed, earlier } = match;
  const [, baseStamp, baseDigest, blocksAt] = indexed;
  const { file, status } = entryAt(comparing.root, path);
  const metadata = metadataOf(file, status);
  if (blocksAt === undefined) {
    const digest = digestOfContent(metadata, chunksOf(file));
    comparing.meter(status.size);
    return digest === baseDigest ? 'unchanged' : 'fresh';
  }

  const hasHoles = isSparse(status);
  const [, size, mtimeMs] = stamp;
  const { bytes, digests, holeBytes, packedShare } = readBlocks(file, hasHoles, comparing.meter);
  // A linked file has changed since the listing. A delta with the listed size would not match these digests.
  if (bytes !== size) return 'fresh';
  if (looksAlike(stamp, baseStamp) && digestOfBlocks(metadata, digests) === baseDigest) return 'unchanged';
  const base = baseDigests(comparing.shared, match, metadata);
  const layers = (earlier?.delta.layers ?? []).flatMap((layer) => withTable(comparing, layer));
  const tables = layers.map(({ table }) => table);
  const compared = base && compareBlocks(digests, base, tables);
  if (compared === null) return 'fresh';

  comparing.packedSize.bytes += rowsIn(compared.table) * BLOCK_BYTES * packedShare;
  const needed = layers.map(({ layer }) => layer).filter((_, index) => compared.usedBlocks[index] !== 0);
  const delta = { path, size, mtimeMs, isSparse: hasHoles, digest: digestBytes(digests), layers: needed };
  const usedBlocks = compared.usedBlocks.filter((count) => count !== 0);
  return { record: { part: use.part.name, stamp, holeBytes, delta, usedBlocks }, file, table: compared.table };
}

/** Reads a file. `packedShare` estimates its packed size, as a share of its size. */
function readBlocks(
  file: Buffer,
  hasHoles: boolean,
  meter: CopyMeter,
): { bytes: number; digests: Buffer; holeBytes: number; packedShare: number } {
  const digests: Buffer[] = [];
  const packed = new PackedSize();
  let [bytes, holeBytes] = [0, 0];
  for (const chunk of chunksOf(file)) {
    digests.push(blockDigests(chunk));
    packed.take(chunk);
    if (hasHoles) holeBytes += holesIn(chunk);
    bytes += chunk.length;
    meter(chunk.length);
  }
  return { bytes, digests: Buffer.concat(digests), holeBytes, packedShare: packed.bytes / bytes };
}

/** The digests of the base's blocks. `null` if they are lost or damaged, or the base has other metadata. */
function baseDigests(shared: string, { use, indexed }: Match, metadata: Metadata): Buffer | null {
  const [, [, size], digest, blocksAt = 0] = indexed;
  try {
    const digests = readRange(join(shared, use.part.name + DIGESTS_ENDING), blocksAt, blocksIn(size) * DIGEST_BYTES);
    return digestOfBlocks(metadata, digests) === digest ? digests : null;
  } catch {
    return null;
  }
}

/** A layer with its table, or nothing if it cannot be shared. The new layer then gets the blocks that it had. */
function withTable({ shared, blockFiles }: Comparing, layer: Layer): { layer: Layer; table: Buffer }[] {
  try {
    return blockFiles.has(layer.name) ? [{ layer, table: readTable(shared, layer) }] : [];
  } catch {
    return [];
  }
}
