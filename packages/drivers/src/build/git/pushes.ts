// Stores the commits that are pushed to Idunn as Git packs, verifies them, and packs them again for another receiver.

import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { PUSHED_ORIGIN } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { formatOf, inspectCommit, isAncestor, type Repository } from './objects.ts';
import { unreachable, withdrawn } from './origin.ts';
import { NOTHING_PUSHED, type PushIndex, type PushStore } from './push-store.ts';
import type { PushedCache } from './pushed-cache.ts';

/**
 * Maximum number of pushed commits kept with their history. At least as many as the releases that a target can retain.
 */
const COMMITS_LIMIT = 1_000;
/** More packs than this are merged into one, dropping objects that no kept commit needs. */
export const PACKS_LIMIT = 16;
/** The size of a pack without objects, which has only a header and a checksum. */
const EMPTY_PACK_BYTES = { sha1: 32, sha256: 44 } as const;

export interface Push {
  readonly target: string;
  readonly commit: string;
  readonly minimumRevision: string;
  /** True if the commit is only for a plan. A plain deployment does not use it. */
  readonly preview: boolean;
  /** The commit of a submodule has a history of its own. Like a preview, it is only kept. */
  readonly isSubmodule?: boolean;
  readonly tags?: readonly string[];
  /** Limit for the target's stored and incoming packs together. */
  readonly limitBytes: number;
}

/** One target's pushed commits, held under exclusive access. */
export interface Pushed {
  readonly store: PushStore;
  readonly cache: PushedCache;
  readonly index: PushIndex;
}

/** The commits that a sender may omit, together with all objects that they need. */
export async function knownCommits({ cache, index }: Pushed): Promise<Outcome<readonly string[]>> {
  const [newest] = index.commits;
  if (newest === undefined) return ok([]);
  const loaded = await cache.hold(index.packs, newest);
  if (!loaded.ok) return loaded;
  // Include ancestors, because the sender may have rewritten the pushed commits but still has earlier ones.
  const { stdout } = await cache.walk(index.commits, [], `--max-count=${COMMITS_LIMIT}`);
  return ok([...new Set([...index.commits, ...(stdout.toString().match(/^[0-9a-f]+$/gm) ?? [])])]);
}

export interface PackWanted {
  readonly target: string;
  readonly commit: string;
  /** The receiver's `knownCommits`. */
  readonly known: readonly string[];
}
export type PackUse = (pack: AsyncIterable<Uint8Array>, tags: readonly string[]) => Promise<Outcome<'kept'>>;

/**
 * Calls `use` with a pack of the objects that the commit needs and the receiver lacks. Returns `null` if the commit was
 * never pushed.
 */
export async function packCommit(pushed: Pushed, wanted: PackWanted, use: PackUse): Promise<Outcome<'kept'> | null> {
  const stored = await knownCommits(pushed);
  if (!stored.ok) return stored;
  if (stored.value.length === 0) return null;
  return packObjects(pushed.cache.repository, wanted, (pack) => use(pack, pushed.index.tags ?? []));
}

/** Like `packCommit`, for any repository. Returns `null` without calling `use` if the repository lacks the commit. */
export async function packObjects(
  { git, directory, signal }: Repository,
  { commit, known }: PackWanted,
  use: (pack: AsyncIterable<Uint8Array>) => Promise<Outcome<'kept'>>,
): Promise<Outcome<'kept'> | null> {
  // Check first which commits exist here, because Git fails when told to exclude a commit that it does not have.
  const ids = [commit, ...known].map((id) => `${id}\n`);
  const listing = await git.run({ directory, words: ['cat-file', '--batch-check'], input: ids, signal }, 1_048_576);
  if (signal.aborted) return withdrawn(PUSHED_ORIGIN);
  const present = new Set(listing.stdout.toString().match(/^[0-9a-f]+(?= commit )/gm));
  if (!present.has(commit)) return null;

  const words = ['pack-objects', '--quiet', '--revs', '--thin', '--stdout', '--delta-base-offset'];
  const input = [`${commit}\n`, ...known.filter((id) => present.has(id)).map((id) => `^${id}\n`)];
  let used: Outcome<'kept'> = withdrawn(PUSHED_ORIGIN);
  const { exit, stderr } = await git.stream({ directory, words, input, signal }, async (pack) => {
    used = await use(pack);
  });
  return used.ok && exit !== 0 ? unreachable(PUSHED_ORIGIN, stderr, signal) : used;
}

/** Stores a pack if it completes a commit that the binding allows. Everything in the pack is verified. */
export async function acceptPush(pushed: Pushed, push: Push, pack: string): Promise<Outcome<'kept'>> {
  const { store, cache } = pushed;
  const { commit } = push;
  // A different object format means a different repository, so start again with an empty index.
  const index =
    (pushed.index.commits[0] ?? pushed.index.head)?.length === commit.length ? pushed.index : NOTHING_PUSHED;
  const loaded = await cache.hold(index.packs, commit);
  if (!loaded.ok) return loaded;

  const { size } = await stat(join(store.directory, pack));
  await cache.unmark();
  const proven = await verify(cache, index, push, pack);
  if (cache.repository.signal.aborted) return withdrawn(PUSHED_ORIGIN);
  if (!proven.ok) return proven;

  const isOnlyKept = push.preview || push.isSubmodule === true;
  const next: PushIndex = {
    ...index,
    packs: size > EMPTY_PACK_BYTES[formatOf(commit)] ? [...index.packs, pack] : index.packs,
    commits: [commit, ...index.commits.filter((one) => one !== commit)].filter(
      (one, at) => at < COMMITS_LIMIT || one === index.head,
    ),
    head: isOnlyKept ? index.head : commit,
    tags: isOnlyKept ? index.tags : push.tags && [...push.tags],
  };
  const saved = await store.save(next);
  if (!saved.ok) return saved;
  await cache.mark(next.packs);
  if (next.packs.length > PACKS_LIMIT) await merge({ store, cache, index: next }, commit);
  return ok('kept');
}

/** Checks that the commit's history and objects are complete, and that it descends from the minimum revision. */
async function verify(cache: PushedCache, index: PushIndex, push: Push, pack: string): Promise<Outcome<'proven'>> {
  const { commit, minimumRevision } = push;
  const invalid = (why: string): Outcome<never> =>
    refused(refusal('push-invalid', `What was pushed for ${commit} cannot be used: ${why.split('\n')[0]}`));
  const added = await cache.add(pack);
  if (added.exit !== 0) return invalid(added.stderr);
  const query = { head: commit, commit: null, minimumRevision: null, recipePath: null };
  const inspected = await inspectCommit(cache.repository, query);
  if (inspected.tip !== commit || typeof inspected.commit?.tree !== 'string')
    return invalid('it holds no proper commit of this id.');

  if ((await cache.walk([commit], index.commits, '--quiet')).exit !== 0) {
    const remedy =
      'Run git fetch --unshallow in the clone. In CI, check out the whole history, as fetch-depth: 0 does.';
    const reason = `The clone is shallow, and no earlier push brought the history of ${commit} that it lacks.`;
    return refused(refusal('source-shallow', reason, { remedy }));
  }

  const objects = await cache.walk([commit], index.commits, '--quiet', '--objects');
  if (objects.exit !== 0) return invalid(objects.stderr);
  if (push.isSubmodule || (await isAncestor(cache.repository, minimumRevision, commit))) return ok('proven');
  const reason = `The commit ${commit} does not descend from the minimum revision ${minimumRevision}.`;
  return refused(refusal('minimum-revision-unproven', reason));
}

/**
 * Merges all packs into one. The old packs stay until the new one is verified to contain every kept commit. After a
 * failure, the next push retries.
 */
async function merge({ store, cache, index }: Pushed, commit: string): Promise<void> {
  const { git, directory, signal } = cache.repository;
  const words = ['pack-objects', '--quiet', '--revs', '--stdout', '--delta-base-offset'];
  const input = index.commits.map((id) => `${id}\n`);
  await git.stream({ directory, words, input, signal }, (bytes) =>
    store.withPack(bytes, async (pack) => {
      if (!(await cache.hold([pack], commit)).ok) return;
      const { exit } = await cache.walk(index.commits, [], '--quiet', '--objects');
      if (exit === 0) await store.save({ ...index, packs: [pack] });
    }),
  );
}

/**
 * The wanted commit if it was pushed. Otherwise the newest commit pushed for deployment, whose history must contain the
 * wanted one. `null` if there is none.
 */
export async function pushedHead({ cache, index }: Pushed, wanted: string | null): Promise<Outcome<string | null>> {
  const head = index.commits.find((commit) => wanted !== null && commit.startsWith(wanted)) ?? index.head;
  if (head === null) return ok(null);
  const loaded = await cache.hold(index.packs, head);
  return loaded.ok ? ok(head) : loaded;
}
