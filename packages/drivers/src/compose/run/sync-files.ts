// Brings a release's tracked files and the writable uploads to the mounted paths in `data/files`. What containers wrote
// there stays.
import { constants, type Stats } from 'node:fs';
import {
  chown,
  copyFile,
  lstat,
  open,
  readdir,
  readlink,
  rename,
  rmdir,
  symlink,
  unlink,
  writeFile,
} from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isErrno, sideBySide, syncToDisk } from '@idunn/kernel';
import { pin, SQLITE_HEADER } from '@idunn/kernel/ownership';
import { makeDirectory, unlinkIfThere } from '@idunn/system/files';
import { z } from 'zod';
import type { ProjectPlacement } from '../names.ts';
import type { WritableUploads } from '../ports.ts';
import { actionFor, type Change, changesOf, type OnDisk, type SyncAction } from './merge.ts';
import { MODES, makeOpenDirectory, walk } from './pinned.ts';
import { pathInData, readStored, writeStored } from './stored.ts';
import { DIRECTORY, fileDigest, linkEntry, type TrackedEntry } from './tracked.ts';
import { fileEntry, providedAt } from './writable-uploads.ts';

const FILES_AT_ONCE = 16;
/** An upload that was read-only has left an empty file as its mount point. */
export const MOUNT_POINT = fileEntry(Buffer.alloc(0));
const manifestSchema = z.object({ paths: z.array(z.tuple([pathInData, z.array(z.string().nullable())])).default([]) });

export interface FileSync {
  readonly placement: Pick<ProjectPlacement, 'data' | 'isCopy'>;
  readonly tree: string;
  /** The mounted paths of the tree, without links. */
  readonly roots: readonly string[];
  readonly writableUploads?: WritableUploads | undefined;
  /** Names this sync's folder in `data/conflicts`. */
  readonly id: string;
}

const manifestFile = ({ data }: Pick<ProjectPlacement, 'data'>): string => join(data, 'files.json');

/** The paths in the tree that the last sync has provided. */
export async function providedPaths(placement: Pick<ProjectPlacement, 'data'>): Promise<ReadonlySet<string>> {
  return new Set((await readStored(manifestFile(placement), manifestSchema)).paths.map(([path]) => path));
}

async function pendingChanges({ placement, tree, roots, writableUploads }: Omit<FileSync, 'id'>) {
  const listAt = (root: string) => providedAt(tree, root, writableUploads);
  const manifest = new Map((await readStored(manifestFile(placement), manifestSchema)).paths);
  const tracked = new Map((await Promise.all(roots.map(listAt))).flatMap((one) => [...one]));
  // A file that a container deleted stays deleted. But if a mount's root is gone, all its files are written again.
  for (const root of roots.filter((one) => tracked.has(one) && manifest.has(one))) {
    await using there = await walk(placement.data, join('files', root));
    if (there.found !== null) continue;
    for (const path of (await listAt(root)).keys()) manifest.delete(path);
  }
  return { manifest, changes: changesOf(manifest, tracked, roots) };
}

/** `name` leads to the changed path. */
async function actionAt(sync: Pick<FileSync, 'writableUploads'>, change: Change, name: string): Promise<SyncAction> {
  const earlier = sync.writableUploads?.has(change.path) ? [...change.earlier, MOUNT_POINT] : change.earlier;
  return actionFor({ ...change, earlier }, await readDisk(name));
}

/** The files that a container has changed, and that this sync would replace. It changes nothing. */
export async function displacedBy(sync: Omit<FileSync, 'id'>): Promise<readonly string[]> {
  const displaced: string[] = [];
  for (const change of (await pendingChanges(sync)).changes) {
    await using parent = await walk(sync.placement.data, dirname(join('files', change.path)));
    if (!parent.isWhole || !parent.found?.status.isDirectory()) continue;
    const name = `${parent.found.path}/${basename(join('files', change.path))}`;
    const isEmptyDirectory = (await readdir(name).catch(() => null))?.length === 0;
    if (!isEmptyDirectory && (await actionAt(sync, change, name)) === 'displace') displaced.push(change.path);
  }
  return displaced;
}

/** Returns one sentence for each conflict. */
export async function syncFiles(sync: FileSync): Promise<readonly string[]> {
  const { placement } = sync;
  const file = manifestFile(placement);
  const { manifest, changes } = await pendingChanges(sync);
  if (changes.length === 0) return [];
  for (const { path, earlier, wanted } of changes) manifest.set(path, [...new Set([...earlier, wanted])]);
  await writeStored(file, { paths: [...manifest] }, placement);
  const conflicts = await new Merge(sync).apply(changes);
  for (const { path, wanted } of changes) {
    if (wanted === null) manifest.delete(path);
    else manifest.set(path, [wanted]);
  }
  await writeStored(file, { paths: [...manifest] }, placement);
  return conflicts;
}

class Merge {
  readonly #sync: FileSync;
  readonly #conflicts: string[] = [];
  readonly #changedDirectories = new Set<string>();
  #drafts = 0;

  constructor(sync: FileSync) {
    this.#sync = sync;
  }

  async apply(changes: readonly Change[]): Promise<readonly string[]> {
    const sorted = changes.toSorted((one, other) => one.path.length - other.path.length);
    for (const change of sorted.filter(({ wanted }) => wanted === null).toReversed()) await this.#change(change);
    for (const change of sorted.filter(({ wanted }) => wanted === DIRECTORY)) await this.#change(change);
    const files = sorted.filter(({ wanted }) => wanted !== null && wanted !== DIRECTORY);
    await sideBySide(files, FILES_AT_ONCE, (change) => this.#change(change));
    const { data, isCopy } = this.#sync.placement;
    await sideBySide(isCopy ? [] : this.#changedDirectories, FILES_AT_ONCE, async (directory) => {
      await using there = await walk(data, directory);
      if (there.found?.status.isDirectory()) await syncToDisk(there.found.path);
    });
    return this.#conflicts;
  }

  async #change(change: Change): Promise<void> {
    const { path, wanted } = change;
    const inData = join('files', path);
    const clear = wanted === null ? undefined : (name: string, at: string) => this.#makeDirectory(name, at);
    await using parent = await walk(this.#sync.placement.data, dirname(inData), clear);
    if (!parent.isWhole || !parent.found?.status.isDirectory()) {
      if (wanted === null) return;
      throw new Error(`a container changed ${parent.at} while Idunn updated it`);
    }
    const name = `${parent.found.path}/${basename(inData)}`;
    const action = await actionAt(this.#sync, change, name);
    if (action === 'leave') return;
    this.#changedDirectories.add(dirname(inData));
    if (action === 'keep-data') {
      this.#conflicts.push(`The database ${this.#changedTwice(path)}. The container’s data stays.`);
    } else if (wanted === null) {
      if (!(await removeIfEmpty(name))) await unlink(name).catch(ignoring('EISDIR', 'ENOENT'));
    } else {
      const old = await lstat(name).catch(ignoring('ENOENT'));
      if (action === 'displace' && !(await removeIfEmpty(name))) await this.#moveAside(name, path);
      await this.#write(name, path, wanted, old?.isFile() ? old : null);
    }
  }

  #changedTwice(path: string): string {
    return `${path} changed in ${this.#sync.writableUploads?.has(path) ? 'your folder' : 'Git'} and in a container`;
  }

  async #makeDirectory(name: string, at: string): Promise<void> {
    const status = await lstat(name).catch(ignoring('ENOENT'));
    if (status?.isDirectory()) return;
    if (status) await this.#moveAside(name, at.replace(/^files\//, '')).catch(ignoring('ENOENT'));
    await makeOpenDirectory(name);
    this.#changedDirectories.add(dirname(at));
  }

  async #moveAside(name: string, path: string): Promise<void> {
    const { placement, id } = this.#sync;
    const folder = join('conflicts', id, dirname(path));
    // Walk without following links, because an earlier conflict may have moved a link into this folder.
    await using parent = await walk(placement.data, folder, makeOpenDirectory);
    if (!parent.isWhole || !parent.found?.status.isDirectory()) throw new Error(`${parent.at} is no directory`);
    await rename(name, `${parent.found.path}/${basename(path)}`);
    this.#changedDirectories.add(folder);
    const aside = join(placement.data, folder, basename(path));
    this.#conflicts.push(`${this.#changedTwice(path)}. The container’s version is now ${aside}.`);
  }

  /**
   * Writes one path. The temporary file lies where no container can reach it. It gets the owner of the `old` file,
   * unless it is an upload with an owner of its own.
   */
  async #write(name: string, path: string, wanted: TrackedEntry, old: Stats | null): Promise<void> {
    const { placement, tree, writableUploads } = this.#sync;
    if (wanted === DIRECTORY) {
      await unlinkIfThere(name);
      return makeOpenDirectory(name);
    }
    await makeDirectory(join(placement.data, 'drafts'));
    const draft = join(placement.data, 'drafts', String(this.#drafts++));
    await unlinkIfThere(draft);
    if (wanted.startsWith('link:')) await symlink(await readlink(join(tree, path)), draft);
    else {
      const upload = writableUploads?.get(path);
      if (upload) await writeFile(draft, upload.content);
      else await copyFile(join(tree, path), draft, constants.COPYFILE_FICLONE);
      const owner = upload?.mode ?? old;
      if (owner) await chown(draft, owner.uid, owner.gid);
      const usual = wanted.startsWith('executable:') ? MODES.executable : MODES.file;
      await using file = await open(draft);
      await file.chmod(upload?.mode?.mode ?? usual | ((old?.mode ?? 0) & 0o022));
      if (!placement.isCopy) await file.sync();
    }
    await rename(draft, name);
  }
}

const ignoring =
  (...codes: readonly [string, ...string[]]) =>
  (error: unknown): null => {
    if (isErrno(error, ...codes)) return null;
    throw error;
  };

const removeIfEmpty = async (name: string): Promise<boolean> =>
  (await rmdir(name).catch(ignoring('ENOTDIR', 'ENOTEMPTY', 'ENOENT'))) !== null;

async function readDisk(name: string): Promise<OnDisk> {
  await using found = await pin(name);
  if (found === null) return { entry: null, database: null };
  const { status, path } = found;
  if (status.isSymbolicLink()) return { entry: linkEntry(await readlink(name)), database: null };
  if (!status.isFile()) return { entry: status.isDirectory() ? DIRECTORY : 'special', database: null };
  const entry = `${status.mode & 0o100 ? 'executable' : 'file'}:${await fileDigest(path)}`;
  await using file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(SQLITE_HEADER.length), 0, SQLITE_HEADER.length, 0);
  if (!buffer.equals(Buffer.from(SQLITE_HEADER))) return { entry, database: null };
  const journal = await lstat(`${name}-wal`).catch(ignoring('ENOENT', 'ENAMETOOLONG'));
  return { entry, database: { isOpen: (journal?.size ?? 0) > 0 } };
}
