import type { ObjectFormat } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { objectId } from '@idunn/release';
import { BatchReader, parseHeader } from './batch.ts';
import { Feed } from './feed.ts';
import type { Contents, Repository } from './objects.ts';
import { parseTree, type TreeLine } from './tree.ts';

export const ENTRIES_LIMIT = 200_000;
export const TREE_LIMIT_BYTES = 8 * 1_024 ** 3;
/** Maximum total size of a tree's paths, which are held in memory. */
const PATHS_LIMIT_BYTES = 64 * 1_048_576;
/** Maximum size of one tree object. It fits 200,000 entries with names of average length. */
const TREE_OBJECT_LIMIT_BYTES = 32 * 1_048_576;

/** One file or link of a tree. */
export interface TreeEntry {
  readonly mode: '100644' | '100755' | '120000';
  readonly id: string;
  readonly path: string;
}

export interface RecordedLink {
  readonly path: string;
  readonly commit: string;
}

/** The contents of a tree. A directory comes before its entries. */
export interface Listing {
  readonly entries: readonly TreeEntry[];
  readonly gitlinks: readonly RecordedLink[];
  /** Empty directories. A tree can record them, although tools do not normally write them. */
  readonly empty: readonly string[];
}

export interface TreeToList {
  readonly id: string;
  readonly format: ObjectFormat;
  /** The subtree's path in the whole tree: empty for the root, `vendor/lib/` for a submodule. */
  readonly base: string;
}

/** A directory that was verified and parsed, with the size of its own files. */
interface Directory {
  readonly lines: readonly TreeLine[];
  bytes: number;
}

/** Caches the directories of the last listing, by id and path. That is safe, because a tree's id fixes its content. */
export type KnownDirectories = Map<string, Directory>;

/** One listing in progress. `unmeasured` has the directory of each blob whose size was requested. */
interface Walk {
  readonly known: KnownDirectories;
  readonly found: KnownDirectories;
  readonly unmeasured: Directory[];
  readonly blobs: Feed;
}

/**
 * Lists a tree recursively from its objects' bytes, verifying each against its id. One git process returns the tree
 * objects (the caller's, if given), while a second reports the file sizes. Refuses the whole tree if any part could not
 * be copied exactly. It reads no directory that is `known`, and leaves this tree's directories there.
 */
export async function listTree(
  { git, directory, signal }: Repository,
  tree: TreeToList,
  collidingNames: 'refuse' | 'keep',
  contents: Contents | null = null,
  known: KnownDirectories = new Map(),
): Promise<Outcome<Listing>> {
  const blobs = new Feed();
  const state: Walk = { known, found: new Map(), unmeasured: [], blobs };
  let walked: Outcome<Listing> = refused(refusal('work-aborted', `Reading the tree ${tree.id} was cancelled.`));
  const walk = async (from: Contents): Promise<void> => {
    try {
      walked = await walkTrees(from, tree, collidingNames, state);
    } finally {
      blobs.end();
    }
  };
  const own = async (): Promise<void> => {
    const asked = new Feed();
    const call = { directory, words: ['cat-file', '--batch'], input: asked, signal };
    await git.stream(call, async (stdout) => {
      try {
        await walk({ reader: new BatchReader(stdout), asked });
      } finally {
        asked.end();
      }
    });
  };
  const sizes = { directory, words: ['cat-file', '--batch-check', '--buffer'], input: blobs, signal };
  let measured: Outcome<'measured'> = ok('measured');
  const measuring = git.stream(sizes, async (stdout) => {
    measured = await measure(new BatchReader(stdout), state.unmeasured);
  });
  const ends = await Promise.allSettled([contents === null ? own() : walk(contents), measuring]);
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
  if (signal.aborted) return refused(refusal('work-aborted', `Reading the tree ${tree.id} was cancelled.`));
  if (!walked.ok) return walked;
  if (!measured.ok) return measured;
  const total = [...state.found.values()].reduce((sum, { bytes }) => sum + bytes, 0);
  if (total > TREE_LIMIT_BYTES) return tooLarge(`more than ${TREE_LIMIT_BYTES} bytes`);
  known.clear();
  for (const [key, one] of state.found) known.set(key, one);
  return walked;
}

async function walkTrees(
  { reader, asked }: Contents,
  root: TreeToList,
  collidingNames: 'refuse' | 'keep',
  { known, found, unmeasured, blobs }: Walk,
): Promise<Outcome<Listing>> {
  const entries: TreeEntry[] = [];
  const gitlinks: RecordedLink[] = [];
  const empty: string[] = [];
  const directories = [{ id: root.id, base: root.base }];
  let count = 0;
  let bytes = 0;
  const keyOf = (id: string, base: string): string => `${collidingNames} ${id} ${base}`;
  if (!known.has(keyOf(root.id, root.base))) asked.add(root.id);
  // The list grows while it is walked.
  for (const { id, base } of directories) {
    const before = known.get(keyOf(id, base));
    const lines =
      before === undefined ? await treeLines(reader, { ...root, id, base }, collidingNames) : ok(before.lines);
    if (!lines.ok) return lines;
    const directory = before ?? { lines: lines.value, bytes: 0 };
    found.set(keyOf(id, base), directory);
    if (lines.value.length === 0 && base !== '') empty.push(base.slice(0, -1));
    for (const { mode, id: object, path } of lines.value) {
      count += 1;
      bytes += path.length;
      if (count > ENTRIES_LIMIT) return tooLarge(`more than ${ENTRIES_LIMIT} files and directories`);
      if (bytes > PATHS_LIMIT_BYTES) return tooLarge(`more than ${PATHS_LIMIT_BYTES} bytes of paths`);
      if (mode === '160000') gitlinks.push({ path, commit: object });
      else if (mode === '40000') {
        directories.push({ id: object, base: `${path}/` });
        if (!known.has(keyOf(object, `${path}/`))) asked.add(object);
      } else {
        entries.push({ mode, id: object, path });
        if (before !== undefined) continue;
        unmeasured.push(directory);
        blobs.add(object);
      }
    }
  }
  return ok({ entries, gitlinks, empty });
}

async function treeLines(
  reader: BatchReader,
  { id, format, base }: TreeToList,
  collidingNames: 'refuse' | 'keep',
): Promise<Outcome<readonly TreeLine[]>> {
  const header = parseHeader(await reader.line());
  if (header?.type !== 'tree' || header.id !== id) {
    return refused(refusal('source-unreachable', `The object cache does not hold the tree ${id}.`));
  }
  if (header.bytes > TREE_OBJECT_LIMIT_BYTES) return tooLarge(`a directory of ${header.bytes} bytes`);
  const content = await reader.whole(header.bytes);
  await reader.skip(1);
  // I2: verify the content against its id, because the object cache is not trusted.
  if (objectId(format, 'tree', content).toString('hex') === id) return parseTree(content, base, format, collidingNames);
  return refused(refusal('source-object-altered', `The object cache returned the wrong content for the tree ${id}.`));
}

/** Sums the sizes of all files. Git's output ends when its input does. */
async function measure(reader: BatchReader, unmeasured: readonly Directory[]): Promise<Outcome<'measured'>> {
  let total = 0;
  for (let at = 0; ; at++) {
    const line = await reader.lineOrEnd();
    if (line === null) return at < unmeasured.length ? unmeasurable('nothing') : ok('measured');
    const header = parseHeader(line);
    if (header?.type !== 'blob') return unmeasurable(line);
    const directory = unmeasured[at];
    if (directory !== undefined) directory.bytes += header.bytes;
    total += header.bytes;
    if (total > TREE_LIMIT_BYTES) return tooLarge(`more than ${TREE_LIMIT_BYTES} bytes`);
  }
}

const unmeasurable = (answer: string): Outcome<never> =>
  refused(refusal('source-unreachable', `The object cache answers for a file of the tree: ${answer}.`));

const tooLarge = (what: string): Outcome<never> => refused(refusal('source-too-large', `The tree holds ${what}.`));
