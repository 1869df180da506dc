// What a mirror knows of its entries, so that the next pass reads only what has changed.
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  fsyncSync,
  lstatSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { pinSync, syncToDisk } from '@idunn/kernel/trees';
import { bytesOf, type RawPath } from './names.ts';

const SCHEMA = 'idunn.mirror-index/v1';
/** For more entries than this, one call for the whole file system is quicker, although it waits for others' writes. */
export const SYNCED_SINGLY = 200;

export interface MirrorEntry {
  /** The stamp of the original when it was copied. */
  original: string;
  /** Whether any later write gives the original another stamp. If not, only its bytes tell whether it has changed. */
  isSettled: boolean;
  /** The stamp of the copy, which tells whether a program has run on it since. */
  copy: string;
  /** The entries of a directory. */
  children?: Map<RawPath, MirrorEntry>;
}

export interface MirrorIndex {
  readonly top: MirrorEntry;
  /**
   * Whether the copy was synced. If not, a power cut may lose some of it, so the index counts only until the next boot.
   */
  readonly isDurable: boolean;
}

/**
 * A text that shows whether an entry has changed. No program can set a ctime, and every change of content or metadata
 * moves it.
 */
export const stampOf = ({ ino, ctimeMs, size }: Stats): string => `${ino} ${ctimeMs} ${size}`;

function scopeOf(copy: string, isDurable: boolean): string {
  const { ino, birthtimeMs } = lstatSync(copy);
  const boot = isDurable ? '' : readFileSync('/proc/sys/kernel/random/boot_id', 'latin1');
  return `${SCHEMA} ${ino} ${birthtimeMs} ${boot}`;
}

/**
 * Reads a mirror's index. Returns `undefined` if the index is missing, unreadable, or of another directory than `copy`.
 */
export function readIndex(file: string, copy: string): MirrorIndex | undefined {
  try {
    const index = deserialize(readFileSync(file)) as MirrorIndex & { readonly scope: string };
    return index.scope === scopeOf(copy, index.isDurable) ? index : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Deletes the index. Call it before the copy changes. After a crash there is then no index, and every file is compared.
 */
export async function dropIndex(file: string): Promise<void> {
  rmSync(file, { force: true });
  await syncToDisk(dirname(file));
}

/** Makes the next pass compare every file below `path`, a directory whose copy something else is about to write. */
export function distrust(top: MirrorEntry, path: RawPath): void {
  const entry = path.split('/').reduce<MirrorEntry | undefined>((above, name) => above?.children?.get(name), top);
  if (entry === undefined) return;
  delete entry.children;
  entry.isSettled = false;
}

/** Writes the index without a sync. One that a power cut has truncated cannot be read, and so does no harm. */
export function writeIndex(file: string, copy: string, { top, isDurable }: MirrorIndex): void {
  writeFileSync(`${file}.draft`, serialize({ scope: scopeOf(copy, isDurable), top, isDurable }), { mode: 0o600 });
  renameSync(`${file}.draft`, file);
}

/** Makes a copy durable. `written` are the files and directories that are not so yet; `null` if any may be. */
export function syncCopy(copy: string, written: ReadonlySet<RawPath> | null): void {
  if (written === null || written.size > SYNCED_SINGLY) {
    execFileSync('sync', ['-f', copy], { env: { PATH: '/usr/bin:/bin' } });
    return;
  }
  for (const path of written) {
    using pins = new DisposableStack();
    // A later pass may have put a link or a file in the place of a directory on the way.
    let entry = pins.use(pinSync(copy));
    for (const name of path.split('/').slice(1))
      entry = entry?.status.isDirectory() === true ? pins.use(pinSync(bytesOf(`${entry.path}/${name}`))) : null;
    // Any other entry is durable with its directory.
    if (entry?.status.isFile() === true || entry?.status.isDirectory() === true)
      fsyncSync(pins.adopt(openSync(entry.path, 'r'), closeSync));
  }
}
