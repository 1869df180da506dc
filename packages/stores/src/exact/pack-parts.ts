// Packs a project's data as a backup in parts, so that unchanged files are packed once for all deployments.
import { createHash, randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync, type Stats } from 'node:fs';
import { copyFile, link, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { PROJECT_STORE } from '@idunn/config';
import { digestBytes, replaceFile, syncToDisk } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { pinSync } from '@idunn/kernel/ownership';
import { type BackupFacts, type BackupManifest, MANIFEST } from '../backups/manifest.ts';
import { choose, type ScannedEntry } from '../backups/parts/choose.ts';
import { CHANGES, PART_LIST, PART_SCHEMA, type PartManifest, partManifestSchema } from '../backups/parts/layout.ts';
import { isSame, looksAlike } from '../backups/parts/scan.ts';
import {
  type IndexEntry,
  keepOnly,
  readShared,
  type SharedPart,
  type Stamp,
  sealOf,
  writeIndex,
} from '../backups/parts/shared.ts';
import { readTar } from '../backups/read-tar.ts';
import { writeSources } from '../backups/write-archive.ts';
import { metadataOf } from './metadata.ts';
import { encodePath } from './names.ts';
import { CHECK_ONLY, exactSources } from './pack.ts';
import { type ExactEntry, walkTree } from './walk.ts';

export interface ExactPartsOrders {
  /** The directory to pack, which has the layout of a state root. Nothing may change it meanwhile. */
  readonly root: string;
  /** The backup's directory. Its manifest is replaced last. */
  readonly file: string;
  readonly facts: BackupFacts;
  /** The directory of the shared parts. */
  readonly shared: string;
  /** Later backups will have these files too, so those that no part holds go into a new one. */
  readonly renewsParts: boolean;
}

interface PackedFile extends ScannedEntry {
  readonly digest: string;
}

/** A shared part. `used` lists its files that have not changed since they were packed. */
interface PartUsage {
  readonly part: SharedPart;
  readonly stamps: readonly Stamp[];
  readonly used: PackedFile[];
}

const stampOf = (status: Stats): Stamp => [
  status.mode,
  status.size,
  Math.floor(status.mtimeMs),
  status.ino,
  status.ctimeMs,
];

const DAEMON = process.ppid;

/** The next daemon may change `root`, so call this between reading it and recording anything about it. */
function checkDaemonLives(): void {
  if (process.ppid !== DAEMON) throw new Error('the daemon has ended');
}

/** Packs the data as a backup in parts. It is safe to repeat after a crash. */
export async function packExactParts(orders: ExactPartsOrders): Promise<BackupManifest> {
  const { root, file, facts, shared } = orders;
  for (const name of readdirSync(file)) if (name !== MANIFEST && name !== PART_LIST) rmSync(join(file, name));
  mkdirSync(shared, { recursive: true, mode: 0o700 });

  const { uses: surveyedUses, fresh } = await survey(root, readShared(shared));
  const uses = (orders.renewsParts ? await renewParts(orders, surveyedUses, fresh) : surveyedUses).filter(
    ({ used }) => used.length > 0,
  );

  const sharedPaths = new Set(uses.flatMap(({ used }) => used.map(({ path }) => path)));
  const changes = await writePart(orders, join(file, CHANGES), (path) => !sharedPaths.has(path));
  const parts = [{ name: CHANGES, digest: changes.digest, without: [] as string[] }];
  const size = { entries: changes.entries, contentBytes: changes.contentBytes, holeBytes: changes.holeBytes ?? 0 };

  for (const { part, stamps, used } of uses) {
    const from = join(shared, part.name);
    const to = join(file, part.name);
    // Some file systems have no hard links.
    await link(from, to).catch(() => copyFile(from, to).then(() => syncToDisk(to)));
    const usedPaths = new Set(used.map(({ path }) => path));
    const without = part.entries.map(([path]) => path).filter((path) => !usedPaths.has(path));
    parts.push({ name: part.name, digest: part.digest, without });
    const usedBytes = totalBytes(used.map(({ stamp }) => stamp));
    size.entries += used.length;
    size.contentBytes += usedBytes;
    // Count only the holes that must lie in files still in use, so that a restore does not underestimate its space.
    size.holeBytes += Math.max(0, part.holeBytes - (totalBytes(stamps) - usedBytes));
  }

  const list = `${JSON.stringify(parts, null, 2)}\n`;
  const { holeBytes, ...counts } = size;
  const manifest = { ...facts, ...counts, ...(holeBytes > 0 && { holeBytes }), digest: digestBytes(list) };
  checkDaemonLives();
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

/**
 * Finds out which files the shared parts hold, and which are fresh. A part holds only files with one name, and the
 * directories above them.
 */
async function survey(
  root: string,
  parts: readonly SharedPart[],
): Promise<{ uses: PartUsage[]; fresh: ScannedEntry[] }> {
  const uses = parts.map((part): PartUsage => ({ part, stamps: part.entries.map(([, stamp]) => stamp), used: [] }));
  const indexByPath = new Map<string, { readonly use: PartUsage; readonly entry: IndexEntry }>();
  for (const use of uses.toReversed()) for (const entry of use.part.entries) indexByPath.set(entry[0], { use, entry });
  const fresh: ScannedEntry[] = [];
  const linked = inodesWithSeveralNames(root);
  for (const item of walkTree(root, PROJECT_STORE.path)) {
    if (!item.status.isFile() || linked.has(item.status.ino)) continue;
    const path = encodePath(item.path);
    const stamp = stampOf(item.status);
    const indexed = indexByPath.get(path);
    const [, indexedStamp = stamp, digest = ''] = indexed?.entry ?? [];
    // If only the inode or the ctime differs, the digest decides.
    const isUnchanged =
      indexed !== undefined &&
      looksAlike(stamp, indexedStamp) &&
      (isSame(stamp, indexedStamp) || (await digestOf(item)) === digest);
    if (isUnchanged) indexed.use.used.push({ path, stamp, digest });
    else fresh.push({ path, stamp });
  }
  return { uses, fresh };
}

/** Only names inside the data count. A file's count of links also includes those of `linkTree`. */
function inodesWithSeveralNames(root: string): ReadonlySet<number> {
  const [seen, several] = [new Set<number>(), new Set<number>()];
  for (const { status } of walkTree(root, PROJECT_STORE.path))
    if (status.isFile() && status.nlink > 1) (seen.has(status.ino) ? several : seen).add(status.ino);
  return several;
}

/** Drops the parts that are mostly outdated, and packs their remaining files and the fresh ones into a new part. */
async function renewParts(
  orders: ExactPartsOrders,
  uses: readonly PartUsage[],
  fresh: readonly ScannedEntry[],
): Promise<readonly PartUsage[]> {
  const { root, shared } = orders;
  const chosen = choose(uses, fresh) ?? { kept: [], copied: [] };
  const kept = uses.filter((use) => chosen.kept.includes(use));
  checkDaemonLives();
  keepOnly(
    shared,
    kept.map(({ part }) => part),
  );
  for (const { part, used } of kept) {
    // A file that was compared by its content gets its new stamp, so that it is not read again.
    const stamps = new Map(used.map(({ path, stamp }) => [path, stamp]));
    if (part.entries.every(([path, stamp]) => isSame(stamps.get(path) ?? stamp, stamp))) continue;
    const entries = part.entries.map(([path, stamp, digest]): IndexEntry => [path, stamps.get(path) ?? stamp, digest]);
    await writeIndex(shared, { ...part, entries });
  }
  if (chosen.copied.length === 0) return kept;

  const pathsToPack = new Set<string>();
  for (const { path } of chosen.copied)
    for (let ancestor = path; ancestor !== '.' && !pathsToPack.has(ancestor); ancestor = dirname(ancestor))
      pathsToPack.add(ancestor);
  const name = `${randomUUID()}.tar.gz`;
  const { digest, holeBytes = 0 } = await writePart(orders, join(shared, name), (path) => pathsToPack.has(path));

  const used: PackedFile[] = [];
  const directories: IndexEntry[] = [];
  for (const item of walkTree(root, PROJECT_STORE.path)) {
    const path = encodePath(item.path);
    if (!pathsToPack.has(path)) continue;
    if (item.status.isFile()) used.push({ path, stamp: stampOf(item.status), digest: await digestOf(item) });
    else directories.push([path, [item.status.mode, 0, 0, 0, 0], '']);
  }

  const entries = [...directories, ...used.map((item): IndexEntry => [item.path, item.stamp, item.digest])];
  const sequence = (uses[0]?.part.sequence ?? 0) + 1;
  const part = { name, sequence, digest, seal: sealOf(join(shared, name)) ?? '', holeBytes, entries };
  checkDaemonLives();
  await writeIndex(shared, part);
  return [{ part, stamps: entries.map(([, stamp]) => stamp), used }, ...kept];
}

async function writePart(
  { root, facts }: ExactPartsOrders,
  file: string,
  takes: (path: string) => boolean,
): Promise<PartManifest> {
  await writeFile(file, '', { flag: 'wx', mode: 0o600 });
  await writeSources(() => exactSources(root, takes), file, { schema: PART_SCHEMA, takenAt: facts.takenAt });
  return readTar<PartManifest>(file, partManifestSchema, CHECK_ONLY);
}

/** The digest of a file's content, and of its owner and extended attributes, which a stamp lacks. */
async function digestOf({ file, status }: ExactEntry): Promise<string> {
  const { uid, gid, attributes } = metadataOf(file, status);
  const hash = createHash('sha256').update(JSON.stringify([uid, gid, [...attributes]]));
  using content = pinSync(file);
  if (content !== null) for await (const chunk of fileChunks(content.path)) hash.update(chunk);
  return hash.digest('base64url');
}
