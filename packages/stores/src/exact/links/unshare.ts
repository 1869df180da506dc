// Ends the sharing of files between the live data and what must never change: backups, and data that a restore has set
// aside.

import { linkSync, lstatSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { PROJECT_STORE } from '@idunn/config';
import { bytesForCopiesAtSync, replaceFile } from '@idunn/kernel';
import { isThere } from '@idunn/kernel/state-files';
import { listBackups } from '../../backups/directory.ts';
import { type BackupManifest, hasLiveFiles, MANIFEST } from '../../backups/manifest.ts';
import { LINKED_TREE } from '../../backups/parts/layout.ts';
import { roomOf } from '../../copy/sparse.ts';
import { statusOf } from '../entries.ts';
import { applyMetadata, metadataOf } from '../metadata.ts';
import { syncCopy } from '../mirror-index.ts';
import { bytesOf, decodePath, encodePath, type RawPath, rawPath } from '../names.ts';
import { nameIn, pinDirectoryBelow, walkTree } from '../walk.ts';
import { linkedDirectoriesOf } from './in-backup.ts';
import { linkFile } from './linked-file.ts';
import { copyFile, isCopyOf, isSameFile } from './own-file.ts';
import { type LinkedSource, readSource, snapshotIn } from './place.ts';
import { isInFolders } from './rules.ts';

const DATA = PROJECT_STORE.path;

/** The inodes of a data directory's files that have further names, there or elsewhere. */
export function sharedInodesIn(data: string): ReadonlySet<number> {
  const inodes = new Set<number>();
  for (const { status } of walkTree(dirname(data), basename(data)))
    if (status.isFile() && status.nlink > 1) inodes.add(status.ino);
  return inodes;
}

export interface SetAsideOrders {
  /** What was restored. */
  readonly from: LinkedSource;
  readonly stateRoot: string;
  /** Where the restore has moved the data that it replaced. It has the layout of a state root. */
  readonly setAside: string;
}

/**
 * A restore keeps each live file that equals the backup's, so the data that it sets aside has that file too. This gives
 * the latter the backup's copy instead. Call it before the service starts. It is safe to repeat.
 */
export function unshareSetAside({ from, stateRoot, setAside }: SetAsideOrders): void {
  const { data, directories } = readSource(from);
  const draft = Buffer.from(`${setAside}.link`);
  rmSync(draft, { force: true });
  for (const { path, files } of directories.filter(({ areCopies }) => areCopies)) {
    using aside = pinDirectoryBelow(join(setAside, DATA), path);
    using live = pinDirectoryBelow(join(stateRoot, DATA), path);
    if (aside === null || live === null) continue;
    for (const name of files.keys()) {
      const status = statusOf(nameIn(aside, name));
      if (status === undefined || !isSameFile(statusOf(nameIn(live, name)), status)) continue;
      const saved = bytesOf(`${rawPath(data)}${path}/${name}`);
      if (isSameFile(statusOf(saved), status)) continue;
      linkSync(saved, draft);
      renameSync(draft, nameIn(aside, name));
    }
    // A new entry has moved the directory's time.
    applyMetadata(nameIn(aside, '.'), metadataOf(nameIn(aside, '.'), aside.status));
  }
  if (directories.length > 0) syncCopy(stateRoot, null);
}

export interface UnshareOrders {
  readonly target: string;
  readonly stateRoot: string;
  /** The directory of the backups. */
  readonly directory: string;
  /** The folders of which no copy fits. Their files stay as they are. */
  readonly hardLinked: readonly RawPath[];
}

/** Gives a project's backups their own files in place of hard links to the live data, as far as the disk has room. */
export async function unshareBackups(orders: UnshareOrders): Promise<void> {
  const { backups } = await listBackups(orders.directory, orders.target);
  const copies = new OwnCopies(orders);
  for (const { file, manifest } of backups) {
    if (manifest.linked?.root !== orders.stateRoot || !hasLiveFiles(manifest)) continue;
    try {
      // This comes first, so that no restore takes a copy for a hard link, also after a crash.
      const liveFolders = stillHardLinked(manifest.linked.liveFolders, orders.hardLinked);
      if (!isDeepStrictEqual(liveFolders, manifest.linked.liveFolders)) await record(file, { liveFolders });
      const liveBytes = copies.giveTo(file);
      if (liveBytes !== manifest.linked.liveBytes) await record(file, { liveBytes });
    } catch (error) {
      // Retention may delete a backup meanwhile.
      if (isThere(join(file, MANIFEST))) throw error;
    }
  }
}

/** A folder that has had copies once keeps them, also if no further copy of it fits. */
function stillHardLinked(recorded: readonly string[] | undefined, hardLinked: readonly RawPath[]): string[] {
  const now = hardLinked.map((folder) => DATA + folder);
  const before = recorded?.map(decodePath) ?? now;
  const inBoth = [...before, ...now].filter((folder) => isInFolders(before, folder) && isInFolders(now, folder));
  return [...new Set(inBoth)].map(encodePath);
}

async function record(backup: string, facts: Partial<BackupManifest['linked']>): Promise<void> {
  syncCopy(backup, null);
  // The text is kept whole, because the manifest's schema would drop a later release's fields.
  const stored = JSON.parse(readFileSync(join(backup, MANIFEST), 'utf8')) as BackupManifest;
  const text = JSON.stringify({ ...stored, linked: { ...stored.linked, ...facts } }, null, 2);
  const written = await replaceFile(join(backup, MANIFEST), `${text}\n`);
  if (written.kind !== 'durable') throw new Error(written.because);
}

/** One copy of each live file for all backups. It is the snapshot's if that has one. */
class OwnCopies {
  readonly #orders: UnshareOrders;
  /** By live inode, the place of its copy. */
  readonly #made = new Map<number, Buffer>();
  #live: ReadonlySet<number> | undefined;
  #roomBytes: number;

  constructor(orders: UnshareOrders) {
    this.#orders = orders;
    this.#roomBytes = bytesForCopiesAtSync(orders.directory);
  }

  /** Returns how many bytes the backup still shares with the live data. */
  giveTo(backup: string): number {
    const { stateRoot, hardLinked } = this.#orders;
    const [top, draft] = [rawPath(join(backup, LINKED_TREE, DATA)), join(backup, LINKED_TREE, 'draft')];
    const drafts: (readonly [draft: Buffer, place: Buffer])[] = [];
    let liveBytes = 0;
    for (const { path, files } of linkedDirectoriesOf(backup).filter(({ areCopies }) => !areCopies)) {
      using snapshot = pinDirectoryBelow(join(snapshotIn(stateRoot), DATA), path);
      for (const [name, { size }] of files) {
        const [place, next] = [bytesOf(`${top}${path}/${name}`), Buffer.from(`${draft}-${drafts.length}`)];
        if (isInFolders(hardLinked, path)) liveBytes += size;
        else if (!this.#isLive(place)) continue;
        else if (this.#copy(place, snapshot && nameIn(snapshot, name), next)) drafts.push([next, place]);
        else liveBytes += size;
      }
    }
    // A power cut must not leave a name with a copy that was never written.
    if (drafts.length > 0) syncCopy(backup, null);
    for (const [made, place] of drafts) {
      this.#made.set(lstatSync(place).ino, place);
      renameSync(made, place);
    }
    return liveBytes;
  }

  #isLive(place: Buffer): boolean {
    this.#live ??= sharedInodesIn(join(this.#orders.stateRoot, DATA));
    return this.#live.has(lstatSync(place).ino);
  }

  /** Returns false if the disk has no room for the copy. */
  #copy(place: Buffer, inSnapshot: Buffer | null, to: Buffer): boolean {
    const status = lstatSync(place);
    rmSync(to, { force: true });
    const made = this.#made.get(status.ino) ?? (inSnapshot && isCopyOf(place, inSnapshot) ? inSnapshot : null);
    if (made !== null && linkFile(made, to, false)) return true;
    if (roomOf(status) > this.#roomBytes) return false;
    this.#roomBytes -= roomOf(status);
    return copyFile(place, to);
  }
}
