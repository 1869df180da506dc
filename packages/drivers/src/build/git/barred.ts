// Builds the refusals for a local repository that the user who runs Git cannot read or does not trust.
import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { lacks, MAY } from '@idunn/system';
import type { ReaderAccount } from './reader.ts';

/** The parts of a repository that git reads to serve its objects. */
export const READ_PARTS = ['HEAD', 'config', 'packed-refs', 'refs', 'objects'];
/** Maximum number of entries examined when searching for the unreadable one. */
const LOOK_LIMIT = 100_000;

const OR_ANOTHER = 'or name in source.reader of fleet.toml who may read it.';

export const foreign = (origin: string, stderr = ''): Outcome<never> =>
  refused(
    refusal('source-origin-foreign', `${origin} belongs to a user that the source reader does not trust.`, {
      detail: { stderr },
    }),
  );

/** The refusal for a directory that the reader cannot enter. `openable` is true if bubblewrap could give it access. */
export function closedTo(
  { name }: ReaderAccount,
  directory: string,
  origin: string,
  openable: boolean,
  stderr = '',
): Outcome<never> {
  const reason = `${name} cannot enter ${directory} on the way into ${origin}.`;
  const instead = openable ? 'Install bubblewrap where it may mount, or run' : 'Run';
  const remedy = `${instead} setfacl -m u:${name}:x ${directory}, ${OR_ANOTHER}`;
  return refused(refusal('source-closed', reason, { remedy, detail: { stderr } }));
}

/**
 * A refusal that names a path in the repository that the account cannot read, judged by file modes. `null` if there is
 * none.
 */
export async function unreadableIn(
  repository: string,
  origin: string,
  account: ReaderAccount,
  stderr = '',
): Promise<Outcome<never> | null> {
  const path = await firstUnreadable(repository, account);
  return path === null ? null : unreadable(account, path, { repository, origin }, stderr);
}

export function unreadable(
  { name }: ReaderAccount,
  path: string,
  { repository, origin }: { readonly repository: string; readonly origin: string },
  stderr = '',
): Outcome<never> {
  const remedy = `Run setfacl -R -m u:${name}:rX ${repository}, ${OR_ANOTHER}`;
  return refused(refusal('source-closed', `${name} cannot read ${path} in ${origin}.`, { remedy, detail: { stderr } }));
}

async function firstUnreadable(repository: string, { uid, gid }: ReaderAccount): Promise<string | null> {
  const paths = [repository, ...READ_PARTS.map((part) => join(repository, part))];
  for (const path of paths) {
    const status = await lstat(path).catch(() => null);
    if (status === null || status.isSymbolicLink()) continue;
    const needed = status.isDirectory() ? MAY.read | MAY.pass : MAY.read;
    if (lacks(status, { uid, gid, stateGid: null }, needed)) return path;
    if (path === repository || !status.isDirectory() || paths.length > LOOK_LIMIT) continue;
    for (const name of await readdir(path).catch(() => [])) paths.push(join(path, name));
  }
  return null;
}
