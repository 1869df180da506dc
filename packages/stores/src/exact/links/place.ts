// Puts linked files back into a project's data, for a restore or an undo. No program may run on that data meanwhile.
import {
  closeSync,
  constants,
  linkSync,
  lstatSync,
  openSync,
  readFileSync,
  type Stats,
  statSync,
  unlinkSync,
} from 'node:fs';
import { join } from 'node:path';
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { copyMeter, removeTree } from '@idunn/kernel/trees';
import type { BackupManifest, EntryDetails } from '../../backups/manifest.ts';
import { LINKED_LIST, LINKED_TREE, PART_LIST, partListSchema } from '../../backups/parts/layout.ts';
import { copyBlocks } from '../blocks.ts';
import { applyMetadata, metadataOf } from '../metadata.ts';
import { indexIn, syncCopy } from '../mirror-index.ts';
import { bytesOf, encodePath, type RawPath, rawPath } from '../names.ts';
import { editedWarnings } from './edited.ts';
import { linkedInBackup } from './in-backup.ts';
import { canClone, hasOtherContent, type LinkedDirectory, type LinkedFile, linkedIn, linkFile } from './linked-file.ts';
import { hasOwner, type OwnerAndMode, ownerOf, recordFormerOwners } from './owners.ts';

export interface PlaceOrders {
  /** A backup in parts, or a copy that has the layout of a state root and its index. */
  readonly from: { readonly backup: string } | { readonly root: string };
  /** The data directory, which has every directory already. */
  readonly to: string;
  /** Where the present data will lie, if it is kept. */
  readonly setAside?: string | undefined;
}

/**
 * Whether a backup's linked files may become the live ones again. Only the data that they were linked from may get
 * them, because two services must never share a file.
 */
export function mayLinkBack({ linked, stateId }: BackupManifest, backup: string, state: StateContract): boolean {
  if (linked?.root !== state.root || stateId !== state.stateId || state.folderLinks?.large === false) return false;
  return statSync(backup).dev === statSync(state.root, { throwIfNoEntry: false })?.dev;
}

/**
 * Returns a function that links one file of a backup into `to` while the service may run. That returns false for a file
 * that must be copied, as one whose owner or mode has changed: the old ones would apply to the live file too.
 */
export function linkerBack(backup: string, to: string): (details: EntryDetails, place: Buffer) => boolean {
  const isClone = canClone(backup, to);
  return ({ linked, uid, gid, mode }, place) => {
    if (linked === undefined || !hasOwner(lstatSync(linked.file), { mode, uid, gid })) return false;
    return linkFile(linked.file, place, isClone);
  };
}

/** Returns warnings. It is safe to repeat. */
export async function placeLinked({ from, to, setAside }: PlaceOrders): Promise<readonly string[]> {
  const data = join('root' in from ? from.root : join(from.backup, LINKED_TREE), PROJECT_STORE.path);
  const directories = [...linkedOf(from)];
  const meter = copyMeter('linking the files', () => directories.reduce((sum, one) => sum + bytesIn(one), 0));
  const [isClone, edited, firstNames] = [canClone(data, to), [] as string[], new Map<number, Buffer>()];
  const [toChange, formerOwners] = [[] as (readonly [path: RawPath, LinkedFile])[], new Map<number, OwnerAndMode>()];
  for (const { path, files } of directories) {
    const directory = bytesOf(rawPath(to) + path);
    const status = lstatSync(directory);
    if (!status.isDirectory()) throw new Error(`${directory.toString()} is no directory`);
    for (const [name, recorded] of files) {
      const [source, place] = [data, to].map((top) => bytesOf(`${rawPath(top)}${path}/${name}`)) as [Buffer, Buffer];
      const present = lstatSync(source);
      if (hasOtherContent(recorded, present)) edited.push(encodePath(`${PROJECT_STORE.path}${path}/${name}`));
      await placeFile({ source, place, first: firstNames.get(recorded.inode) }, present, isClone);
      if (!isSameFile(lstatSync(place), present))
        applyMetadata(place, { ...metadataOf(source, present), ...ownerOf(recorded) });
      else if (!hasOwner(present, recorded)) {
        toChange.push([`${path}/${name}`, recorded]);
        formerOwners.set(present.ino, ownerOf(present));
      }
      // Only a backup's list tells which inodes have several names. Hard links keep them together anyway.
      if ('backup' in from && recorded.inode !== 0) firstNames.set(recorded.inode, place);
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
  return editedWarnings(edited);
}

const bytesIn = ({ files }: LinkedDirectory): number => [...files.values()].reduce((sum, { size }) => sum + size, 0);

function linkedOf(from: PlaceOrders['from']): Iterable<LinkedDirectory> {
  if ('root' in from) {
    const top = indexIn(from.root);
    return top === undefined ? [] : linkedIn(top);
  }
  const parts = partListSchema.parse(JSON.parse(readFileSync(join(from.backup, PART_LIST), 'utf8')));
  const list = parts.find(({ name }) => name === LINKED_LIST);
  return list === undefined ? [] : linkedInBackup(from.backup, list.digest);
}

async function placeFile(
  { source, place, first }: Readonly<{ source: Buffer; place: Buffer; first: Buffer | undefined }>,
  present: Stats,
  isClone: boolean,
): Promise<void> {
  const there = lstatSync(place, { throwIfNoEntry: false });
  if (isSameFile(there, present)) return;
  if (there?.isDirectory() === true) await removeTree(place);
  else if (there !== undefined) unlinkSync(place);
  if (first !== undefined) linkSync(first, place);
  else if (!linkFile(source, place, isClone)) copyFile(source, place);
}

const isSameFile = (one: Stats | undefined, other: Stats): boolean => one?.ino === other.ino && one.dev === other.dev;

function copyFile(source: Buffer, place: Buffer): void {
  using files = new DisposableStack();
  const from = files.adopt(openSync(source, constants.O_RDONLY | constants.O_NOFOLLOW), closeSync);
  copyBlocks(from, files.adopt(openSync(place, 'wx+', 0o600), closeSync), { onChunk: () => {} });
}
