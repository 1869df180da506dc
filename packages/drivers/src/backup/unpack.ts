import {
  chmodSync,
  closeSync,
  fchmodSync,
  futimesSync,
  lstatSync,
  mkdirSync,
  openSync,
  statfsSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { StateContract } from '@idunn/release';
import { damageIn, RESERVE_BYTES } from '../copy/copy-state.ts';
import { isErrno, messageOf } from '../errors.ts';
import { whyUnfit } from './fit.ts';
import type { ArchiveEntry, BackupManifest } from './manifest.ts';
import { readArchive } from './read-archive.ts';

/** Unpacks a backup into a new private directory, and checks its digest, its databases and that it fits the state. */
export async function unpack(file: string, to: string, state: StateContract): Promise<Outcome<BackupManifest>> {
  const modes: (readonly [path: string, mode: number])[] = [];
  const found: { unfit: Refusal | null } = { unfit: null };
  mkdirSync(to, { mode: 0o700 });
  try {
    const manifest = await readArchive(file, {
      begin(read) {
        found.unfit = whyUnfit(read, state) ?? whyNoRoom(read, to);
        return found.unfit === null;
      },
      async entry(entry, mtime, chunks) {
        if (entry.type === 'directory') modes.push([join(to, entry.path), entry.mode]);
        await write(join(to, entry.path), entry, mtime, chunks);
      },
    });
    if (found.unfit !== null) return refused(found.unfit);
    const damage = oddStore(to, state) ?? damageIn(to, state.stores);
    if (damage !== null) throw new Error(damage);
    // Its owner can always enter and change a directory, or it could not be moved into place.
    for (const [path, mode] of modes) chmodSync(path, mode | 0o700);
    return ok(manifest);
  } catch (error) {
    if (isErrno(error, 'ENOSPC', 'EDQUOT')) return refused(refusal('backup-no-space', `${dirname(to)} is full.`));
    return refused(refusal('backup-damaged', `${file} is not an intact backup: ${messageOf(error)}.`));
  }
}

async function write(path: string, entry: ArchiveEntry, mtime: Date, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  if (entry.type !== 'file') {
    if (entry.linkname === null) mkdirSync(path, { mode: 0o700 });
    else symlinkSync(entry.linkname, path);
    for await (const chunk of chunks) void chunk;
    return;
  }
  const file = openSync(path, 'wx', 0o600);
  try {
    for await (const chunk of chunks) writeFileSync(file, chunk);
    fchmodSync(file, entry.mode);
    futimesSync(file, mtime, mtime);
  } finally {
    closeSync(file);
  }
}

function whyNoRoom({ contentBytes }: BackupManifest, to: string): Refusal | null {
  const { bavail, bsize } = statfsSync(to);
  if (contentBytes + RESERVE_BYTES <= bavail * bsize) return null;
  const reason = `The backup holds ${contentBytes} bytes; ${bavail * bsize} are free in ${dirname(to)}.`;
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
