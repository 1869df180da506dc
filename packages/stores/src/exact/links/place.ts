// Puts linked files back into a project's data, for a restore or an undo. No program may run on that data meanwhile.
import { linkSync, lstatSync, readFileSync, type Stats, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { copyMeter } from '@idunn/kernel/trees';
import { type BackupManifest, type EntryDetails, hasLiveFiles, MANIFEST } from '../../backups/manifest.ts';
import { LINKED_TREE } from '../../backups/parts/layout.ts';
import { removeEntry, statusOf } from '../entries.ts';
import { applyMetadata, metadataOf } from '../metadata.ts';
import { indexIn, syncCopy } from '../mirror-index.ts';
import { bytesOf, decodePath, encodePath, type RawPath, rawPath } from '../names.ts';
import { type CopyState, checkCopy, damageWarnings } from './damage.ts';
import { editedWarnings } from './edited.ts';
import { linkedDirectoriesOf } from './in-backup.ts';
import { canClone, isEdited, type LinkedDirectory, type LinkedFile, linkedIn, linkFile } from './linked-file.ts';
import { copyFile, isSameFile } from './own-file.ts';
import { hasOwner, type OwnerAndMode, ownerOf, recordFormerOwners } from './owners.ts';
import { isInFolders } from './rules.ts';
import { UnchangedFiles } from './unchanged.ts';

const DATA = PROJECT_STORE.path;

/** The directory of a project's snapshot. It has the layout of a state root. */
export const snapshotIn = (stateRoot: string): string => join(stateRoot, `${OWN_FILES}snapshot`);

/** A backup in parts, or a copy that has the layout of a state root and its index. */
export type LinkedSource = { readonly backup: string } | { readonly root: string };

export interface PlaceOrders {
  readonly from: LinkedSource;
  /** The data directory, which has every directory already. It may be the present one. */
  readonly to: string;
  /** The root of the present data. Its files that equal the backup's are kept, which takes no room. */
  readonly stateRoot: string;
  /** Where the present data will lie, if it is kept. Call `unshareSetAside` once it does. */
  readonly setAside?: string | undefined;
}

/**
 * Whether a backup's linked files may be left to `placeLinked`. Only the data that they were linked from may get hard
 * links back, because two services must never share a file.
 */
export function mayLinkBack({ linked, stateId }: BackupManifest, backup: string, state: StateContract): boolean {
  if (linked?.root !== state.root || stateId !== state.stateId || state.folderLinks?.large === false) return false;
  return statSync(backup).dev === statSync(state.root, { throwIfNoEntry: false })?.dev;
}

/**
 * Whether a backup's files in this directory of the data may be hard links, unless its list says that they are copies.
 * A backup that got its own files later says so only in its manifest, because the digest covers the list.
 */
const mayHaveHardLinks = ({ linked }: Pick<BackupManifest, 'linked'>, directory: RawPath): boolean =>
  linked !== undefined &&
  hasLiveFiles({ linked }) &&
  isInFolders(linked.liveFolders?.map(decodePath) ?? [DATA], DATA + directory);

/** Like `mayHaveHardLinks`, for a file by its path in the archive. */
export const mayBeHardLink = (manifest: BackupManifest, path: string): boolean =>
  mayHaveHardLinks(manifest, dirname(decodePath(path)).slice(DATA.length));

const manifestIn = (backup: string): BackupManifest =>
  JSON.parse(readFileSync(join(backup, MANIFEST), 'utf8')) as BackupManifest;

/**
 * Returns a function that links one file of a backup into `to` while the service may run. That returns false for a file
 * that must be copied: the backup's own copy, or a file whose old owner or mode would apply to the live one too.
 */
export function linkerBack(
  backup: string,
  to: string,
): (path: string, details: EntryDetails, place: Buffer) => boolean {
  const [isClone, manifest] = [canClone(backup, to), manifestIn(backup)];
  return (path, { linked, uid, gid, mode }, place) => {
    if (linked === undefined || linked.isSuspect || !hasOwner(lstatSync(linked.file), { mode, uid, gid })) return false;
    if (!isClone && (linked.isCopy || !mayBeHardLink(manifest, path))) return false;
    return linked.check() !== 'damaged' && linkFile(linked.file, place, isClone);
  };
}

/** Returns warnings. It is safe to repeat. */
export async function placeLinked({ from, to, stateRoot, setAside }: PlaceOrders): Promise<readonly string[]> {
  const { data, directories } = readSource(from);
  const unchanged = new UnchangedFiles(stateRoot, 'root' in from ? from.root : snapshotIn(stateRoot));
  const meter = copyMeter('linking the files', () => directories.reduce((sum, one) => sum + bytesIn(one), 0));
  const [isClone, edited, firstNames] = [canClone(data, to), [] as string[], new Map<number, Buffer>()];
  const [toChange, formerOwners] = [[] as (readonly [path: RawPath, LinkedFile])[], new Map<number, OwnerAndMode>()];
  const damage = { repaired: [] as string[], damaged: [] as string[] };
  for (const { path, files, areCopies } of directories) {
    const directory = bytesOf(rawPath(to) + path);
    const status = lstatSync(directory);
    if (!status.isDirectory()) throw new Error(`${directory.toString()} is no directory`);
    // A clone takes no room either, and is quicker than a comparison.
    using live = areCopies && !isClone ? unchanged.in(path) : null;
    for (const [name, recorded] of files) {
      const [source, place] = [data, to].map((top) => bytesOf(`${rawPath(top)}${path}/${name}`)) as [Buffer, Buffer];
      const inArchive = encodePath(`${DATA}${path}/${name}`);
      const check = (): CopyState => checkCopy(source, recorded, stateRoot, `${path}/${name}`);
      // A restore has asked about a missing file, and an undo never asks.
      if (statusOf(source) === undefined && check() === 'damaged') {
        damage.damaged.push(inArchive);
        continue;
      }
      const present = lstatSync(source);
      if (isEdited(recorded, present)) edited.push(inArchive);
      const first = firstNames.get(recorded.inode);
      const equal = first ?? (hasOwner(present, recorded) ? live?.take(name, source) : undefined);
      // A copy may differ from the live file only because it is damaged.
      const found = equal === undefined && !isClone ? check() : 'intact';
      if (found !== 'intact') damage[found].push(inArchive);
      await placeFile({ source, place, equal }, present, isClone ? 'clone' : areCopies ? 'copy' : 'hard-link');
      if (!isSameFile(lstatSync(place), present))
        applyMetadata(place, { ...metadataOf(source, lstatSync(source)), ...ownerOf(recorded) });
      else if (!hasOwner(present, recorded)) {
        toChange.push([`${path}/${name}`, recorded]);
        formerOwners.set(present.ino, ownerOf(present));
      }
      if (recorded.inode !== 0) firstNames.set(recorded.inode, place);
      meter(recorded.size);
    }
    // A new entry has moved the directory's time.
    applyMetadata(directory, metadataOf(directory, status));
  }

  // These are files of the present data too. They change last, so that a failure above leaves that data as it was.
  if (setAside !== undefined && formerOwners.size > 0) await recordFormerOwners(setAside, formerOwners);
  for (const [path, recorded] of toChange) {
    const place = bytesOf(rawPath(to) + path);
    applyMetadata(place, { ...metadataOf(place, lstatSync(place)), ...ownerOf(recorded) });
  }
  if (directories.length > 0) syncCopy(to, null);
  return [...editedWarnings(edited), ...damageWarnings(damage)];
}

const bytesIn = ({ files }: LinkedDirectory): number => [...files.values()].reduce((sum, { size }) => sum + size, 0);

/** The linked files of a source, and the data directory in which they lie. */
export function readSource(from: LinkedSource): Readonly<{ data: string; directories: readonly LinkedDirectory[] }> {
  if ('root' in from) {
    const top = indexIn(from.root);
    return { data: join(from.root, DATA), directories: top === undefined ? [] : [...linkedIn(top)] };
  }
  const manifest = manifestIn(from.backup);
  const directories = linkedDirectoriesOf(from.backup).map((one) => ({
    ...one,
    areCopies: one.areCopies || !mayHaveHardLinks(manifest, one.path),
  }));
  return { data: join(from.backup, LINKED_TREE, DATA), directories };
}

/** `equal` is a file that the data may have in place of `source`: an earlier name of it, or the unchanged live file. */
async function placeFile(
  { source, place, equal }: Readonly<{ source: Buffer; place: Buffer; equal: Buffer | undefined }>,
  present: Stats,
  way: 'clone' | 'copy' | 'hard-link',
): Promise<void> {
  const there = statusOf(place);
  if (equal === undefined ? way === 'hard-link' && isSameFile(there, present) : isSameFile(there, lstatSync(equal)))
    return;
  await removeEntry(place);
  if (equal !== undefined) return linkSync(equal, place);
  if (way !== 'copy' && linkFile(source, place, way === 'clone')) return;
  if (!copyFile(source, place)) throw new Error(`${source.toString()} is missing`);
}
