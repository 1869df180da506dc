import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type PrivateOrigins, visitOrigin } from './fetch.ts';
import { listTree, type TreeEntry } from './listing.ts';
import { answerOf, formatOf, inspectCommit, isAncestor } from './objects.ts';
import { defaultBranch, fetchHead, HEAD, withdrawn } from './origin.ts';
import type { Git } from './process.ts';
import type { Visit } from './remote.ts';

/** A ref's newest commit, valid during the `lookAt` callback. */
export interface CommitView {
  readonly ref: string;
  readonly commit: string;
  /** The commit's regular files. */
  readonly files: readonly TreeEntry[];
  /** Reads a file, one call at a time. Returns `null` if the path is not a regular file or exceeds the limit. */
  readonly read: (path: string, limitBytes: number) => Promise<Buffer | null>;
}

export interface LookRequest {
  readonly origin: string;
  /** `null` means the default branch. */
  readonly ref: string | null;
  /** A service whose binding names this origin, and whose credential is used. */
  readonly target?: string;
  /** A commit that the head must descend from. */
  readonly minimumRevision?: string;
  /** The only credential that the origin gets. */
  readonly login?: Omit<PrivateOrigins, 'ssh'> | undefined;
}

/** Fetches the head of an origin, and lets `use` read its files. The origin need not be in any binding. */
export async function lookAt<T>(
  git: Git,
  {
    origin,
    ref: requestedRef,
    login,
    minimumRevision,
    target = 'SERVICE',
    directory,
    ssh,
  }: LookRequest & { directory: string; ssh: PrivateOrigins['ssh'] | undefined },
  use: (view: CommitView) => Promise<T>,
  signal: AbortSignal,
): Promise<Outcome<T>> {
  let ref = '';
  const fetch: Visit['fetch'] = async (connected, url) => {
    const resolvedRef = requestedRef === null ? await defaultBranch(connected, origin, signal, url) : ok(requestedRef);
    if (!resolvedRef.ok) return resolvedRef;
    ref = resolvedRef.value;
    return fetchHead(connected, directory, { origin, ref }, signal, url);
  };
  const fetched = await visitOrigin({ git, target, origin, fetch, signal }, login && ssh && { ...login, ssh });
  if (!fetched.ok) return fetched;

  const repository = { git, directory, signal };
  if (minimumRevision !== undefined && !(await isAncestor(repository, minimumRevision, HEAD)))
    return refused(refusal('minimum-revision-unproven', `${ref} of ${origin} lacks ${minimumRevision.slice(0, 7)}.`));

  const inspection = { head: HEAD, commit: null, minimumRevision: null, recipePath: null };
  const { further: result } = await inspectCommit(repository, inspection, async ({ tip }, tree, contents) => {
    const listed = await listTree(repository, { id: tree, format: formatOf(tree), base: '' }, 'refuse', contents);
    if (!listed.ok) return listed;
    // Mode 120000 is a symlink.
    const files = listed.value.entries.filter(({ mode }) => mode !== '120000');
    const ids = new Map(files.map(({ path, id }) => [path, id]));
    const read: CommitView['read'] = async (path, limitBytes) => {
      const id = ids.get(path);
      if (id === undefined) return null;
      contents.asked.add(id);
      return (await answerOf(contents.reader, limitBytes))?.content ?? null;
    };
    return ok(await use({ ref, commit: tip ?? '', files, read }));
  });
  if (signal.aborted) return withdrawn(origin);
  return result ?? refused(refusal('source-commit-missing', `${ref} of ${origin} leads to no proper commit.`));
}
