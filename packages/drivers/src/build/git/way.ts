// Finds out whether Git's reader account can reach a local repository, and which directory blocks it if not.
import { lstat, realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ON_WINDOWS, type Outcome, ok } from '@idunn/kernel';
import { isClosed } from '@idunn/system';
import { closedTo, foreign, READ_PARTS, unreadableIn } from './barred.ts';
import { transportOf } from './command.ts';
import type { Way } from './opening.ts';
import type { Git } from './process.ts';
import type { ReaderAccount } from './reader.ts';
import { repositoryAt } from './repository-at.ts';

const PLAIN: Way = { trusted: false, repository: null, opening: null };
const WRITABLE_BY_OTHERS = 0o022;
/** Anyone may create entries in the directory, but nobody may move another user's. */
const STICKY = 0o1000;

/**
 * Determines how the reader reaches an origin. If the reader cannot enter a directory on the path, the daemon opens it
 * only if root owns the whole path, so that nobody else controls where it leads. A directory that another user closed
 * is left for that user to open.
 */
export async function wayTo(git: Git, origin: string, signal: AbortSignal): Promise<Outcome<Way>> {
  const { account, owners } = git.reader;
  // Node reports no file owners on Windows, so leave that check to git.
  const located = transportOf(origin) === 'file' && !ON_WINDOWS ? await repositoryAt(origin, owners) : null;
  // If the repository is missing or cannot be inspected, let git report the error.
  if (located === null) return ok(PLAIN);
  const { repository, entered, trusted } = located;
  const closed = account === null ? null : await firstClosedOf(git, entered, account, signal);
  if (account === null || closed === null) return ok({ trusted, repository, opening: null });
  if (!trusted) return foreign(origin);
  if (closed === repository) {
    return (await unreadableIn(repository, origin, account)) ?? closedTo(account, closed, origin, false);
  }
  // Only one directory can be exposed, and a repository whose data is elsewhere needs several.
  if (entered.length > 1 || !(await isRootsOwn(repository))) return closedTo(account, closed, origin, false);
  const opening = { closed, shown: repository, writable: false };
  return git.opens ? ok({ trusted, repository, opening }) : closedTo(account, closed, origin, true);
}

async function firstClosedOf(
  git: Git,
  directories: readonly string[],
  account: ReaderAccount,
  signal: AbortSignal,
): Promise<string | null> {
  for (const directory of directories) {
    const closed = await firstClosed(git, directory, account, signal);
    if (closed !== null) return closed;
  }
  return null;
}

/** Returns the first directory that the reader cannot enter, from the root down to `directory` itself. */
export async function firstClosed(
  git: Git,
  directory: string,
  account: ReaderAccount,
  signal: AbortSignal,
): Promise<string | null> {
  const real = await realpath(directory);
  for (const ancestor of new Set([...pathsFromRoot(directory), ...pathsFromRoot(real)])) {
    if (!(await isClosed(ancestor, { ...account, stateGid: null }))) continue;
    // An ACL can grant more than the modes do, so test as the reader.
    if (!(await canEnter(git, ancestor, signal))) return ancestor;
  }
  return null;
}

/**
 * Finds what an ACL denies the reader although the modes allow it, by testing as the reader: a directory on the path to
 * a repository, or a part of the repository.
 */
export async function firstShut(
  git: Git,
  repository: string,
  signal: AbortSignal,
): Promise<{ readonly kind: 'directory' | 'part'; readonly path: string } | null> {
  const real = await realpath(repository);
  for (const path of new Set([...pathsFromRoot(repository), ...pathsFromRoot(real)])) {
    if (!(await canEnter(git, path, signal))) return { kind: 'directory', path };
  }
  for (const path of READ_PARTS.map((part) => join(repository, part))) {
    const stats = await lstat(path).catch(() => null);
    if (stats === null || stats.isSymbolicLink()) continue;
    const isReadable = stats.isDirectory() ? await canEnter(git, path, signal) : await canRead(git, path, signal);
    if (!isReadable) return { kind: 'part', path };
  }
  return null;
}

async function canEnter(git: Git, directory: string, signal: AbortSignal): Promise<boolean> {
  const { exit } = await git.alone.run({ directory: null, words: ['-C', directory, '--version'], signal }, 1_024);
  return exit === 0;
}

async function canRead(git: Git, file: string, signal: AbortSignal): Promise<boolean> {
  const words = ['hash-object', '--no-filters', '--end-of-options', file];
  const { exit } = await git.alone.run({ directory: null, words, signal }, 1_024);
  return exit === 0;
}

/** Whether only root controls what this path resolves to. */
export async function isRootsOwn(path: string): Promise<boolean> {
  if ((await realpath(path)) !== path) return false;
  for (const ancestor of pathsFromRoot(dirname(path))) {
    const { uid, mode } = await lstat(ancestor);
    if (uid !== 0 || ((mode & WRITABLE_BY_OTHERS) !== 0 && (mode & STICKY) === 0)) return false;
  }
  return true;
}

/** A directory and those above it, the highest first. */
function pathsFromRoot(directory: string): readonly string[] {
  const above = dirname(directory);
  return above === directory ? [directory] : [...pathsFromRoot(above), directory];
}
