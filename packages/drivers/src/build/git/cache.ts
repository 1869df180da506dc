import { chmod, chown, constants, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { letThrough } from '../bubblewrap/ownership.ts';
import { Git, type GitProgram } from './process.ts';
import type { ReaderAccount } from './reader.ts';
import { firstClosed, isRootsOwn } from './way.ts';

/**
 * Git configuration for a repository whose owner we have checked. By default git trusts only repositories of the
 * reading user.
 */
const TRUSTED = '[safe]\n\tdirectory = *\n';

/** The directory of the object caches, and the configuration file that lets git read repositories of other owners. */
export interface Cache {
  readonly directory: string;
  readonly trusting: string;
}

/**
 * Creates the directory of a reader's object caches. The daemon owns it and its parents, which the reader may only
 * traverse. The reader owns the caches inside.
 */
export async function cacheFor(root: string, account: ReaderAccount | null): Promise<Cache> {
  const directory = account === null ? root : join(root, `reader-${account.uid}`);
  // The directories above the daemon's own are not secret.
  await mkdir(dirname(dirname(root)), { recursive: true, mode: 0o755 });
  await mkdir(directory, { recursive: true, mode: 0o700 });
  if (account !== null) for (const path of [dirname(root), root, directory]) await letThrough(path);
  const trusting = join(directory, 'trusted-origins');
  // Do not truncate the file, because the git of another deployment may be reading it.
  await writeFile(trusting, TRUSTED, { flag: constants.O_WRONLY | constants.O_CREAT });
  // The reader must be able to read this file, whatever the umask.
  await chmod(trusting, 0o644);
  return { directory, trusting };
}

/**
 * Returns a `Git` whose reader account can reach the object caches. If only root-owned directories block the path, Git
 * runs in a sandbox that exposes the caches.
 */
export async function gitThatReaches(
  directory: string,
  program: Omit<GitProgram, 'opening'>,
  signal: AbortSignal,
): Promise<Outcome<Git>> {
  const plainGit = new Git({ ...program, opening: null });
  const { account } = plainGit.reader;
  if (account === null) return ok(plainGit);
  const closed = await firstClosed(plainGit, directory, account, signal);
  const usesSandbox = closed !== null && plainGit.opens && (await isRootsOwn(directory));
  const git = usesSandbox ? new Git({ ...program, opening: { closed, shown: directory, writable: true } }) : plainGit;

  // Test the access by letting Git read a file in the caches' directory.
  const words = ['config', '--file', program.trusting, '--get', 'safe.directory'];
  const { exit, stderr } = await git.run({ directory: null, words, signal }, 1_024);
  // If git could not start or was aborted, the real call reports that later.
  if (exit === 0 || exit === null) return ok(git);

  const blockingPath = closed ?? directory;
  const reason = `${account.name} cannot enter ${blockingPath} on the way to the object caches in ${directory}.`;
  const alternatives = 'name another directories.cache in fleet.toml, or install bubblewrap where it may mount';
  const remedy = `Run setfacl -m u:${account.name}:x ${blockingPath}, ${alternatives}.`;
  return refused(refusal('reader-unusable', reason, { remedy, detail: { stderr } }));
}

/** Creates an empty directory for one object cache, owned by the reader. */
export async function makeCache(path: string, account: ReaderAccount | null): Promise<void> {
  await mkdir(path, { recursive: true, mode: 0o700 });
  if (account === null) return;
  await letThrough(dirname(path));
  await chown(path, account.uid, account.gid);
}
