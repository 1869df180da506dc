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

interface Held extends ScannedEntry {
  readonly digest: string;
}

/** A shared part, with the files that it holds as they are now. */
interface Use {
  readonly part: SharedPart;
  readonly stamps: readonly Stamp[];
  readonly used: Held[];
}

const stampOf = (status: Stats): Stamp => [
  status.mode,
  status.size,
  Math.floor(status.mtimeMs),
  status.ino,
  status.ctimeMs,
];

/** Packs the data as a backup in parts. It is safe to repeat after a crash. */
export async function packExactParts(orders: ExactPartsOrders): Promise<BackupManifest> {
  const { root, file, facts, shared } = orders;
  for (const name of readdirSync(file)) if (name !== MANIFEST && name !== PART_LIST) rmSync(join(file, name));
  mkdirSync(shared, { recursive: true, mode: 0o700 });
  const { uses: found, fresh } = await survey(root, readShared(shared));
  const uses = (orders.renewsParts ? await renewParts(orders, found, fresh) : found).filter(
    ({ used }) => used.length > 0,
  );
  const held = new Set(uses.flatMap(({ used }) => used.map(({ path }) => path)));
  const changes = await writePart(orders, join(file, CHANGES), (path) => !held.has(path));
  const parts = [{ name: CHANGES, digest: changes.digest, without: [] as string[] }];
  const size = { entries: changes.entries, contentBytes: changes.contentBytes, holeBytes: changes.holeBytes ?? 0 };
  for (const { part, stamps, used } of uses) {
    const from = join(shared, part.name);
    const to = join(file, part.name);
    // Some file systems have no hard links.
    await link(from, to).catch(() => copyFile(from, to).then(() => syncToDisk(to)));
    const own = new Set(used.map(({ path }) => path));
    const without = part.entries.map(([path]) => path).filter((path) => !own.has(path));
    parts.push({ name: part.name, digest: part.digest, without });
    const usedBytes = bytesOf(used.map(({ stamp }) => stamp));
    size.entries += used.length;
    size.contentBytes += usedBytes;
    // The holes may all lie in outdated files, and a restore must not count on too many.
    size.holeBytes += Math.max(0, part.holeBytes - (bytesOf(stamps) - usedBytes));
  }
  const list = `${JSON.stringify(parts, null, 2)}\n`;
  const { holeBytes, ...counts } = size;
  const manifest = { ...facts, ...counts, ...(holeBytes > 0 && { holeBytes }), digest: digestBytes(list) };
  for (const [name, text] of [
    [PART_LIST, list],
    [MANIFEST, `${JSON.stringify(manifest, null, 2)}\n`],
  ] as const) {
    const written = await replaceFile(join(file, name), text);
    if (written.kind !== 'durable') throw new Error(written.because);
  }
  return manifest;
}

const bytesOf = (stamps: readonly Stamp[]): number => stamps.reduce((sum, [, size]) => sum + size, 0);

/**
 * Finds out which files the shared parts hold, and which are fresh. A part holds only files with one name, and the
 * directories above them.
 */
async function survey(root: string, parts: readonly SharedPart[]): Promise<{ uses: Use[]; fresh: ScannedEntry[] }> {
  const uses = parts.map((part): Use => ({ part, stamps: part.entries.map(([, stamp]) => stamp), used: [] }));
  const known = new Map<string, { readonly use: Use; readonly entry: IndexEntry }>();
  for (const use of uses.toReversed()) for (const entry of use.part.entries) known.set(entry[0], { use, entry });
  const fresh: ScannedEntry[] = [];
  for (const one of walkTree(root, PROJECT_STORE.path)) {
    if (!one.status.isFile() || one.status.nlink > 1) continue;
    const path = encodePath(one.path);
    const stamp = stampOf(one.status);
    const before = known.get(path);
    const [, old = stamp, digest = ''] = before?.entry ?? [];
    const isHeld =
      before !== undefined && looksAlike(stamp, old) && (isSame(stamp, old) || (await digestOf(one)) === digest);
    if (isHeld) before.use.used.push({ path, stamp, digest });
    else fresh.push({ path, stamp });
  }
  return { uses, fresh };
}

/** Drops the parts that are mostly outdated, and packs their remaining files and the fresh ones into a new part. */
async function renewParts(
  orders: ExactPartsOrders,
  uses: readonly Use[],
  fresh: readonly ScannedEntry[],
): Promise<readonly Use[]> {
  const { root, shared } = orders;
  const chosen = choose(uses, fresh) ?? { kept: [], copied: [] };
  const kept = uses.filter((use) => chosen.kept.includes(use));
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
  const taken = new Set<string>();
  for (const { path } of chosen.copied)
    for (let at = path; at !== '.' && !taken.has(at); at = dirname(at)) taken.add(at);
  const name = `${randomUUID()}.tar.gz`;
  const { digest, holeBytes = 0 } = await writePart(orders, join(shared, name), (path) => taken.has(path));
  const used: Held[] = [];
  const directories: IndexEntry[] = [];
  for (const one of walkTree(root, PROJECT_STORE.path)) {
    const path = encodePath(one.path);
    if (!taken.has(path)) continue;
    if (one.status.isFile()) used.push({ path, stamp: stampOf(one.status), digest: await digestOf(one) });
    else directories.push([path, [one.status.mode, 0, 0, 0, 0], '']);
  }
  const entries = [...directories, ...used.map((one): IndexEntry => [one.path, one.stamp, one.digest])];
  const sequence = (uses[0]?.part.sequence ?? 0) + 1;
  const part = { name, sequence, digest, seal: sealOf(join(shared, name)) ?? '', holeBytes, entries };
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
