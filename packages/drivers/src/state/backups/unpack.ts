import {
  chmodSync,
  closeSync,
  fchmodSync,
  ftruncateSync,
  futimesSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  statfsSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { StateContract } from '@idunn/release';
import { isErrno, messageOf } from '../../system/errors.ts';
import { damageIn, RESERVE_BYTES } from '../copy/copy-state.ts';
import { CopyFindings } from '../copy/findings.ts';
import { writeSparse } from '../copy/sparse.ts';
import { whyUnfit } from './fit.ts';
import { type ArchiveEntry, type BackupManifest, type EntryDetails, withWarnings } from './manifest.ts';
import { readArchive } from './read-archive.ts';

/** Unpacks a backup into a new private directory, and checks its digest, its databases and that it fits the state. */
export async function unpack(file: string, to: string, state: StateContract): Promise<Outcome<BackupManifest>> {
  const directories: (readonly [path: string, details: EntryDetails])[] = [];
  const found: { unfit: Refusal | null } = { unfit: null };
  mkdirSync(to, { mode: 0o700 });
  try {
    const manifest = await readArchive(file, {
      begin(read) {
        found.unfit = whyUnfit(read, state) ?? whyNoRoom(read, to);
        return found.unfit === null;
      },
      async entry(entry, details, chunks) {
        if (entry.type === 'directory') directories.push([entry.path, details]);
        await write(join(to, entry.path), entry, details, chunks);
      },
    });
    if (found.unfit !== null) return refused(found.unfit);
    const warnings = new CopyFindings();
    const known = { stores: state.stores, carriesLease: state.lease !== 'file' };
    const damage = oddStore(to, state) ?? damageIn(to, known, warnings);
    if (damage !== null) throw new Error(damage);
    for (const [path, { mode, mtime }] of directories.toReversed()) {
      // The owner of a store, or of a directory above one, must be able to change it, or it could not be moved.
      const isOnTheWay = state.stores.some((store) => `${store.path}/`.startsWith(`${path}/`));
      chmodSync(join(to, path), isOnTheWay ? mode | 0o700 : mode);
      lutimesSync(join(to, path), mtime, mtime);
    }
    return ok(withWarnings(manifest, warnings.texts));
  } catch (error) {
    if (isErrno(error, 'ENOSPC', 'EDQUOT')) return refused(refusal('backup-no-space', `${dirname(to)} is full.`));
    return refused(refusal('backup-damaged', `${file} is not an intact backup: ${messageOf(error)}.`));
  }
}

async function write(
  path: string,
  entry: ArchiveEntry,
  { mtime, mode, isSparse }: EntryDetails,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  if (entry.type !== 'file') {
    if (entry.linkname === null) mkdirSync(path, { mode: 0o700 });
    else symlinkSync(entry.linkname, path);
    lutimesSync(path, mtime, mtime);
    for await (const chunk of chunks) void chunk;
    return;
  }
  const file = openSync(path, 'wx', 0o600);
  try {
    let position = 0;
    for await (const chunk of chunks) {
      if (isSparse) writeSparse(file, chunk, position);
      else writeFileSync(file, chunk);
      position += chunk.length;
    }
    if (isSparse) ftruncateSync(file, position);
    fchmodSync(file, mode);
    futimesSync(file, mtime, mtime);
  } finally {
    closeSync(file);
  }
}

function whyNoRoom({ contentBytes, holeBytes = 0 }: BackupManifest, to: string): Refusal | null {
  const { bavail, bsize } = statfsSync(to);
  const bytes = contentBytes - holeBytes;
  if (bytes + RESERVE_BYTES <= bavail * bsize) return null;
  const reason = `The backup holds ${bytes} bytes; ${bavail * bsize} are free in ${dirname(to)}.`;
  return refusal('backup-no-space', reason);
}

/** A store that is not of its declared kind, or that is reached through a link. */
function oddStore(to: string, { stores }: StateContract): string | null {
  for (const { kind, path } of stores) {
    for (let at = path; at !== '.'; at = dirname(at)) {
      const status = lstatSync(join(to, at), { throwIfNoEntry: false });
      const isRight = kind === 'sqlite' && at === path ? status?.isFile() : status?.isDirectory();
      if (isRight === false) return `${at} is not what the store ${path} needs`;
    }
  }
  return null;
}
