import {
  chownSync,
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  realpathSync,
  type Stats,
  statfsSync,
  statSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ON_WINDOWS, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { pinSync } from '@idunn/kernel/ownership';
import { OWN_FILES, pinDirectory } from '@idunn/kernel/state-files';
import { unfitFileSystem } from '@idunn/system/linux/file-systems';
import { parseMounts, secondFace } from './mounts.ts';

/** The owner of a state root. Files that Idunn creates there get the same owner. */
export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/**
 * Checks a state root and returns its owner. Never creates it, because an unmounted disk looks like a missing directory
 * (F20).
 */
export function inspectRoot(root: string): Outcome<Owner> {
  const status = statSync(root, { throwIfNoEntry: false });
  if (status?.isDirectory() !== true) {
    return refused(refusal('state-root-missing', `The data directory ${root} is not a directory.`));
  }
  const unfit = ON_WINDOWS ? networkShareAt(root) : unfitFileSystem(statfsSync(root).type);
  if (unfit !== null) {
    return refused(refusal('store-filesystem-unfit', `The data directory ${root} lies on ${unfit}.`));
  }
  return ok({ uid: status.uid, gid: status.gid });
}

/** Detects a network share on Windows. The real path of a mapped drive, or of a link to one, begins with its server. */
const networkShareAt = (root: string): string | null =>
  realpathSync.native(root).startsWith('\\\\') ? 'a network share' : null;

/** Checks that a file store is a directory, reached without symbolic links below the root. */
export function inspectDirectory(root: string, path: string): Outcome<'there' | 'missing'> {
  const status = walk(root, path);
  if (!status.ok) return status;
  if (status.value === 'missing') return ok('missing');
  return status.value.isDirectory() ? ok('there') : notPlain(join(root, path), 'it is not a directory');
}

/**
 * Checks a database file before it is opened, so that Idunn and the program see the same one. It must be a regular file
 * with one link, reached without symbolic links, and visible through one mount only. Returns whether it exists.
 */
export function inspectStore(root: string, path: string): Outcome<'there' | 'missing'> {
  const status = walk(root, path);
  if (!status.ok) return status;
  if (status.value === 'missing') return ok('missing');
  if (!status.value.isFile()) return notPlain(join(root, path), 'it is not a regular file');
  if (status.value.nlink !== 1) return notPlain(join(root, path), `it has ${status.value.nlink} links`);
  // Windows mounts no single file, and has no overlays.
  if (ON_WINDOWS) return ok('there');
  const mountProblem = secondFace(
    realpathSync(join(root, path)),
    parseMounts(readFileSync('/proc/self/mountinfo', 'utf8')),
  );
  if (mountProblem !== null)
    return refused(refusal('store-mounted', `The store ${join(root, path)}: ${mountProblem}.`));
  return ok('there');
}

/** Follows a store's path down from the root, through no symbolic link. */
function walk(root: string, path: string): Outcome<Stats | 'missing'> {
  const segments = path.split('/');
  if (segments.some((segment) => segment === '' || segment === '.' || segment === '..')) {
    return notPlain(join(root, path), 'its path leaves the data directory');
  }
  let lastStatus: Stats | 'missing' = 'missing';
  for (let depth = 1; depth <= segments.length; depth++) {
    const ancestor = join(root, ...segments.slice(0, depth));
    const status = lstatSync(ancestor, { throwIfNoEntry: false });
    if (status === undefined) return ok('missing');
    if (status.isSymbolicLink()) return notPlain(ancestor, 'it is a symbolic link');
    lastStatus = status;
  }
  return ok(lastStatus);
}

const notPlain = (path: string, because: string): Outcome<never> =>
  refused(refusal('store-not-plain', `The store ${path}: ${because}.`));

/** Pins a directory below the state root, creating missing ones for the root's owner. */
export const makeStoreDirectory = (root: string, path: string, owner: Owner): ReturnType<typeof pinDirectory> =>
  pinDirectory(root, path, (name) => {
    mkdirSync(name, { mode: 0o700 });
    const created = pinSync(name);
    if (isRoot() && created?.status.isDirectory() === true) chownSync(created.path, owner.uid, owner.gid);
    return created;
  });

/** Creates an empty store file, and the directories to it, for the state root's owner. */
export function createStoreFile(root: string, path: string, owner: Owner): void {
  using directory = makeStoreDirectory(root, dirname(path), owner);
  if (directory === null) throw new Error(`the directory of ${join(root, path)} has gone`);
  const descriptor = openSync(
    `${directory.path}/${basename(path)}`,
    constants.O_CREAT | constants.O_EXCL | constants.O_RDWR,
    0o600,
  );
  try {
    if (isRoot()) {
      fchownSync(descriptor, owner.uid, owner.gid);
      // A candidate with its own user reads the store before its grant, through the root's group.
      if (!path.startsWith(OWN_FILES)) fchmodSync(descriptor, 0o640);
    }
  } finally {
    closeSync(descriptor);
  }
}

const isRoot = (): boolean => process.geteuid?.() === 0;
