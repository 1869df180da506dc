import type { ObjectFormat } from '@idunn/config';
import { objectId } from '@idunn/release';
import { type BatchHeader, BatchReader, parseHeader } from './batch.ts';
import { Feed } from './feed.ts';
import type { Git } from './process.ts';
import { subjectIn } from './subjects.ts';

export interface Repository {
  readonly git: Git;
  readonly directory: string;
  readonly signal: AbortSignal;
}

/** A recipe larger than this is not read. */
export const RECIPE_LIMIT_BYTES = 262_144;
/** A larger commit object is not read. */
const COMMIT_LIMIT_BYTES = 1_048_576;

export const formatOf = (id: string): ObjectFormat => (id.length === 64 ? 'sha256' : 'sha1');

/** The objects that a plan is based on, each peeled to its type and confirmed to exist. `null` if missing. */
export interface CommitObjects {
  /** The commit that the ref pointed to when it was read. All other objects are requested by id. */
  readonly tip: string | null;
  /** `tree` is `null` if the bytes are not a well-formed commit with this id. */
  readonly commit: { readonly id: string; readonly tree: string | null; readonly parents: readonly string[] } | null;
  /** The first line of the commit's message. */
  readonly subject?: string;
  readonly minimum: string | null;
  /** `content` is `null` if the file is too large for a recipe. */
  readonly recipe: { readonly id: string; readonly content: Buffer | null } | null;
}

/** A running `git cat-file --batch`, which returns objects in request order. */
export interface Contents {
  readonly reader: BatchReader;
  readonly asked: Feed;
}

/**
 * `head` is the cache's ref. `commit` may be short, or `null` for the ref's own commit. Other `null` fields are not
 * looked up. Once the commit is verified, `further` runs with the same git process.
 */
export async function inspectCommit<T = null>(
  { git, directory, signal }: Repository,
  asked: {
    readonly head: string;
    readonly commit: string | null;
    readonly minimumRevision: string | null;
    readonly recipePath: string | null;
  },
  further?: (found: CommitObjects, tree: string, contents: Contents) => Promise<T>,
): Promise<CommitObjects & { readonly further: T | null }> {
  const feed = new Feed();
  let found: CommitObjects = { tip: null, commit: null, minimum: null, recipe: null };
  let answer: T | null = null;
  await git.stream({ directory, words: ['cat-file', '--batch'], input: feed, signal }, async (stdout) => {
    const reader = new BatchReader(stdout);
    // One request per line. Ids are hexadecimal and the path has no control character, so no request can span two
    // lines.
    const ask = (name: string, limitBytes = COMMIT_LIMIT_BYTES): Promise<Answer | null> => {
      feed.add(name);
      return answerOf(reader, limitBytes);
    };
    try {
      const tip = await ask(`${asked.head}^{commit}`);
      if (tip === null) return;
      found = { ...found, tip: tip.id };
      const commit = asked.commit === null || asked.commit === tip.id ? tip : await ask(`${asked.commit}^{commit}`);
      if (commit === null) return;
      const { tree, parents } = wordsOf(commit);
      const minimum = asked.minimumRevision === null ? null : await ask(`${asked.minimumRevision}^{commit}`);
      found = { ...found, commit: { id: commit.id, tree, parents }, minimum: minimum?.id ?? null };
      if (tree === null || commit.content === null) return;
      found = { ...found, subject: subjectIn(commit.content) };
      if (asked.recipePath !== null) {
        const recipe = await ask(`${tree}:${asked.recipePath}`, RECIPE_LIMIT_BYTES);
        if (recipe?.type === 'blob') found = { ...found, recipe };
      }
      answer = (await further?.(found, tree, { reader, asked: feed })) ?? null;
    } finally {
      feed.end();
    }
  });
  return { ...found, further: answer };
}

interface Answer extends BatchHeader {
  /** `null` if the object exceeds the size limit. */
  readonly content: Buffer | null;
}

export async function answerOf(reader: BatchReader, limitBytes: number): Promise<Answer | null> {
  const header = parseHeader(await reader.line());
  if (header === null) return null;
  const content = header.bytes > limitBytes ? null : await reader.whole(header.bytes);
  // A newline follows the content.
  await reader.skip(content === null ? header.bytes + 1 : 1);
  return { ...header, content };
}

const COMMIT = /^tree ([0-9a-f]+)\n(?:parent [0-9a-f]+\n)*author [^\n]+\ncommitter [^\n]+\n/;

/** Parses a commit's tree and parents, if its bytes match its id and have the form that git writes. */
function wordsOf({ id, content }: Answer): { readonly tree: string | null; readonly parents: readonly string[] } {
  const none = { tree: null, parents: [] };
  if (content === null || objectId(formatOf(id), 'commit', content).toString('hex') !== id) return none;
  const [words = '', tree] = COMMIT.exec(content.toString('latin1')) ?? [];
  if (tree?.length !== id.length) return none;
  return { tree, parents: [...words.matchAll(/^parent (.+)$/gm)].map(([, parent]) => parent as string) };
}

/** Every commit is its own ancestor. Otherwise `git merge-base` decides, and an error counts as unproven. */
export async function isAncestor(
  { git, directory, signal }: Repository,
  older: string,
  newer: string,
): Promise<boolean> {
  if (older === newer) return true;
  const words = ['merge-base', '--is-ancestor', older, newer];
  return (await git.run({ directory, words, signal }, 1_024)).exit === 0;
}
