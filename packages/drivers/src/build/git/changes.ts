import type { ChangedPath } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { fetchOrigin, type PrivateOrigins } from './fetch.ts';
import type { Repository } from './objects.ts';
import { withdrawn } from './origin.ts';

/** This size is enough for about 50,000 paths. */
const CHANGES_LIMIT_BYTES = 8 * 1_048_576;
/** Matches a change whose old or new mode is a submodule's. */
const SUBMODULE = /^:(?:160000 |\d+ 160000 )/;

export interface ChangesRequest {
  readonly target: string;
  readonly origin: string;
  readonly from: string;
  readonly to: string;
  /** The refs to fetch first. They get a cache of their own. Without them, the service's cache is read as it is. */
  readonly branches?: readonly string[];
  /** Leaves out what changed in `from` after the two commits forked. */
  readonly sinceFork?: boolean;
}

/** The paths that differ between two commits, whatever their ancestry. A renamed file counts under both names. */
export async function listChanges(
  { git, directory, signal }: Repository,
  { target, origin, from, to, branches = [], sinceFork = false }: ChangesRequest,
  origins: PrivateOrigins | undefined,
): Promise<Outcome<readonly ChangedPath[]>> {
  for (const ref of branches) {
    const fetched = await fetchOrigin(git, { target, origin, ref, directory }, origins, signal);
    if (!fetched.ok) return fetched;
  }
  const options = ['-r', '-z', '--raw', '--no-renames', '--ignore-submodules=none'];
  const words = ['diff-tree', ...options, ...(sinceFork ? ['--merge-base'] : []), '--end-of-options', from, to];
  const { exit, stdout } = await git.run({ directory, words, signal }, CHANGES_LIMIT_BYTES);
  if (signal.aborted) return withdrawn(origin);
  if (exit !== 0) return refused(refusal('source-commit-missing', `Git cannot compare ${from} with ${to}.`));

  // Each change has two fields: its modes, ids and status, and then its path.
  const fields = stdout.toString('utf8').split('\0');
  return ok(
    fields.flatMap((path, at) => (at % 2 === 0 ? [] : { path, isSubmodule: SUBMODULE.test(fields[at - 1] ?? '') })),
  );
}
