import { isUtf8 } from 'node:buffer';
import {
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  rmSync,
  type Stats,
  statSync,
  symlinkSync,
} from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { isErrno, messageOf, resultCodeOf } from '@idunn/kernel';
import type { SyncPinned } from '@idunn/kernel/ownership';
import {
  beside,
  bytesAt,
  type CopyReport,
  hasSideFile,
  isEncrypted,
  isZeros,
  judgeDatabase,
  LOGS,
  OMISSIONS,
  SIDE_FILES,
  type SourceFile,
  serverOf,
  WARNINGS,
} from '@idunn/kernel/state-files';
import { PASSING_DIRECTORY } from '@idunn/kernel/writes';
import { copyDatabase } from './copy-database.ts';
import { copyBytes, copySettled, keptMode, makeLike } from './copy-file.ts';
import { type CopyOrders, sourceAt } from './copy-orders.ts';
import { about, onlyIn, type WalkedEntry, walk } from './walk.ts';

/** What to do with an entry. `stop` also leaves out all that follow. */
export type EntryChoice = 'copy' | 'skip' | 'stop';

/** The context for copying one file store. */
interface TreeCopy {
  readonly orders: CopyOrders;
  readonly report: CopyReport;
  /** The logs, indexes and journals of the databases that are copied already. */
  readonly sideFiles: Set<string>;
}

/**
 * Copies a directory while its program may write. Files that disappear are skipped, and each SQLite database is copied
 * as a snapshot. Links that lead outside are skipped unless the copy is kept. Everything not copied exactly goes into
 * the report.
 */
export async function copyFileStore(
  top: SyncPinned,
  store: string,
  orders: CopyOrders,
  report: CopyReport,
  select?: (path: string, status: Stats) => EntryChoice,
): Promise<void> {
  const tree: TreeCopy = { orders, report, sideFiles: new Set() };
  const directories: (readonly [status: Stats, target: string])[] = [];
  const only = onlyIn(store, orders.only);
  let remainingBytes = orders.limitBytes;
  for (const entry of walk(top, (oddName) => report.losses.add(join(store, oddName), 'odd-name'), only)) {
    const { status } = entry;
    const path = join(store, entry.path);
    const selection = select?.(path, status) ?? 'copy';
    if (selection === 'stop') break;
    if (selection === 'skip') continue;
    const target = join(orders.to, path);
    remainingBytes -= status.isFile() ? status.size : 0;
    if (remainingBytes < 0) throw new Error(`${readlinkSync(top.path)} grew over the limit while it was copied`);
    try {
      if (status.isDirectory()) {
        mkdirSync(target, { recursive: true, mode: 0o700 });
        directories.push([status, target]);
      } else if (status.isSymbolicLink()) copyLink(tree, entry, path);
      else if (status.isFile()) await copyFile(tree, entry, path);
      else report.omissions.add(path, OMISSIONS.special);
    } catch (error) {
      if (!isErrno(error, 'ENOENT')) throw about(join(readlinkSync(top.path), entry.path), error);
    }
  }

  // Directories get their metadata last, children first, because creating an entry changes its directory's time.
  for (const [status, target] of directories.toReversed()) makeLike(status, target);
}

function copyLink({ orders, report }: TreeCopy, entry: WalkedEntry, path: string): void {
  const bytes = readlinkSync(entry.name, 'buffer');
  const linkTarget = bytes.toString();
  if (orders.isKept !== true && orders.trial?.keepsLinks !== true && !staysInside(linkTarget, entry.path)) return;
  if (!isUtf8(bytes)) return report.losses.add(path, 'odd-name', `a link to ${linkTarget}`);
  symlinkSync(linkTarget, join(orders.to, path));
  makeLike(entry.status, join(orders.to, path));

  const destinations = [orders.from, realpathSync(orders.from)].map((root) =>
    relative(root, resolve(root, path, '..', linkTarget)),
  );
  const pointsIntoStore = orders.stores.some((store) =>
    destinations.some((place) => `${place}/`.startsWith(`${store.path}/`)),
  );
  if (pointsIntoStore) return;
  const omission = leadsToData(join(orders.from, path), orders.from) ? OMISSIONS.linkToData : OMISSIONS.linkOut;
  report.omissions.add(path, omission, `to ${linkTarget}`);
}

/** Whether a link leads to a folder with files that the state's owner may write. A release is read-only. */
function leadsToData(link: string, root: string): boolean {
  try {
    const { uid, mode } = statSync(link);
    const isWritable = uid === statSync(root).uid && (mode & constants.S_IWUSR) !== 0;
    return isWritable && !PASSING_DIRECTORY.test(basename(link)) && readdirSync(link).length > 0;
  } catch {
    // It leads to a single file, or to nothing on this machine, as a link into a container's image does.
    return false;
  }
}

function staysInside(linkTarget: string, path: string): boolean {
  const destination = join(dirname(path), linkTarget);
  return !isAbsolute(linkTarget) && destination !== '..' && !destination.startsWith('../');
}

async function copyFile(tree: TreeCopy, { name, status }: WalkedEntry, path: string): Promise<void> {
  const { orders, report } = tree;
  const file = sourceAt(name, orders);
  const target = join(orders.to, path);
  // The snapshot of a database already covers its real side files, so they are not copied again.
  const isSideFile = tree.sideFiles.delete(path);
  if (isSideFile && (existsSync(target) || isSqliteSideFile(file))) return;

  const server = serverOf(name, status.size);
  if (server !== null) report.servers.add(dirname(path), server);
  if (status.nlink > 1) report.omissions.add(path, OMISSIONS.hardLink);
  if (keptMode(status.mode, false) !== (status.mode & 0o7777)) report.omissions.add(path, OMISSIONS.setId);

  const isDeclared = orders.stores.some((store) => store.kind === 'sqlite' && store.path === path);
  const copied = isDeclared ? 'database' : copySettled(file, target);
  if (copied === 'database') {
    await copyInnerDatabase(tree, file, path, isDeclared);
    for (const side of SIDE_FILES) tree.sideFiles.add(`${path}${side}`);
    return makeLike(status, target);
  }

  const copy = { name: target, isForeign: false };
  // SQLite may have started using this side file meanwhile. A journal starts with zeros until it is valid.
  if (isSideFile && (isSqliteSideFile(copy) || (copied === 'changing' && isZeros(bytesAt(copy, 8)))))
    return rmSync(target);
  if (copied === 'changing') report.losses.add(path, 'changing');
  // A log that the program starts later would not match this copy.
  if (isEncrypted(copy)) for (const side of LOGS) tree.sideFiles.add(`${path}${side}`);
}

/** Whether a file named like a SQLite side file really is one. Any other file is copied normally. */
function isSqliteSideFile(file: SourceFile): boolean {
  const side = SIDE_FILES.find((ending) => file.name.endsWith(ending)) ?? '-wal';
  return hasSideFile({ ...file, name: file.name.slice(0, -side.length) }, side);
}

/**
 * Copies a database that lies in a file store. Declared databases are checked with the whole state. Any other database
 * may be a user's upload, so it never fails the copy.
 */
async function copyInnerDatabase(tree: TreeCopy, file: SourceFile, path: string, isDeclared: boolean): Promise<void> {
  const { orders, report } = tree;
  const target = join(orders.to, path);
  let fidelity: 'exact' | 'consistent';
  try {
    fidelity = await copyDatabase(file, target, isDeclared);
  } catch (unreadable) {
    if (resultCodeOf(unreadable) === null) throw unreadable;
    for (const ending of ['', ...SIDE_FILES]) rmSync(`${target}${ending}`, { force: true });
    copyBytes(file, target);
    for (const side of LOGS) {
      if (hasSideFile(file, side)) copyBytes(beside(file, side), `${target}${side}`);
    }
    return report.losses.add(path, 'unreadable');
  }

  if (orders.isKept !== true || isDeclared) return;
  try {
    const verdict = judgeDatabase(target);
    if (verdict.kind === 'doubtful') report.warnings.add(path, WARNINGS.doubtful, verdict.because);
    if (verdict.kind !== 'damaged') return;
    if (fidelity === 'exact') report.warnings.add(path, WARNINGS.damaged, verdict.because);
    else report.losses.add(path, 'damaged', verdict.because);
  } catch (error) {
    report.warnings.add(path, WARNINGS.doubtful, messageOf(error));
  }
}
