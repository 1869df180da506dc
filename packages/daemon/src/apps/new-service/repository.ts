// Reads the repository that somebody has named in the page.
import { join, posix, resolve } from 'node:path';
import type { RepositoryLook, RepositoryWishes } from '@idunn/client';
import { parseOrigin } from '@idunn/config';
import type { CommitView } from '@idunn/drivers';
import { type Facts, nameOfFolder, pathsOf, projectChoices, RECIPE, readSources } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { sharedAccessFor } from '../shared/git.ts';
import { accessOf, type DraftAccess, inForm } from './access.ts';

const RECIPE_LIMIT_BYTES = 262_144;

interface Deps {
  readonly context: DaemonContext;
  readonly drivers: Pick<Drivers, 'source' | 'hosts'>;
  readonly isInvited?: boolean;
}

/** Reads the head of the branch as the fleet's Git user. */
export async function openRepository<T>(
  { context, drivers, isInvited }: Deps,
  wishes: RepositoryWishes,
  use: (view: CommitView) => Promise<T>,
  signal: AbortSignal,
): Promise<Outcome<{ readonly origin: string; readonly access: DraftAccess; readonly found: T }>> {
  const { root, home } = context.machine.account;
  // Do not expand ~ for a root daemon, because the operator hardly means root's home.
  const typed = !root && wishes.origin.startsWith('~/') ? join(home, wishes.origin.slice(2)) : wishes.origin;
  const transport = parseOrigin(typed.startsWith('/') ? resolve(typed) : typed)?.transport;
  if (isInvited && transport !== 'https' && transport !== 'ssh') {
    const reason = 'This is not a Git host’s address. An invited person cannot deploy from a path on the server.';
    const remedy =
      'Push the repository to a Git host, and give its SSH address, or its https address without a password.';
    return refused(refusal('request-invalid', reason, { remedy }));
  }
  if (transport === undefined) {
    const remedy = 'Give an https address without a password, an SSH address, or a path that begins with a slash.';
    return refused(refusal('request-invalid', 'Idunn cannot read a repository by this name.', { remedy }));
  }
  const origin = transport === 'file' ? resolve(typed) : typed;
  const shared = await sharedAccessFor(context, wishes);
  if (!shared.ok) return shared;
  const access = accessOf(wishes, transport, shared.value);
  const ref = wishes.branch === undefined ? null : `refs/heads/${wishes.branch}`;
  const read = await drivers.source.look({ origin, ref, login: access.login }, use, signal);
  return read.ok ? ok({ origin, access, found: read.value }) : refused(inForm(read.refusal, access.deployKey));
}

/**
 * Finds out how a repository would be deployed. As for `idunn up`, a recipe comes first, then a compose file, and then
 * a Dockerfile.
 */
export async function lookAtRepository(
  deps: Deps,
  wishes: RepositoryWishes,
  signal: AbortSignal,
): Promise<Outcome<RepositoryLook>> {
  const opened = await openRepository(deps, wishes, async ({ files }) => files.map(({ path }) => path), signal);
  if (!opened.ok) return opened;
  const [{ origin, found: paths }, { directory = '' }] = [opened.value, wishes];
  const { choices, hasDefault } = projectChoices(paths, directory);
  const hasRecipe = paths.includes(posix.join(directory, RECIPE));
  const defaultChoice = hasDefault && !hasRecipe ? choices[0] : undefined;
  // Without Compose, a lone Dockerfile is left to a recipe, which can build it without Docker. A compose file has no
  // such fallback, because only Compose runs it as it is written.
  const lacksEngine =
    defaultChoice?.dockerfile !== undefined && (await deps.drivers.hosts.local.tryProjects()).kind !== 'usable';
  return ok({
    schema: 'idunn.repository/v1',
    target: nameOfFolder(posix.basename(directory || origin.replace(':', '/'), '.git')) || 'app',
    hasRecipe,
    choices: choices.map((choice) => [...pathsOf(choice)]),
    files: defaultChoice === undefined || lacksEngine ? [] : [...pathsOf(defaultChoice)],
  });
}

interface CommitFacts
  extends Pick<Facts, 'prefix' | 'tracked' | 'texts' | 'unread' | 'workspace' | 'compose'>,
    Pick<CommitView, 'ref' | 'commit'> {
  /** The text of the commit's own recipe. */
  readonly committed: string | null;
}

export async function readCommit({ ref, commit, files, read }: CommitView, prefix: string): Promise<CommitFacts> {
  const top = prefix === '' ? '' : `${prefix}/`;
  const pathsUnderPrefix = (all: typeof files) =>
    all.flatMap(({ path }) => (path.startsWith(top) ? [path.slice(top.length)] : []));
  const tracked = pathsUnderPrefix(files);
  const executable = pathsUnderPrefix(files.filter(({ mode }) => mode === '100755'));
  const everything = () => Promise.resolve(files.map(({ path }) => path));
  const sources = await readSources({ prefix, tracked, executable, everything, read });
  const committed = (await read(posix.join(prefix, RECIPE), RECIPE_LIMIT_BYTES))?.toString('utf8') ?? null;
  return { ref, commit, prefix, tracked, ...sources, committed };
}
