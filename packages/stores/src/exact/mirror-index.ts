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
import { dirname, join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { pinSync, syncToDisk } from '@idunn/kernel/trees';
import { bytesOf, type RawPath } from './names.ts';

const SCHEMA = 'idunn.mirror-index/v1';
/** For more entries than this, one call for the whole file system is quicker, although it waits for others' writes. */
export const SYNCED_SINGLY = 200;

/**
 * A file that changed less than this before a pass may change again without a new ctime: times move in steps of up to
 * a second, and a write sets them before it stores its bytes.
 */
export const SETTLED_AFTER_MS = 1_050;

export interface MirrorEntry {
  /** The fingerprint of the original when it was copied. */
  original: string;
  /**
   * Whether any later write gives the original another fingerprint. If not, only its bytes tell whether it has changed.
   */
  isSettled: boolean;
  /** The fingerprint of the copy, which tells whether a program has run on it since. */
  copy: string;
  /** The entries of a directory, without its linked files. */
  children?: Map<RawPath, MirrorEntry>;
  /** Set for a directory whose files are linked. Unless `isSettled`, the next pass must look at each of them. */
  linked?: Readonly<{ list: string; files: number; bytes: number; isSettled: boolean }> | undefined;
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

/** The file beside a snapshot's data that has its index. */
export const INDEX_FILE = 'index';

/**
 * Reads the index beside the data in `root`, which may be the snapshot or hard links to it. A failed read throws: the
 * steps of an undo must agree on which files are linked, or none of them would bring those back.
 */
export function indexIn(root: string): MirrorEntry | undefined {
  const file = join(root, INDEX_FILE);
  if (lstatSync(file, { throwIfNoEntry: false }) === undefined) return undefined;
  const bytes = readFileSync(file);
  try {
    return (deserialize(bytes) as MirrorIndex).top;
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

/**
 * Writes the index. One that a power cut has truncated cannot be read, and so does no harm. `isNeeded` syncs it: only
 * the index knows the owners and times that linked files had.
 */
export async function writeIndex(file: string, copy: string, index: MirrorIndex, isNeeded = false): Promise<void> {
  const bytes = serialize({ scope: scopeOf(copy, index.isDurable), top: index.top, isDurable: index.isDurable });
  writeFileSync(`${file}.draft`, bytes, { mode: 0o600, flush: isNeeded });
  renameSync(`${file}.draft`, file);
  if (isNeeded) await syncToDisk(dirname(file));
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
