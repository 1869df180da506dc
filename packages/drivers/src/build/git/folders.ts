// Reads a few folders of a large repository. It fetches no history, and only the files that the caller asks for.
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { BatchReader } from './batch.ts';
import { makeCache } from './cache.ts';
import { transportOf } from './command.ts';
import { type PrivateOrigins, visitOrigin } from './fetch.ts';
import { answerOf, formatOf, type Repository } from './objects.ts';
import type { Way } from './opening.ts';
import { defaultBranch, HEAD, remoteHead, unreachable, unread, withdrawn } from './origin.ts';
import { complaintOf, type Visit } from './remote.ts';
import { wayTo } from './way.ts';

const LISTING_LIMIT_BYTES = 4 * 1_024 ** 2;
/** A line of `git ls-tree` for a regular file. Links and submodules have other modes. */
const REGULAR_FILE = /^100(?:644|755) blob (\w+)\t(.+)$/s;
const FETCH = 'fetch --quiet --no-tags --no-write-fetch-head --no-recurse-submodules --no-auto-maintenance'.split(' ');
const SHALLOW = '--depth=1';
/** A file then comes only if its id is asked for. A server without filters sends all files anyway. */
const COMMIT_ID = /^[\da-f]{40}$/;
const NO_FILES = '--filter=blob:none';
/** A local repository allows no filter unless it is told to. */
const FILTERING_UPLOAD = '--upload-pack=git -c uploadpack.allowFilter=true upload-pack';

export interface FoldersRequest {
  readonly origin: string;
  /** A ref, or the id of a commit. `null` means the default branch. */
  readonly ref: string | null;
  readonly folders: readonly string[];
  /** If the ref still points to this commit, nothing is fetched. */
  readonly knownCommit: string | null;
  /** The only credential that the origin gets. */
  readonly login: Omit<PrivateOrigins, 'ssh'>;
}

export interface FoldersView {
  readonly commit: string;
  /** Git's id of each regular file below the folders, by its path. */
  readonly files: ReadonlyMap<string, string>;
  /** Fetches these files, and passes on each one that is within the limit. */
  read(
    ids: readonly string[],
    limitBytes: number,
    take: (id: string, content: Buffer) => Promise<void> | void,
  ): Promise<Outcome<unknown>>;
}

export type FoldersUse = (view: FoldersView) => Promise<Outcome<unknown>>;

/** Calls `use` with the ref's newest commit. `directory` holds the objects meanwhile, and is deleted afterwards. */
export async function readFolders(
  { git, directory, signal }: Repository,
  request: FoldersRequest,
  use: FoldersUse,
): Promise<Outcome<unknown>> {
  const { origin, folders, knownCommit, login } = request;
  const way = await wayTo(git, origin, signal);
  if (!way.ok) return way;

  const fetch: Visit['fetch'] = async (connected, url) => {
    const ref = request.ref === null ? await defaultBranch(connected, origin, signal, url) : ok(request.ref);
    if (!ref.ok) return ref;
    const head = COMMIT_ID.test(ref.value)
      ? ok(ref.value)
      : await remoteHead(connected, { origin, ref: ref.value, url }, way.value, signal);
    if (!head.ok || head.value === knownCommit) return head.ok ? ok('fetched') : head;

    const repository = { git: connected, directory, signal };
    const remote = { origin, url, way: way.value };
    const made = await makeEmpty(repository, origin, head.value);
    const fetched = made.ok
      ? await fetchFrom(repository, remote, [`+${ref.value}:${HEAD}`], [SHALLOW, NO_FILES])
      : made;
    const listed = fetched.ok ? await listFolders(repository, origin, folders) : fetched;
    if (!listed.ok) return listed;
    const used = await use({
      ...listed.value,
      async read(ids, limitBytes, take) {
        const filled = ids.length === 0 ? ok(null) : await fetchFiles(repository, remote, listed.value.commit, ids);
        if (!filled.ok) return filled;
        await readObjects(repository, ids, limitBytes, take);
        // An aborted stream ends quietly, and the caller must not take the files so far for all.
        return signal.aborted ? withdrawn(origin) : filled;
      },
    });
    return used.ok ? ok('fetched') : used;
  };
  const origins = { ...login, ssh: { find: () => null, keys: '/nonexistent' } };
  try {
    return await visitOrigin({ git, target: 'SERVICE', origin, fetch, signal }, origins);
  } finally {
    await removeTree(directory);
  }
}

async function makeEmpty({ git, directory, signal }: Repository, origin: string, commit: string) {
  await removeTree(directory);
  await makeCache(directory, git.reader.account);
  const format = `--object-format=${formatOf(commit)}`;
  const words = ['init', '--bare', '--quiet', '--template=', format, '--end-of-options', directory];
  const { exit, stderr } = await git.run({ directory: null, words, signal }, 256);
  return exit === 0 ? ok(null) : unreachable(origin, stderr, signal);
}

interface Remote {
  readonly origin: string;
  readonly url: string;
  readonly way: Way;
}

/** Fetches files by their ids, as a partial clone does. If an old server refuses that, takes the whole commit. */
async function fetchFiles(repository: Repository, remote: Remote, commit: string, ids: readonly string[]) {
  const fetched = await fetchFrom(repository, remote, ids, [NO_FILES]);
  if (!complaintOf(fetched).includes('unadvertised object')) return fetched;
  const made = await makeEmpty(repository, remote.origin, commit);
  return made.ok ? fetchFrom(repository, remote, [commit], [SHALLOW]) : made;
}

async function fetchFrom(
  { git, directory, signal }: Repository,
  { origin, url, way }: Remote,
  wanted: readonly string[],
  options: readonly string[],
): Promise<Outcome<unknown>> {
  const transport = transportOf(origin);
  const settings = [`remote.origin.url=${url}`, 'fetch.negotiationAlgorithm=noop'].flatMap((one) => ['-c', one]);
  const upload = transport === 'file' ? [FILTERING_UPLOAD] : [];
  const words = [...settings, ...FETCH, ...upload, ...options, '--stdin', 'origin'];
  const input = wanted.map((line) => `${line}\n`);
  const { exit, stderr } = await git.run({ directory, transport, way, words, input, signal }, LISTING_LIMIT_BYTES);
  return exit === 0 ? ok(null) : unread(git, origin, way, stderr, signal);
}

async function listFolders(
  { git, directory, signal }: Repository,
  origin: string,
  folders: readonly string[],
): Promise<Outcome<Pick<FoldersView, 'commit' | 'files'>>> {
  const run = (...words: string[]) => git.run({ directory, words, signal }, LISTING_LIMIT_BYTES);
  const commit = (await run('rev-parse', '--verify', `${HEAD}^{commit}`)).stdout.toString().trim();
  if (commit === '') return refused(refusal('source-commit-missing', `The ref of ${origin} leads to no commit.`));
  const { exit, stdout, stderr } = await run('ls-tree', '-r', '-z', commit, '--', ...folders);
  if (exit !== 0) return unreachable(origin, stderr, signal);
  const files = new Map<string, string>();
  for (const line of stdout.toString().split('\0')) {
    const [, id, path] = REGULAR_FILE.exec(line) ?? [];
    if (id !== undefined && path !== undefined) files.set(path, id);
  }
  return ok({ commit, files });
}

async function readObjects(
  { git, directory, signal }: Repository,
  ids: readonly string[],
  limitBytes: number,
  take: Parameters<FoldersView['read']>[2],
): Promise<void> {
  const input = ids.map((id) => `${id}\n`);
  await git.stream({ directory, words: ['cat-file', '--batch'], input, signal }, async (stdout) => {
    const reader = new BatchReader(stdout);
    for (const id of ids) {
      const content = (await answerOf(reader, limitBytes))?.content;
      if (content) await take(id, content);
    }
  });
}
