import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { closedTo, foreign, unreadable, unreadableIn } from './barred.ts';
import { makeCache } from './cache.ts';
import { NOWHERE, transportOf } from './command.ts';
import { formatOf } from './objects.ts';
import type { Way } from './opening.ts';
import type { Git } from './process.ts';
import { firstShut, wayTo } from './way.ts';

const REFS_LIMIT_BYTES = 1_048_576;
const MAKE_WHOLE = 'git fetch --refetch --no-filter';
/** Where the admitted ref is kept in an object cache. */
export const HEAD = 'refs/idunn/head';

export interface Origin {
  readonly origin: string;
  readonly ref: string;
}

/**
 * Fetches the ref's history into a bare object cache. Nothing is transferred if it is already there. `url` is the
 * origin as passed to git.
 */
export async function fetchHead(
  git: Git,
  directory: string,
  { origin, ref }: Origin,
  signal: AbortSignal,
  url = origin,
): Promise<Outcome<'fetched'>> {
  const words = [
    'fetch',
    '--quiet',
    '--force',
    '--no-tags',
    '--no-write-fetch-head',
    '--no-recurse-submodules',
    '--no-auto-maintenance',
    '--end-of-options',
    url,
    `+${ref}:${HEAD}`,
  ];

  const access = await wayTo(git, origin, signal);
  if (!access.ok) return access;
  const way = access.value;
  const fetch = () => git.run({ directory, transport: transportOf(origin), way, words, signal }, REFS_LIMIT_BYTES);
  // For an origin that was fetched before, skip the separate ref check: a fetch asks for the ref first anyway (F1).
  if (existsSync(join(directory, 'HEAD'))) {
    const refetched = await fetch();
    if (isShallow(refetched.stderr)) return refuseShallow(origin);
    if (refetched.exit === 0) return ok('fetched');
  }

  // Before the first fetch, and after a failed one, ask the origin for the ref.
  const head = await remoteHead(git, { origin, ref, url }, way, signal);
  if (!head.ok) return head;
  await makeCache(directory, git.reader.account);
  const format = formatOf(head.value);
  const init = ['init', '--bare', '--quiet', '--template=', `--object-format=${format}`, '--end-of-options', directory];
  const initialized = await git.run({ directory: null, words: init, signal }, 256);
  if (initialized.exit !== 0) return unreachable(origin, initialized.stderr, signal);
  const fetched = await fetch();
  if (isShallow(fetched.stderr)) return refuseShallow(origin);
  return fetched.exit === 0 ? ok('fetched') : unread(git, origin, way, fetched.stderr, signal);
}

/** Whether the refs of a local origin can be listed. */
export async function readable(git: Git, origin: string, signal: AbortSignal): Promise<Outcome<'readable'>> {
  const transport = transportOf(origin);
  if (transport !== 'file') return ok('readable');
  const way = await wayTo(git, origin, signal);
  if (!way.ok) return way;
  const words = ['ls-remote', '--quiet', '--end-of-options', origin, 'HEAD'];
  const call = { directory: NOWHERE, transport, way: way.value, words, signal };
  const { exit, stderr } = await git.run(call, REFS_LIMIT_BYTES);
  return exit === 0 ? ok('readable') : unread(git, origin, way.value, stderr, signal);
}

/** The branch that the origin's HEAD names. */
export async function defaultBranch(
  git: Git,
  origin: string,
  signal: AbortSignal,
  url: string,
): Promise<Outcome<string>> {
  const way = await wayTo(git, origin, signal);
  if (!way.ok) return way;
  const words = ['ls-remote', '--symref', '--end-of-options', url, 'HEAD'];
  const call = { directory: NOWHERE, transport: transportOf(origin), way: way.value, words, signal };
  const { exit, stdout, stderr } = await git.run(call, REFS_LIMIT_BYTES);
  // Leave the error to the fetch, which follows redirects and explains a server's refusal better.
  if (exit !== 0 && call.transport !== 'file') return ok('refs/heads/main');
  if (exit !== 0) return unread(git, origin, way.value, stderr, signal);
  const [, ref] = /^ref: (refs\/heads\/\S+)\tHEAD$/m.exec(stdout.toString('utf8')) ?? [];
  if (ref !== undefined) return ok(ref);
  const remedy = 'Commit the program on a branch, or name the branch.';
  return refused(refusal('source-ref-missing', `${origin} has no commit, or is on no branch.`, { remedy }));
}

/** The commit that the ref points to at the origin. Checked before anything is fetched (F1). */
export async function remoteHead(
  git: Git,
  { origin, ref, url }: Origin & { readonly url: string },
  way: Way,
  signal: AbortSignal,
): Promise<Outcome<string>> {
  const words = ['ls-remote', '--quiet', '--end-of-options', url, ref];
  const call = { directory: NOWHERE, transport: transportOf(origin), way, words, signal };
  const { exit, stdout, stderr } = await git.run(call, REFS_LIMIT_BYTES);
  if (exit !== 0) return unread(git, origin, way, stderr, signal);
  for (const line of stdout.toString('utf8').split('\n')) {
    const [id, name] = line.split('\t');
    if (name === ref && id !== undefined) return ok(id);
  }
  return refused(refusal('source-ref-missing', `${origin} has no ${ref}.`));
}

/** For a shallow origin, git leaves the ref unchanged, prints a warning and exits with 0. */
const isShallow = (stderr: string): boolean => /because shallow roots are not allowed to be updated/.test(stderr);

const refuseShallow = (origin: string): Outcome<never> =>
  refused(refusal('source-shallow', `${origin} is a shallow repository: it does not hold the history of its commits.`));

export const withdrawn = (origin: string): Outcome<never> =>
  refused(refusal('work-aborted', `Reading ${origin} was withdrawn.`));

/** The refusal for an origin that could not be read. Names the path that blocks the reader, if there is one. */
export async function unread(
  git: Git,
  origin: string,
  { repository, opening }: Way,
  stderr: string,
  signal: AbortSignal,
): Promise<Outcome<never>> {
  if (transportOf(origin) === 'file' && /promisor remote|lazy fetching disabled/.test(stderr)) {
    const reason = `${origin} is a partial clone: it lacks files of its history, and Idunn needs them all.`;
    const remedy = `Clone it again without --filter, or run there: ${MAKE_WHOLE}`;
    return refused(refusal('source-shallow', reason, { remedy, detail: { stderr } }));
  }

  const { account } = git.reader;
  if (account !== null && !signal.aborted) {
    if (opening !== null && stderr.startsWith('bwrap:')) return closedTo(account, opening.closed, origin, true, stderr);
    if (repository === null) return unreachable(origin, stderr, signal, account.name);
    const permissionRefusal = await unreadableIn(repository, origin, account, stderr);
    if (permissionRefusal !== null) return permissionRefusal;
    const mayBeDeniedByAcl = opening === null && !isForeign(stderr);
    const aclDenial = mayBeDeniedByAcl ? await firstShut(git, repository, signal) : null;
    if (aclDenial?.kind === 'directory') return closedTo(account, aclDenial.path, origin, false, stderr);
    if (aclDenial?.kind === 'part') return unreadable(account, aclDenial.path, { repository, origin }, stderr);
  }
  return unreachable(origin, stderr, signal, account?.name);
}

const isForeign = (stderr: string): boolean => /detected dubious ownership/.test(stderr);

/** `reader` is the user that Git ran as, unless that is the daemon's user. */
export function unreachable(origin: string, stderr: string, signal: AbortSignal, reader?: string): Outcome<never> {
  if (signal.aborted) return withdrawn(origin);
  if (isForeign(stderr)) return foreign(origin, stderr);
  const [firstLine = 'git gave no reason'] = stderr.split(/\r?\n/);
  const by = reader === undefined ? '' : ` as ${reader}`;
  return refused(
    refusal('source-unreachable', `${origin} could not be read${by}: ${firstLine}`, { detail: { stderr } }),
  );
}
