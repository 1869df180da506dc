// Reads the newest commit that was pushed for deployment.
import { type Outcome, ok } from '@idunn/kernel';
import { listTree, type TreeEntry } from './listing.ts';
import { formatOf } from './objects.ts';
import { GitOutputTooLarge } from './process.ts';
import { type Pushed, pushedHead } from './pushes.ts';

const TEXT_LIMIT_BYTES = 1_024 ** 2;

export interface PushedFiles {
  readonly commit: string;
  readonly author: string;
  readonly authoredAtMs: number;
  readonly files: readonly TreeEntry[];
  readonly texts: readonly { readonly path: string; readonly text: string }[];
}

/** Receives all paths of the commit, and returns those whose text should be read. */
export type TextChoice = (paths: readonly string[]) => readonly string[];

/** Returns `null` if nothing was pushed. A file above the size limit is listed, but its text is left out. */
export async function readPushedFiles(pushed: Pushed, choose: TextChoice): Promise<Outcome<PushedFiles | null>> {
  const head = await pushedHead(pushed, null);
  if (!head.ok) return head;
  if (head.value === null) return ok(null);
  const [commit, { repository }] = [head.value, pushed.cache];
  async function read(type: string, id: string): Promise<string | null> {
    const { git, directory, signal } = repository;
    try {
      const { exit, stdout } = await git.run({ directory, words: ['cat-file', type, id], signal }, TEXT_LIMIT_BYTES);
      return exit === 0 ? stdout.toString() : null;
    } catch (error) {
      if (error instanceof GitOutputTooLarge) return null;
      throw error;
    }
  }
  const header = /^tree (\w+)\n(?:parent \w+\n)*author (.*?) ?<(?:.*> (\d+))?/.exec(
    (await read('commit', commit)) ?? '',
  );
  const [, tree, author = '', seconds = 0] = header ?? [];
  if (tree === undefined) return pushed.store.damaged(`${commit} cannot be read`);
  const listing = await listTree(repository, { id: tree, format: formatOf(commit), base: '' }, 'keep');
  if (!listing.ok) return listing;
  const files = listing.value.entries.map(({ path, mode, id }) => ({ path, mode, id }));
  const texts = [];
  for (const path of choose(files.map((file) => file.path))) {
    const file = files.find((one) => one.path === path);
    const text = file === undefined ? null : await read('blob', file.id);
    if (text !== null) texts.push({ path, text });
  }
  return ok({ commit, author, authoredAtMs: Number(seconds) * 1_000, files, texts });
}
