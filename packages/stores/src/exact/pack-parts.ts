// Packs a project's data as a backup in parts, so that what has not changed is packed once for all deployments.
import { randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { digestBytes, replaceFile } from '@idunn/kernel';
import { type BackupFacts, type BackupManifest, MANIFEST } from '../backups/manifest.ts';
import { choose, type ScannedEntry } from '../backups/parts/choose.ts';
import { readHistory } from '../backups/parts/deltas/history.ts';
import { isOfDeltas, shareDeltas, writeDeltas } from '../backups/parts/deltas/write.ts';
import {
  CHANGES,
  LINKED_TREE,
  PART_LIST,
  PART_SCHEMA,
  type PartManifest,
  partManifestSchema,
} from '../backups/parts/layout.ts';
import { isDirectory, isSame } from '../backups/parts/scan.ts';
import {
  type IndexEntry,
  keepOnly,
  linkOrCopy,
  readShared,
  type Stamp,
  sealOf,
  writeIndex,
} from '../backups/parts/shared.ts';
import { readTar } from '../backups/read-tar.ts';
import { writeSources } from '../backups/write-archive.ts';
import { removeLinks } from './links/layers.ts';
import type { FormerOwners } from './links/owners.ts';
import { packLinks } from './links/pack.ts';
import type { LinkRules } from './links/rules.ts';
import { type DataListing, entriesAt, listData } from './listing.ts';
import { CHECK_ONLY, exactSources } from './pack.ts';
import { digestPart, type PackedFile } from './part-digests.ts';
import { type PartSurvey, type PartUsage, survey } from './survey.ts';

export interface ExactPartsOrders {
  /** The directory to pack, which has the layout of a state root. Only its linked files may change meanwhile. */
  readonly root: string;
  /** The backup's directory. Its manifest is replaced last. */
  readonly file: string;
  readonly facts: BackupFacts;
  /** The directory of the shared parts. */
  readonly shared: string;
  /** Later backups will have these files too, so those that no part holds go into a new one. */
  readonly renewsParts: boolean;
  /** The files to link, if `root` is no snapshot. */
  readonly links?: LinkRules | undefined;
}

const DAEMON = process.ppid;

/** The next daemon may change `root`, so call this between reading it and recording anything about it. */
function checkDaemonLives(): void {
  if (process.ppid !== DAEMON) throw new Error('the daemon has ended');
}

/** Packs the data as a backup in parts. It is safe to repeat after a crash. */
export async function packExactParts(orders: ExactPartsOrders): Promise<BackupManifest> {
  const { root, file, shared } = orders;
  await removeLinks(join(file, LINKED_TREE));
  for (const name of readdirSync(file)) if (name !== MANIFEST && name !== PART_LIST) rmSync(join(file, name));
  mkdirSync(shared, { recursive: true, mode: 0o700 });

  const { linked, namesIn, owners, facts } = await packLinks(orders);
  const listing = listData(root, namesIn);
  const history = readHistory(shared);
  // A shared part knows a file by its present fingerprint, so it must not hold one with another owner.
  const shareable = listing.shareable.filter(({ stamp: [, , , inode] }) => !owners.has(inode));
  const surveyed = survey(orders, shareable, readShared(shared), history);
  const uses = (orders.renewsParts ? await renewParts(orders, listing, surveyed) : surveyed.uses).filter(
    ({ used }) => used.length > 0,
  );

  const planned = uses.flatMap(({ used }) => used.flatMap(({ delta }) => delta ?? []));
  const deltas = await writeDeltas(orders, planned, history.blockFiles);
  const sharedPaths = new Set(uses.flatMap(({ used }) => used.map(({ path }) => path)));
  const unshared = listing.entries.filter(({ path }) => !sharedPaths.has(path));
  await writePart(orders, join(file, CHANGES), unshared, owners);
  const changes = await readTar<PartManifest>(join(file, CHANGES), partManifestSchema, CHECK_ONLY);
  const parts = [...deltas.listed, { name: CHANGES, digest: changes.digest, without: [] as string[] }];
  const size = { entries: changes.entries, contentBytes: changes.contentBytes, holeBytes: changes.holeBytes ?? 0 };
  for (const { holeBytes } of deltas.records) size.holeBytes += holeBytes;

  for (const { part, stamps, used } of uses) {
    await linkOrCopy(join(shared, part.name), join(file, part.name));
    const usedPaths = new Set(used.map(({ path }) => path));
    const without = part.entries.map(([path]) => path).filter((path) => !usedPaths.has(path));
    parts.push({ name: part.name, digest: part.digest, without });
    size.entries += used.length;
    size.contentBytes += totalBytes(used.map(({ stamp }) => stamp));
    // Count only the holes that must lie in unchanged files, so that a restore does not underestimate its space.
    const unchangedBytes = totalBytes(used.filter(({ delta }) => delta === undefined).map(({ stamp }) => stamp));
    size.holeBytes += Math.max(0, part.holeBytes - (totalBytes(stamps) - unchangedBytes));
  }

  if (linked !== null) {
    parts.push(linked.part);
    size.entries += linked.files;
    size.contentBytes += linked.bytes;
  }

  const list = `${JSON.stringify(parts, null, 2)}\n`;
  const { holeBytes, ...counts } = size;
  const manifest = { ...facts, ...counts, ...(holeBytes > 0 && { holeBytes }), digest: digestBytes(list) };
  checkDaemonLives();
  if (orders.renewsParts) await shareDeltas(orders, deltas);
  for (const [name, text] of [
    [PART_LIST, list],
    [MANIFEST, `${JSON.stringify(manifest, null, 2)}\n`],
  ] as const) {
    const written = await replaceFile(join(file, name), text);
    if (written.kind !== 'durable') throw new Error(written.because);
  }
  return manifest;
}

const totalBytes = (stamps: readonly Stamp[]): number => stamps.reduce((sum, [, size]) => sum + size, 0);

/** Drops the parts that are mostly outdated, and packs their remaining files and the fresh ones into a new part. */
async function renewParts(
  orders: ExactPartsOrders,
  listing: DataListing,
  { uses, fresh }: PartSurvey,
): Promise<readonly PartUsage[]> {
  const { shared } = orders;
  const chosen = choose(uses, fresh) ?? { kept: [], copied: [] };
  const kept = uses.filter((use) => chosen.kept.includes(use));
  checkDaemonLives();
  keepOnly(
    shared,
    kept.map(({ part }) => part),
    isOfDeltas,
  );
  for (const use of kept) await renewStamps(shared, use);
  if (chosen.copied.length === 0) return kept;

  const pathsToPack = new Set<string>();
  for (const { path } of chosen.copied)
    for (let ancestor = path; ancestor !== '.' && !pathsToPack.has(ancestor); ancestor = dirname(ancestor))
      pathsToPack.add(ancestor);
  const packed = listing.entries.filter(({ path }) => pathsToPack.has(path));
  const name = `${randomUUID()}.tar.gz`;
  await writePart(orders, join(shared, name), packed);
  const { digest, holeBytes = 0, files } = await digestPart(join(shared, name));

  const entries = packed.map((entry) => indexEntryOf(entry, files.get(entry.path)));
  const sequence = (uses[0]?.part.sequence ?? 0) + 1;
  const part = { name, sequence, digest, seal: sealOf(join(shared, name)) ?? '', holeBytes, entries };
  checkDaemonLives();
  await writeIndex(shared, part);
  const used = entries.flatMap(([path, stamp]) => (isDirectory(stamp) ? [] : { path, stamp }));
  return [{ part, stamps: entries.map(([, stamp]) => stamp), used }, ...kept];
}

/** The size is the packed one, because a restore refuses a backup that holds more than its manifest counts. */
function indexEntryOf({ path, stamp }: ScannedEntry, packed: PackedFile | undefined): IndexEntry {
  const [mode, , mtimeMs, inode, ctimeMs] = stamp;
  if (isDirectory(stamp)) return [path, [mode, 0, 0, 0, 0], ''];
  if (packed === undefined) throw new Error(`${path} is missing from the new part`);
  return [path, [mode, packed.size, mtimeMs, inode, ctimeMs], ...packed.digests];
}

/** Gives each file that its content has shown to be unchanged its new fingerprint, so that it is not read again. */
async function renewStamps(shared: string, { part, used }: PartUsage): Promise<void> {
  const stamps = new Map(used.filter(({ delta }) => delta === undefined).map(({ path, stamp }) => [path, stamp]));
  if (part.entries.every(([path, stamp]) => isSame(stamps.get(path) ?? stamp, stamp))) return;
  const entries = part.entries.map(([path, stamp, ...rest]): IndexEntry => [path, stamps.get(path) ?? stamp, ...rest]);
  await writeIndex(shared, { ...part, entries });
}

async function writePart(
  { root, facts }: ExactPartsOrders,
  file: string,
  entries: readonly ScannedEntry[],
  owners: FormerOwners = new Map(),
): Promise<void> {
  await writeFile(file, '', { flag: 'wx', mode: 0o600 });
  const sources = () => exactSources(root, entriesAt(root, entries, owners));
  await writeSources(sources, file, { schema: PART_SCHEMA, takenAt: facts.takenAt });
}
