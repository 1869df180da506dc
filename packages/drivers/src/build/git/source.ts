import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type ChangedPath, type Gitlink, PUSHED_ORIGIN, PUSHED_REF, type SourceFacts } from '@idunn/config';
import { type Clock, digestBytes, type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import {
  inRoot,
  type ResolvedSource,
  type SourcePort,
  type SourceRequest,
  stagePaths,
  type TreeListener,
  treeIdOf,
  verifiedTreeDigest,
} from '@idunn/release';
import { type Bubblewrap, keepNewest, pathOf } from '@idunn/system';
import { unlinkIfThere } from '@idunn/system/files';
import { EndedEarly } from './batch.ts';
import { writeBundle } from './bundle.ts';
import { cacheFor, gitThatReaches } from './cache.ts';
import { type ChangesRequest, listChanges } from './changes.ts';
import { transportOf } from './command.ts';
import { copyParts, listParts, type TreePart } from './copy-tree.ts';
import { Descent } from './descent.ts';
import { fetchOrigin, type PrivateOrigins } from './fetch.ts';
import { type FoldersRequest, type FoldersUse, readFolders } from './folders.ts';
import { type HeadsRequest, listHeads } from './heads.ts';
import { addHistories } from './history.ts';
import { ENTRIES_LIMIT, type KnownDirectories, type Listing, listTree } from './listing.ts';
import { type CommitView, type LookRequest, lookAt } from './look.ts';
import { type MergedTexts, mergeTexts, type ThreeTexts } from './merge.ts';
import { formatOf, inspectCommit, isAncestor, RECIPE_LIMIT_BYTES, type Repository } from './objects.ts';
import { HEAD, type Origin, readable, withdrawn } from './origin.ts';
import { type Git, GitOutputTooLarge } from './process.ts';
import { createPushes, notPushed, type PushPort } from './push-port.ts';
import { packObjects } from './pushes.ts';
import { type Reader, type Reading, readerFor } from './reader.ts';
import { chooseRecipe } from './recipe.ts';
import type { CommitSubjects } from './subjects.ts';
import { resolveSubmodules } from './submodules.ts';
import { readVersionFiles } from './version-files.ts';

/** Directory listings are cached only for trees with at least `fromFiles` files, and for at most `targets` targets. */
const KNOWN = { fromFiles: 2_000, targets: 4 } as const;

export interface GitSourceOptions {
  /** The git program, absolute. */
  readonly git: string;
  /**
   * The directory of the bare object caches: `<cache>/<target>.git`, and `<cache>/<target>.modules` for submodules. A
   * reader other than the daemon's user gets its own subdirectory. The daemon also owns the parent directory.
   */
  readonly cache: string;
  /** Returns the reader settings, and is called on each use. The default reader is the daemon's own user. */
  readonly reading?: () => Reading;
  /** The authority's stage directory. */
  readonly stages: string;
  readonly clock: Clock;
  /** Used to give the reader access through directories that only root can enter. */
  readonly bubblewrap?: Bubblewrap;
  /** A PEM file of certificates to trust for https origins, instead of the system's. */
  readonly certificates?: string;
  /** If omitted, no origin gets a credential, and none is read over ssh. */
  readonly privateOrigins?: PrivateOrigins;
  /**
   * The directory of pushed commits, with one subdirectory per target. It is not a cache. If omitted, pushes are not
   * accepted.
   */
  readonly pushes?: string;
  /** Receives the subject line of each resolved commit. */
  readonly subjects?: Pick<CommitSubjects, 'keep'>;
}

export interface GitSource extends SourcePort, PushPort {
  /** The current reader, after checking that it can reach the object caches. */
  reader(signal: AbortSignal): Promise<Outcome<Reader>>;
  /** Shows the head of an origin without a binding. The calls run one at a time, because all share one object cache. */
  look<T>(asked: LookRequest, use: (view: CommitView) => Promise<T>, signal: AbortSignal): Promise<Outcome<T>>;
  /** Shows some folders of an origin's head, and keeps nothing. The calls for one origin run one at a time. */
  readFolders(request: FoldersRequest, use: FoldersUse, signal: AbortSignal): Promise<Outcome<unknown>>;
  merge(texts: ThreeTexts, signal: AbortSignal): Promise<Outcome<MergedTexts>>;
  heads(request: HeadsRequest, signal: AbortSignal): Promise<Outcome<ReadonlyMap<string, string>>>;
  changes(request: ChangesRequest, signal: AbortSignal): Promise<Outcome<readonly ChangedPath[]>>;
  /** Writes the commits that were last fetched for a target into a Git bundle. `absent`: there is no cache of them. */
  bundle(target: string, file: string, signal: AbortSignal): Promise<Outcome<'written' | 'absent'>>;
  /** Like `packPushed`, for a commit that was fetched from the origin. */
  readonly packFetched: PushPort['packPushed'];
  /** The recipe of a plan from the object caches, or `null` if they lack it. Fetches nothing, and repairs no cache. */
  cachedRecipe(target: string, facts: SourceFacts, signal: AbortSignal): Promise<Outcome<Buffer | null>>;
  /** Whether a local origin is readable now. Fetches nothing, and does not use the network. */
  readable(origin: string, signal: AbortSignal): Promise<Outcome<'readable'>>;
}

/** A git repository as a source, read by plumbing alone: no work tree, no checkout, no filters. */
export function createGitSource(options: GitSourceOptions): GitSource {
  const { stages, clock, certificates = null, bubblewrap = null, reading = ownReading } = options;
  /** Caches the listings from planning for staging, because a tree never changes under its id. */
  let lastListings: { readonly tree: string; readonly listings: readonly Listing[] } | null = null;

  const knownDirectories = new Map<string, KnownDirectories>();
  const looks = new Turns();
  let lookedAt: string | null = null;
  const descent = new Descent();
  let last: { readonly asked: string; readonly trusting: string; readonly opened: Opened } | null = null;

  /** Returns a git for the fleet's current reader settings, and the directory of the object caches of `owner`. */
  async function open(signal: AbortSignal, owner?: string): Promise<Outcome<Opened>> {
    const root = owner === undefined ? options.cache : inRoot(options.cache, 'source', owner);
    const asked = JSON.stringify([reading(), root]);
    // The cache directory may be deleted at any time, so check that it still exists.
    if (last?.asked === asked && existsSync(last.trusting)) return ok(last.opened);
    const reader = await readerFor(reading());
    if (!reader.ok) return reader;
    const { directory, trusting } = await cacheFor(root, reader.value.account);
    const program = {
      program: options.git,
      certificates,
      reader: reader.value,
      bubblewrap: pathOf(bubblewrap),
      trusting,
    };
    const reached = await gitThatReaches(directory, program, signal);
    if (!reached.ok) return reached;
    const git = reached.value;
    const directoryOf = (target: string, submodule: string | null = null): string =>
      submodule === null
        ? join(directory, `${target}.git`)
        : join(directory, `${target}.modules`, `${digestBytes(submodule).slice('sha256:'.length)}.git`);
    const now = { git, directoryOf, caches: directory };
    // Do not cache the result of an aborted check, which proves nothing.
    if (!signal.aborted) last = { asked, trusting, opened: now };
    return ok(now);
  }

  const pushes = createPushes(options.pushes ?? null, open);

  /** `pushed`: the cache that already contains the commit, and the pushed commit whose history includes it. */
  async function resolve(
    { git, directoryOf }: Opened,
    request: SourceRequest,
    pushed: { readonly directory: string; readonly head: string } | null,
    signal: AbortSignal,
  ): Promise<Outcome<ResolvedSource>> {
    const { target, minimumRevision, recipePath, collidingNames, lfsPointers } = request;
    const { origin, ref } = pushed === null ? request : { origin: PUSHED_ORIGIN, ref: PUSHED_REF };
    // A pushed commit gets the same plan whether it is requested by id or as the newest.
    const selection = pushed !== null && request.selection === 'ref-head' ? 'pinned-object' : request.selection;
    let fetchMs = 0;
    const fetch = async (directory: string, from: Origin): Promise<Outcome<'fetched'>> => {
      const askedMs = clock.monotonicMs();
      const fetched = await fetchOrigin(git, { ...from, target, directory }, options.privateOrigins, signal);
      if (transportOf(from.origin) !== 'file') fetchMs += clock.monotonicMs() - askedMs;
      return fetched;
    };
    const fetched = pushed === null ? await fetch(directoryOf(target), request) : ok(null);
    if (!fetched.ok) return fetched;
    const repository = { git, directory: pushed?.directory ?? directoryOf(target), signal };
    const asked = { head: pushed?.head ?? HEAD, commit: request.commit, minimumRevision, recipePath };
    // Take the target's entry out of the map, so that a concurrent listing cannot change it.
    const known: KnownDirectories = knownDirectories.get(target) ?? new Map();
    knownDirectories.delete(target);
    const { tip, commit, subject, recipe, further } = await inspectCommit(repository, asked, (found, tree, contents) =>
      Promise.all([
        found.commit !== null && found.tip !== null && isAncestor(repository, found.commit.id, found.tip),
        descent.proves(repository, minimumRevision, found),
        listTree(repository, { id: tree, format: formatOf(tree), base: '' }, collidingNames, contents, known).then(
          async (listed) => ({
            listed,
            versionFiles: listed.ok ? await readVersionFiles(contents, listed.value, recipePath) : {},
          }),
        ),
      ]),
    );
    if (signal.aborted) return withdrawn(origin);
    if (tip === null && pushed !== null) return notPushed({ target, commit: request.commit ?? pushed.head });
    if (tip === null) return refused(refusal('source-commit-missing', `${ref} of ${origin} leads to no commit.`));
    const absent = `${ref} of ${origin} does not contain the commit ${request.commit ?? ref}.`;
    const missing = pushed === null ? refused(refusal('source-commit-missing', absent)) : notPushed(request);
    if (commit === null) return missing;
    if (commit.tree === null || further === null) return malformed(commit.id);
    const format = formatOf(commit.id);
    const [contained, descends, { listed, versionFiles }] = further;
    if (!contained) return missing;
    if (!descends) {
      const reason = `The commit ${commit.id} of ${ref} does not descend from the minimum revision ${minimumRevision}.`;
      return refused(refusal('minimum-revision-unproven', reason));
    }
    if (!listed.ok) return listed;
    const chosen = chooseRecipe(request, commit.id, listed.value, recipe);
    if (!chosen.ok) return chosen;
    const { path: recipeAt, id: recipeBlob, content } = chosen.value;
    const submodules = await resolveSubmodules(listed.value, {
      admitted: request.submodules,
      fetch: (path, from) => fetch(directoryOf(target, path), from),
      pushed: pushed && repository,
      repositoryOf: (path) => ({ git, directory: directoryOf(target, path), signal }),
      collidingNames,
    });
    if (signal.aborted) return withdrawn(origin);
    if (!submodules.ok) return submodules;
    const listings = [listed.value, ...submodules.value.listings];
    const size = listings.reduce((count, { entries }) => count + entries.length, 0);
    if (size > ENTRIES_LIMIT) {
      return refused(refusal('source-too-large', `The tree and its submodules hold more than ${ENTRIES_LIMIT} files.`));
    }
    lastListings = { tree: commit.tree, listings };
    if (size >= KNOWN.fromFiles) keepNewest(knownDirectories, target, known, KNOWN.targets);
    const facts: SourceFacts = {
      origin,
      ref,
      selection,
      objectFormat: format,
      commit: commit.id,
      tree: commit.tree,
      recipePath: recipeAt,
      recipeBlob,
      recipeDigest: digestBytes(content),
      gitlinks: submodules.value.gitlinks,
      lfsPointers,
      ...(request.outsideLinks !== undefined && { outsideLinks: request.outsideLinks }),
      authorization: request.authorization,
      minimumRevision,
    };
    options.subjects?.keep(target, commit.id, subject ?? '');
    return ok({ facts, recipe: content.toString('base64'), fetchMs, versionFiles });
  }

  /** The repositories that a plan froze, starting with the top-level one. */
  const partsOf = (
    { directoryOf }: Opened,
    target: string,
    { origin, ref, commit, tree, gitlinks }: SourceFacts,
    directory = directoryOf(target),
  ): readonly TreePart[] => [
    { origin, ref, commit, tree, base: '', directory },
    ...gitlinks.map((link: Gitlink) => ({
      ...link,
      base: `${link.path}/`,
      directory: link.origin === PUSHED_ORIGIN ? directory : directoryOf(target, link.path),
    })),
  ];

  async function stage(
    { git }: Opened,
    {
      target,
      facts,
      parts,
    }: { readonly target: string; readonly facts: SourceFacts; readonly parts: readonly TreePart[] },
    stageName: string,
    signal: AbortSignal,
    listener?: TreeListener,
  ) {
    const { tree } = stagePaths(stages, stageName);
    const copy = () =>
      asOutcome(facts.origin, async (): Promise<Outcome<readonly string[]>> => {
        const known =
          lastListings?.tree === facts.tree ? ok(lastListings.listings) : await listParts(git, parts, signal);
        return known.ok ? copyParts(git, parts, known.value, facts, { tree, listener }, signal) : known;
      });
    let copied = await copy();
    if (!copied.ok && copied.refusal.code === 'source-unreachable' && (await readdir(tree)).length === 0) {
      // A cache may be deleted at any time, so fetch the plan's frozen sources again.
      lastListings = null;
      for (const part of parts.filter(({ origin }) => origin !== PUSHED_ORIGIN)) {
        const fetched = await fetchOrigin(git, { ...part, target }, options.privateOrigins, signal);
        if (!fetched.ok) return fetched;
      }
      copied = await copy();
    }
    lastListings = null;
    if (!copied.ok) return copied;
    // I2: verify the tree as it is on disk, rather than trusting the writes. A listed file is verified when installed.
    const onDisk = listener !== undefined ? facts.tree : await treeIdOf(tree, facts);
    if (onDisk === facts.tree) {
      for (const link of copied.value) await unlinkIfThere(join(tree, link));
      return ok(verifiedTreeDigest(facts));
    }
    return refused(
      refusal('stage-mismatch', `The staged copy of ${facts.commit} has the tree ${onDisk}, the plan ${facts.tree}.`),
    );
  }

  const opened = <T>(
    { origin, target }: { readonly origin: string; readonly target?: string },
    signal: AbortSignal,
    work: (opened: Opened) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> =>
    asOutcome(origin, async () => {
      const now = await open(signal, target);
      if (signal.aborted) return withdrawn(origin);
      return now.ok ? work(now.value) : now;
    });
  /** Gives `work` a directory among the object caches that no target has, and that no other call uses meanwhile. */
  const inScratch = <T>(origin: string, signal: AbortSignal, work: (scratch: Repository) => Promise<Outcome<T>>) => {
    const name = `_${digestBytes(origin).slice('sha256:'.length)}`;
    return looks.take(name, () =>
      opened({ origin }, signal, ({ git, directoryOf }) => work({ git, directory: directoryOf(name), signal })),
    );
  };
  return {
    readFolders: (request, use, signal) => inScratch(request.origin, signal, (at) => readFolders(at, request, use)),
    merge: (texts, signal) => inScratch('the merge', signal, (at) => mergeTexts(at, texts)),
    async reader(signal) {
      const now = await open(signal);
      return now.ok ? ok(now.value.git.reader) : now;
    },
    readable: (origin, signal) => opened({ origin }, signal, ({ git }) => readable(git, origin, signal)),
    heads: (request, signal) =>
      opened({ origin: request.origin }, signal, ({ git }) => listHeads(git, request, options.privateOrigins, signal)),
    changes: (request, signal) =>
      opened(request, signal, ({ git, directoryOf }) => {
        // No submodule has this path.
        const directory = directoryOf(request.target, request.branches ? '/branches' : null);
        return listChanges({ git, directory, signal }, request, options.privateOrigins);
      }),
    bundle: (target, file, signal) =>
      opened<'written' | 'absent'>({ origin: target, target }, signal, async ({ git, directoryOf }) => {
        const directory = directoryOf(target);
        return existsSync(directory) ? writeBundle({ git, directory, signal }, file) : ok('absent');
      }),
    packFetched: (wanted, use, signal) =>
      opened({ origin: wanted.target, target: wanted.target }, signal, async ({ git, directoryOf }) => {
        const repository = { git, directory: directoryOf(wanted.target), signal };
        return (await packObjects(repository, wanted, (pack) => use(pack, []))) ?? notPushed(wanted);
      }),
    cachedRecipe: (target, { origin, recipeBlob }, signal) =>
      opened({ origin, target }, signal, async ({ git, directoryOf, caches }) => {
        const directory = origin === PUSHED_ORIGIN ? join(caches, `${target}.pushed/objects.git`) : directoryOf(target);
        const words = ['cat-file', 'blob', recipeBlob];
        const { exit, stdout } = await git.run({ directory, words, signal }, RECIPE_LIMIT_BYTES);
        return ok(exit === 0 ? stdout : null);
      }),
    look: (asked, use, signal) =>
      looks.take('look', () =>
        opened({ origin: asked.origin }, signal, async ({ git, directoryOf }) => {
          // No target has this name.
          const directory = directoryOf('_look');
          if (lookedAt !== asked.origin) await removeTree(directory);
          lookedAt = asked.origin;
          const login = asked.target === undefined ? asked.login : options.privateOrigins;
          return lookAt(git, { ...asked, login, directory, ssh: options.privateOrigins?.ssh }, use, signal);
        }),
      ),
    ...pushes.port,
    addHistory: (target, facts, { stage: stageName, repositories }, signal) =>
      opened({ origin: facts.origin, target }, signal, (now) =>
        pushes.reading({ ...facts, target }, signal, (pushed) => {
          const all = partsOf(now, target, facts, pushed?.directory);
          const parts = all.filter(({ base }) => repositories.includes(base.slice(0, -1)));
          const { tree } = stagePaths(stages, stageName);
          return addHistories(
            now.git,
            { target, tree, parts, origins: options.privateOrigins, pushedTags: pushed?.tags ?? [] },
            signal,
          );
        }),
      ),
    resolve: (request, signal) =>
      opened(request, signal, (now) =>
        pushes.reading(request, signal, (pushed) => resolve(now, request, pushed, signal)),
      ),
    stage: (target, facts, stageName, signal, listener) =>
      opened({ origin: facts.origin, target }, signal, (now) =>
        pushes.reading({ ...facts, target }, signal, (pushed) =>
          stage(
            now,
            { target, facts, parts: partsOf(now, target, facts, pushed?.directory) },
            stageName,
            signal,
            listener,
          ),
        ),
      ),
  };
}

interface Opened {
  readonly git: Git;
  readonly caches: string;
  readonly directoryOf: (target: string, submodule?: string | null) => string;
}

const ownReading = (): Reading => ({ uid: process.geteuid?.() ?? -1, reader: null, originOwners: [] });

const malformed = (commit: string): Outcome<never> =>
  refused(refusal('source-commit-malformed', `The bytes of the commit ${commit} are not those of a proper commit.`));

/** Converts oversized or truncated git output into a refusal. Rethrows any other error. */
async function asOutcome<T>(origin: string, work: () => Promise<Outcome<T>>): Promise<Outcome<T>> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof GitOutputTooLarge) return refused(refusal('source-too-large', `${origin}: ${error.message}.`));
    if (error instanceof EndedEarly) return refused(refusal('source-unreachable', `${origin}: ${error.message}.`));
    throw error;
  }
}
