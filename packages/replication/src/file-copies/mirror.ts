import { chmod, lstat, mkdir, open, rename, rmdir, symlink, unlink, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { sideBySide } from '@idunn/kernel';
import { pinSync, removeTree } from '@idunn/kernel/ownership';
import type { BlobBucket } from '@idunn/region';
import { type Digests, digestAt, reading } from './digests.ts';
import { BucketFault, type FileEntry, filesOf, found, type ListEntry } from './lists.ts';
import { bytesOf, type Found, fingerprintOf, scan, shown } from './scan.ts';

const FILES_AT_ONCE = 16;

export const treeIn = (work: string): string => join(work, 'files');
/** The directory for files that are not yet complete. */
const draftsIn = (work: string): string => join(work, 'drafts');

export async function dropMirror(work: string): Promise<void> {
  await removeTree(treeIn(work));
  await removeTree(draftsIn(work));
}

export interface MirrorPorts {
  readonly bucket: BlobBucket;
  readonly digests: Digests;
  readonly signal: AbortSignal;
}

/**
 * Makes the private tree in `work` contain exactly `entries`, synced to disk. Reuses whatever is already there, so a
 * crash loses only the files in progress.
 */
export async function mirror(ports: MirrorPorts, work: string, entries: readonly ListEntry[]): Promise<void> {
  const { digests, signal } = ports;
  const [tree, drafts] = [treeIn(work), draftsIn(work)];
  await removeTree(drafts);
  for (const directory of [tree, drafts]) await mkdir(directory, { recursive: true, mode: 0o700 });
  await digests.load();
  using top = pinSync(tree);
  if (top === null) throw new Error(`${tree} is gone`);
  const present = await scan(top, { signal });
  digests.keep(present);
  const { kept, spare, modes } = await clear(ports, work, present, entries);

  for (const entry of entries) {
    if (kept.has(entry.path)) continue;
    if (entry.kind === 'directory') await mkdir(bytesOf(tree, entry.path), 0o700);
    if (entry.kind === 'link') await symlink(Buffer.from(entry.target, 'latin1'), bytesOf(tree, entry.path));
  }
  const missing = filesOf(entries).filter(({ path }) => !kept.has(path));
  await sideBySide(missing.entries(), FILES_AT_ONCE, async ([index, file]) => {
    const isSpare = spare.delete(file.digest);
    const [draft, name] = [join(drafts, isSpare ? file.digest : String(index)), bytesOf(tree, file.path)];
    if (!isSpare) await download(ports, file, draft);
    await using handle = await open(draft);
    await utimes(draft, new Date(file.modifiedMs), new Date(file.modifiedMs));
    await chmod(draft, file.mode);
    await handle.sync();
    await rename(draft, name);
    digests.set(fingerprintOf(await lstat(name)), file.digest);
  });

  const directories = entries.filter((entry) => entry.kind === 'directory').toReversed();
  await sideBySide(directories, FILES_AT_ONCE, async (directory) => {
    const name = bytesOf(tree, directory.path);
    // Only a directory that its owner may write can be moved into another.
    const mode = directory.mode | (directory.path === '.' ? 0o700 : 0o500);
    if (modes.get(directory.path) !== mode) await chmod(name, mode);
    if (digests.get(fingerprintOf(await lstat(name))) !== undefined) return;
    await using handle = await open(name);
    await handle.sync();
    digests.set(fingerprintOf(await handle.stat()), '');
  });
  await removeTree(drafts);
}

/**
 * Removes entries that the list does not have at that path. Their files are kept as spare drafts, for reuse at another
 * path.
 */
async function clear(
  { digests, signal }: MirrorPorts,
  work: string,
  present: readonly Found[],
  entries: readonly ListEntry[],
): Promise<{ kept: Set<string>; spare: Set<string>; modes: Map<string, number> }> {
  const wanted = new Map(entries.map((entry) => [entry.path, entry]));
  const [kept, spare, modes] = [new Set<string>(), new Set<string>(), new Map<string, number>()];
  const at = (path: string): Buffer => bytesOf(treeIn(work), path);
  for (const { kind, path, mode } of present) {
    if (kind === 'directory' && (mode & 0o700) !== 0o700) await chmod(at(path), mode | 0o700);
    if (kind === 'directory') modes.set(path, mode | 0o700);
  }
  for (const one of present.toReversed()) {
    const entry = wanted.get(one.path);
    let digest = digests.get(one.fingerprint);
    if (one.kind === 'file' && digest === undefined) {
      digest = await digestAt(at(one.path), one.size, signal);
      digests.set(one.fingerprint, digest);
    }
    if (entry !== undefined && differenceOf(one, digest, entry) === null) kept.add(one.path);
    else if (one.kind === 'directory' && entry?.kind === 'directory') kept.add(one.path);
    else if (one.kind === 'directory') await rmdir(at(one.path));
    else if (digest === undefined || spare.has(digest)) await unlink(at(one.path));
    else {
      await rename(at(one.path), join(draftsIn(work), digest));
      spare.add(digest);
    }
  }
  for (const path of modes.keys()) if (!kept.has(path)) modes.delete(path);
  return { kept, spare, modes };
}

/** Describes the difference, or returns `null` if they are equal. */
export function differenceOf(one: Found, digest: string | undefined, entry: ListEntry): string | null {
  if (one.kind !== entry.kind) return `is a ${one.kind}, not a ${entry.kind}`;
  if (entry.kind === 'link') return one.target === entry.target ? null : 'leads elsewhere';
  if (entry.kind === 'file' && digest !== entry.digest) return 'has other bytes';
  if (entry.kind === 'file' && one.modifiedMs !== entry.modifiedMs) return 'has another time';
  return one.mode === entry.mode ? null : 'has another mode';
}

async function download({ bucket, signal }: MirrorPorts, file: FileEntry, draft: string): Promise<void> {
  const body = found(await bucket.download(file.blob, undefined, signal));
  if (body === null) throw new BucketFault(`the bucket lacks the bytes of ${shown(file.path)} (${file.blob})`);
  const { hash } = reading();
  await using handle = await open(draft, 'wx', 0o600);
  for await (const chunk of body) {
    hash.update(chunk);
    await handle.appendFile(chunk);
  }
  if (hash.digest('base64url') !== file.digest) {
    throw new BucketFault(`the bucket has other bytes for ${shown(file.path)} than its list says (${file.blob})`);
  }
}
