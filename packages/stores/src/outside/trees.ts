// Compares and writes an outside place for a restore. Runs in the archiver.
import { closeSync, linkSync, mkdirSync, openSync, readlinkSync, type Stats, unlinkSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { freeBytesAtSync, isErrno, pinSync } from '@idunn/kernel/trees';
import { RESERVE_BYTES } from '../copy/stores.ts';
import { hasSameBytes } from '../exact/blocks.ts';
import { statusOf } from '../exact/entries.ts';
import { mirror, type PassOrders } from '../exact/mirror.ts';
import { syncCopy } from '../exact/mirror-index.ts';
import { bytesOf, decodeName, type RawPath, rawPath, readable } from '../exact/names.ts';
import { nameIn, pinDirectoryBelow, sortedNames, walkTree } from '../exact/walk.ts';

/** How many entries a question names. */
const NAMED = 3;
/** After this many entries or chunks, a copy checks that its disk has room. */
const CHECK_EVERY = 64;

export interface OutsideOrders {
  /** The place's real path. */
  readonly live: string;
  /** Its entry in a private copy. */
  readonly copy: string;
  /** The paths below the place that are restored, as a backup spells them. `''` stands for all of it. */
  readonly parts: readonly string[];
}

const isNoData = (status: Stats): boolean => status.isSocket() || status.isBlockDevice() || status.isCharacterDevice();

/** Returns a test of whether a path below the place is restored, or lies above a path that is. */
export function concerns({ parts }: OutsideOrders): (path: RawPath) => boolean {
  const raw = parts.map((part) => `${part.split('/').map(decodeName).join('/')}/`);
  return (path) => raw.some((part) => `${path}/`.startsWith(part) || part.startsWith(`${path}/`));
}

/** Whether a restore would leave an entry as it is, apart from its time and from what a directory holds. */
function isSame(file: Buffer, saved: Buffer): boolean {
  using live = pinSync(file);
  const wanted = statusOf(saved);
  if (live === null) return true;
  const { status } = live;
  if (wanted === undefined) return false;
  // Docker creates a missing directory as root, so the owner of an empty one is nobody's choice.
  if (status.isDirectory() && wanted.isDirectory() && sortedNames(live.path).length === 0) return true;
  if (status.mode !== wanted.mode || status.uid !== wanted.uid || status.gid !== wanted.gid) return false;
  if (status.isSymbolicLink()) return readlinkSync(file, 'latin1') === readlinkSync(saved, 'latin1');
  if (!status.isFile()) return true;
  using files = new DisposableStack();
  const open = (path: string | Buffer): number => files.adopt(openSync(path, 'r'), closeSync);
  return status.size === wanted.size && hasSameBytes(open(live.path), open(saved));
}

/** The first few entries that a restore would overwrite or delete, relative to the place's parent. */
export function changedIn(orders: OutsideOrders): readonly string[] {
  const [top, isConcerned] = [basename(orders.live), concerns(orders)];
  const below = (path: RawPath): RawPath => path.slice(rawPath(top).length);
  const saved = (path: RawPath): Buffer => bytesOf(rawPath(orders.copy) + below(path));
  const namesIn = (directory: RawPath, names: readonly RawPath[]): readonly RawPath[] =>
    statusOf(saved(directory))?.isDirectory() === true
      ? names.filter((name) => isConcerned(below(`${directory}/${name}`)))
      : [];
  const changed: string[] = [];
  for (const { path, file, status } of walkTree(dirname(orders.live), top, namesIn)) {
    if (!isNoData(status) && !isSame(file, saved(path))) changed.push(readable(path).slice(0, 200));
    if (changed.length === NAMED) break;
  }
  return changed;
}

/** Makes `to` equal to `from`, durably. It neither copies nor deletes what `stays`. */
async function copyPlace(
  paths: Pick<PassOrders, 'from' | 'to' | 'onChunk'>,
  stays: (path: RawPath) => boolean,
): Promise<void> {
  const leftOut = { get: (directory: RawPath) => ({ has: (name: RawPath) => stays(`${directory}/${name}`) }) };
  await mirror({ ...paths, leftOut, beganMs: 0, mapped: new Set(), checksCopy: true }, undefined);
  syncCopy(paths.to, null);
}

/** Copies what a restore is about to replace. Throws `ENOSPC` before the disk is full. */
export async function keepPlace(orders: OutsideOrders): Promise<'written' | 'none'> {
  const [{ live, copy }, isConcerned] = [orders, concerns(orders)];
  if (statusOf(Buffer.from(live)) === undefined) return 'none';
  mkdirSync(dirname(copy), { recursive: true, mode: 0o700 });
  let calls = 0;
  const onChunk = (): void => {
    if (++calls % CHECK_EVERY === 0 && freeBytesAtSync(dirname(copy)) < RESERVE_BYTES)
      throw Object.assign(new Error('the disk is nearly full'), { code: 'ENOSPC' });
  };
  await copyPlace({ from: live, to: copy, onChunk }, (path) => !isConcerned(path));
  return 'written';
}

/** Writes the backup's content into the place. The project must be stopped. It is safe to repeat. */
export async function writePlace(orders: OutsideOrders & { readonly mayDelete: boolean }): Promise<void> {
  const [{ live, copy, mayDelete }, isConcerned] = [orders, concerns(orders)];
  function stays(path: RawPath): boolean {
    if (!isConcerned(path)) return true;
    const [file, saved] = [bytesOf(rawPath(live) + path), bytesOf(rawPath(copy) + path)];
    const status = statusOf(file);
    if (status === undefined) return false;
    if (statusOf(saved) === undefined) return !mayDelete || isNoData(status);
    // The mirror would replace a file with several names, and so part it from those outside the place.
    return status.isFile() && status.nlink > 1 && isSame(file, saved);
  }
  // Docker creates missing parents with this mode too.
  process.umask(0o022);
  mkdirSync(dirname(live), { recursive: true });
  const write = (): Promise<void> => copyPlace({ from: copy, to: live, onChunk: () => {} }, stays);
  await write().catch((error: unknown) => {
    if (!isErrno(error, 'ENOSPC', 'EDQUOT')) throw error;
    linkFiles(orders);
    return write();
  });
}

/**
 * Gives the place the copy's own files, which takes no room. Another writer may fill the disk after the check, and the
 * site is down until the place is written. The copy is deleted afterwards, so the place then has those files alone.
 */
function linkFiles(orders: OutsideOrders): void {
  const [top, isConcerned] = [basename(orders.copy), concerns(orders)];
  const below = (path: RawPath): RawPath => path.slice(rawPath(top).length);
  const namesIn = (directory: RawPath, names: readonly RawPath[]): readonly RawPath[] =>
    names.filter((name) => isConcerned(below(`${directory}/${name}`)));
  for (const { path, file, status } of walkTree(dirname(orders.copy), top, namesIn)) {
    const inPlace = `/${rawPath(basename(orders.live))}${below(path)}`;
    using directory = pinDirectoryBelow(dirname(orders.live), dirname(inPlace));
    if (directory?.status.dev !== status.dev) continue;
    const place = nameIn(directory, basename(inPlace));
    const present = statusOf(place);
    if (status.isDirectory() && present === undefined) mkdirSync(place, { mode: 0o700 });
    // A place that is one file is always written in place, so it must not become the copy itself.
    if (!status.isFile() || below(path) === '') continue;
    if (present !== undefined && (!present.isFile() || isSame(place, file))) continue;
    if (present !== undefined) unlinkSync(place);
    linkSync(file, place);
  }
}
