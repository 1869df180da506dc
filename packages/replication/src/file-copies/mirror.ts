import { chmodSync, lchownSync, lstatSync, renameSync, utimesSync } from 'node:fs';
import { chmod, copyFile, mkdir, open, rename, rmdir, symlink, unlink } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { sideBySide } from '@idunn/kernel';
import { pinSync, removeTree } from '@idunn/kernel/ownership';
import type { BlobBucket } from '@idunn/region';
import type { StorePlace } from '../copies/store-copier.ts';
import { differenceOf, entryOf } from './compare.ts';
import { type Digests, digestAt, reading } from './digests.ts';
import { BucketFault, type FileEntry, filesOf, found, type ListEntry } from './lists.ts';
import { bytesOf, fingerprintOf, scan, shown } from './scan.ts';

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

type Place = Pick<StorePlace, 'work' | 'owner'>;

/** One update of a private tree. */
interface Update extends MirrorPorts, Place {
  readonly at: (path: string) => Buffer;
  /** The directories that need their mode and a sync at the end. */
  readonly touched: Set<string>;
  /** The digests of removed files. They wait among the temporary files, for reuse at another path. */
  readonly spare: Set<string>;
}

/**
 * Makes the private tree in `work` contain exactly `entries`, synced to disk. It reuses the files that are already
 * there, so a crash loses only the files in progress. `before` is the list that the previous call mirrored to the same
 * place. If it is given, the tree is not scanned, and only the entries that differ are changed.
 */
export async function mirror(
  ports: MirrorPorts,
  place: Place,
  entries: readonly ListEntry[],
  before?: readonly ListEntry[],
): Promise<void> {
  const [tree, drafts] = [treeIn(place.work), draftsIn(place.work)];
  await removeTree(drafts);
  for (const directory of [tree, drafts]) await mkdir(directory, { recursive: true, mode: 0o700 });
  const update: Update = {
    ...place,
    ...ports,
    at: (path) => bytesOf(tree, path),
    touched: new Set(),
    spare: new Set(),
  };
  const missing = await clear(update, before ?? (await survey(update)), entries);
  for (const entry of missing) {
    touch(update, posix.dirname(entry.path));
    if (entry.kind === 'file') continue;
    const name = update.at(entry.path);
    await (entry.kind === 'link' ? symlink(Buffer.from(entry.target, 'latin1'), name) : mkdir(name, 0o700));
    if (entry.kind === 'directory') update.touched.add(entry.path);
    giveToOwner(update, name);
  }
  await addFiles(update, filesOf(missing));
  const directories = entries.filter((entry) => entry.kind === 'directory');
  await sideBySide(
    directories.filter(({ path }) => update.touched.has(path)),
    FILES_AT_ONCE,
    async ({ path, mode }) => {
      // Keep the top directory writable by its owner, because otherwise it could not be moved into place.
      await chmod(update.at(path), mode | (path === '.' ? 0o700 : 0o500));
      await using handle = await open(update.at(path));
      await handle.sync();
      ports.digests.set(fingerprintOf(await handle.stat()), '');
    },
  );
  await removeTree(drafts);
}

/** Makes a directory writable until the end of the update. */
function touch({ touched, at }: Update, path: string): void {
  if (!touched.has(path)) chmodSync(at(path), 0o700);
  touched.add(path);
}

function giveToOwner({ owner }: Update, name: string | Buffer): void {
  if (owner !== undefined) lchownSync(name, owner.uid, owner.gid);
}

/** Lists what the tree holds, and corrects its owners. */
async function survey(update: Update): Promise<readonly ListEntry[]> {
  const { digests, signal, work, owner, at } = update;
  await digests.load();
  using top = pinSync(treeIn(work));
  if (top === null) throw new Error(`${treeIn(work)} is gone`);
  const present = await scan(top, { signal });
  digests.keep(present);
  const entries: ListEntry[] = [];
  for (const one of present) {
    if (one.path !== '.' && owner && (one.uid !== owner.uid || one.gid !== owner.gid))
      giveToOwner(update, at(one.path));
    let digest = digests.get(one.fingerprint);
    if (digest === undefined && one.kind === 'directory') touch(update, one.path);
    if (digest === undefined && one.kind === 'file') {
      digest = await digestAt(at(one.path), one.size, signal);
      digests.set(one.fingerprint, digest);
    }
    entries.push(entryOf(one, digest));
  }
  return entries;
}

/** Removes the entries that the list does not have at that path. Returns those that the tree then lacks. */
async function clear(
  update: Update,
  present: readonly ListEntry[],
  entries: readonly ListEntry[],
): Promise<readonly ListEntry[]> {
  const { work, spare, at } = update;
  const missing = new Map<string, ListEntry>();
  for (const entry of entries) missing.set(entry.path, entry);
  for (const one of present.toReversed()) {
    const entry = missing.get(one.path);
    const isSame = entry !== undefined && differenceOf(one, entry) === null;
    if (isSame || (one.kind === 'directory' && entry?.kind === 'directory')) {
      if (!isSame) touch(update, one.path);
      missing.delete(one.path);
      continue;
    }
    touch(update, posix.dirname(one.path));
    if (one.kind === 'directory') await rmdir(at(one.path));
    else if (one.kind === 'link' || spare.has(one.digest)) await unlink(at(one.path));
    else {
      await rename(at(one.path), join(draftsIn(work), one.digest));
      spare.add(one.digest);
    }
  }
  return [...missing.values()];
}

async function addFiles(update: Update, files: readonly FileEntry[]): Promise<void> {
  const { digests, signal, work, spare, at } = update;
  const addedByDigest = new Map<string, string>();
  await sideBySide(files.entries(), FILES_AT_ONCE, async ([index, file]) => {
    signal.throwIfAborted();
    const [isSpare, equal] = [spare.delete(file.digest), addedByDigest.get(file.digest)];
    const draft = join(draftsIn(work), isSpare ? file.digest : String(index));
    if (!isSpare) await (equal === undefined ? download(update, file, draft) : copyFile(at(equal), draft));
    await using handle = await open(draft);
    // These calls are synchronous, because they do not wait for the disk and cost several times more in the thread
    // pool.
    utimesSync(draft, new Date(file.modifiedMs), new Date(file.modifiedMs));
    giveToOwner(update, draft);
    chmodSync(draft, file.mode);
    await handle.sync();
    renameSync(draft, at(file.path));
    digests.set(fingerprintOf(lstatSync(at(file.path))), file.digest);
    addedByDigest.set(file.digest, file.path);
  });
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
