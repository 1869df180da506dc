import {
  closeSync,
  ftruncateSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import type { StateContract } from '@idunn/config';
import { isErrno, messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { type ArchiveEntry, type BackupManifest, type EntryDetails, STATE, withWarnings } from '../backups/manifest.ts';
import { liveStatus } from '../backups/paths/live.ts';
import { readArchive } from '../backups/read-archive.ts';
import { schemaIn } from '../backups/schema-in.ts';
import { oddStore, whyNoRoom, whyUnfit } from '../backups/unpack.ts';
import { writeSparse } from '../copy/sparse.ts';
import { metadataIn } from './headers.ts';
import { damageWarnings, whyDamaged } from './links/damage.ts';
import { editedWarnings } from './links/edited.ts';
import { canClone } from './links/linked-file.ts';
import { copyFile } from './links/own-file.ts';
import { hasOwner } from './links/owners.ts';
import { mayBeHardLink, mayLinkBack } from './links/place.ts';
import { applyMetadata, type Metadata, makeFifo } from './metadata.ts';
import { bytesOf, decodeName, decodePath, rawPath } from './names.ts';

/**
 * What the caller does with a backup's linked files, which are copied otherwise. It may need none of them, use all of
 * them where they lie once they are checked, or link them into the live data if `mayLinkBack` allows that.
 */
export type LinkedUse = 'none' | 'check' | 'link-back';

export interface LinkedOptions {
  readonly linked?: LinkedUse | undefined;
  /** The consents of a restore. */
  readonly accept?: readonly string[] | undefined;
}

export const ATTRIBUTES_LOST = 'This disk does not take all extended attributes of the backup.';

/**
 * Like `unpack`, but every owner, mode, name and link comes back as it was. No file is judged as a database. The result
 * has `linked` only if the linked files were left out.
 */
export async function unpackExact(
  file: string,
  to: string,
  state: StateContract,
  fromService?: string,
  { linked, accept = [] }: LinkedOptions = {},
): Promise<Outcome<BackupManifest>> {
  const links = {
    areLeftOut: false,
    edited: [] as string[],
    copiedBytes: 0,
    mustCopy: (_path: string, _isCopy: boolean): boolean => false,
  };
  const damage = { repaired: [] as string[], damaged: [] as string[] };
  const directories = new Map<string, Metadata>();
  const found: { unfit: Refusal | null; warnings: string[] } = { unfit: null, warnings: [] };
  const placeOf = (path: string): Buffer => bytesOf(`${rawPath(to)}/${decodePath(path)}`);
  const finish = (path: string, metadata: Metadata): void => {
    if (!applyMetadata(placeOf(path), metadata)) found.warnings = [ATTRIBUTES_LOST];
  };
  /** The file that a hard link names. It must be one that this backup has made, reached through its own directories. */
  const firstNameOf = ({ path, linkname }: ArchiveEntry): Buffer => {
    const first = linkname?.startsWith(`${STATE}/`) === true ? linkname.slice(STATE.length + 1) : '';
    if (directories.has(dirname(first)) && lstatSync(placeOf(first)).isFile()) return placeOf(first);
    throw new Error(`${path} is a link to no file of the backup`);
  };
  mkdirSync(to, { mode: 0o700 });
  try {
    const manifest = await readArchive(file, {
      isExact: true,
      begin(read) {
        links.areLeftOut = linked === 'link-back' ? mayLinkBack(read, file, state) : linked !== undefined;
        if (links.areLeftOut && linked === 'link-back' && !canClone(file, state.root))
          links.mustCopy = (path, isCopy) => isCopy || !mayBeHardLink(read, path);
        const contentBytes = read.contentBytes - (links.areLeftOut ? (read.linked?.bytes ?? 0) : 0);
        found.unfit = whyUnfit(read, state, fromService) ?? whyNoRoom({ ...read, contentBytes }, to);
        return found.unfit === null;
      },
      async entry(entry, details, chunks) {
        if (details.linked?.isEdited === true) links.edited.push(entry.path);
        if (details.linked !== undefined && links.areLeftOut) {
          const isMissed = linked === 'link-back' && !isStillLive(state, entry, details);
          if (isMissed && links.mustCopy(entry.path, details.linked.isCopy)) links.copiedBytes += entry.size;
          const copy = isMissed || linked === 'check' || details.linked.isSuspect ? details.linked.check() : 'intact';
          if (copy !== 'intact') damage[copy].push(entry.path);
          return;
        }
        const place = placeOf(entry.path);
        if (linked === 'link-back' && details.linked?.check() === 'damaged') {
          damage.damaged.push(entry.path);
          return copyFile(details.linked.file, place) ? finish(entry.path, metadataIn(details)) : undefined;
        }
        if (entry.type === 'file') await writeContent(place, details.isSparse, chunks);
        else for await (const chunk of chunks) void chunk;
        if (entry.type === 'link') return linkSync(firstNameOf(entry), place);
        if (entry.type === 'symlink') symlinkSync(bytesOf(decodeName(entry.linkname ?? '')), place);
        if (entry.type === 'fifo' && !makeFifo(place)) throw new Error(`the named pipe ${entry.path} cannot be made`);
        if (entry.type !== 'directory') return finish(entry.path, metadataIn(details));
        mkdirSync(place, { mode: 0o700 });
        directories.set(entry.path, metadataIn(details));
      },
    });
    const unusable = found.unfit ?? whyDamaged(file, damage.damaged, linked === 'link-back' ? accept : null);
    if (unusable !== null) return refused(unusable);
    // The linked files come back only once the service has stopped, so a lack of room for them must show now.
    const rest = { ...manifest, contentBytes: links.copiedBytes, holeBytes: 0 };
    const noRoom = links.copiedBytes === 0 ? null : whyNoRoom(rest, `${state.root}/.`);
    if (noRoom !== null) return refused(noRoom);
    const odd = oddStore(to, state);
    if (odd !== null) throw new Error(odd);
    for (const [path, metadata] of [...directories].toReversed()) finish(path, metadata);
    if (!links.areLeftOut) delete manifest.linked;
    const warnings = [...found.warnings, ...editedWarnings(links.edited), ...damageWarnings(damage)];
    return ok(withWarnings({ ...manifest, stateSchema: schemaIn(state, manifest) }, warnings));
  } catch (error) {
    if (isErrno(error, 'ENOSPC', 'EDQUOT')) return refused(refusal('backup-no-space', `${dirname(to)} is full.`));
    if (isErrno(error, 'EPERM')) {
      const remedy = 'Run the daemon as root, and keep its directories on a disk that has owners and links.';
      const reason = `The files of ${file} cannot get their owners and links in ${dirname(to)}.`;
      return refused(refusal('backup-unreadable', reason, { remedy }));
    }
    return refused(refusal('backup-damaged', `${file} is not an intact backup: ${messageOf(error)}.`));
  }
}

/** Whether the live data seems to have a file as the backup has it. A restore then keeps that file. */
function isStillLive(
  state: StateContract,
  { path, size }: ArchiveEntry,
  { mtime, mode, uid, gid }: EntryDetails,
): boolean {
  const live = liveStatus(state, path);
  return live?.size === size && Math.floor(live.mtimeMs) === mtime.getTime() && hasOwner(live, { mode, uid, gid });
}

export async function writeContent(place: Buffer, isSparse: boolean, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  using files = new DisposableStack();
  const file = files.adopt(openSync(place, 'wx', 0o600), closeSync);
  let position = 0;
  for await (const chunk of chunks) {
    if (isSparse) writeSparse(file, chunk, position);
    else writeFileSync(file, chunk);
    position += chunk.length;
  }
  if (isSparse) ftruncateSync(file, position);
}
