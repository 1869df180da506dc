import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { transportOf } from './command.ts';
import { fetchOrigin } from './fetch.ts';
import { listTree, type TreeEntry } from './listing.ts';
import { answerOf, formatOf, inspectCommit } from './objects.ts';
import { defaultBranch, HEAD, withdrawn } from './origin.ts';
import type { Git } from './process.ts';

/** A ref's newest commit, valid during the `lookAt` callback. */
export interface CommitView {
  readonly ref: string;
  readonly commit: string;
  /** The commit's regular files. */
  readonly files: readonly TreeEntry[];
  /** One call at a time. `null`: no plain file, or larger than the limit. */
  readonly read: (path: string, limitBytes: number) => Promise<Buffer | null>;
}

/**
 * Reads the head of an origin that no binding names yet, and therefore without credentials. `ref: null` means the
 * default branch.
 */
export async function lookAt<T>(
  git: Git,
  { origin, ref: wanted, directory }: { origin: string; ref: string | null; directory: string },
  use: (view: CommitView) => Promise<T>,
  signal: AbortSignal,
): Promise<Outcome<T>> {
  if (transportOf(origin) === 'ext') {
    const remedy = 'Give its https address, or clone it on this machine and give that path. For ssh, use idunn init.';
    return refused(refusal('source-access-denied', `${origin} needs a deploy key, and has none yet.`, { remedy }));
  }
  const ref = wanted === null ? await defaultBranch(git, origin, signal) : ok(wanted);
  if (!ref.ok) return ref;
  const fetched = await fetchOrigin(git, { target: 'TARGET', origin, ref: ref.value, directory }, undefined, signal);
  if (!fetched.ok) return fetched;
  const repository = { git, directory, signal };
  const asked = { head: HEAD, commit: null, minimumRevision: null, recipePath: null };
  const { further } = await inspectCommit(repository, asked, async ({ tip }, tree, contents) => {
    const listed = await listTree(repository, { id: tree, format: formatOf(tree), base: '' }, 'refuse', contents);
    if (!listed.ok) return listed;
    const files = listed.value.entries.filter(({ mode }) => mode !== '120000');
    const ids = new Map(files.map(({ path, id }) => [path, id]));
    const read: CommitView['read'] = async (path, limitBytes) => {
      const id = ids.get(path);
      if (id === undefined) return null;
      contents.asked.add(id);
      return (await answerOf(contents.reader, limitBytes))?.content ?? null;
    };
    return ok(await use({ ref: ref.value, commit: tip ?? '', files, read }));
  });
  if (signal.aborted) return withdrawn(origin);
  return further ?? refused(refusal('source-commit-missing', `${ref.value} of ${origin} leads to no proper commit.`));
}
