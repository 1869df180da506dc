import { readFile, realpath, stat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import { type ComposeRequest, type Facts, RECIPE, readMachine, readSources } from '@idunn/init';
import { outputOf } from '@idunn/kernel/programs';
import { controlGroups } from '../doctor/programs.ts';

const ANSWER_MS = 20_000;
const OUTPUT_BYTES = 64 * 1024 * 1024;

const DATABASES = ['*.db', '*.sqlite', '*.sqlite3'];

type MachineFacts = Pick<Facts, keyof Awaited<ReturnType<typeof readMachine>> | 'controlGroups'>;
export type RepositoryFacts = Omit<Facts, keyof MachineFacts>;

/** Inspects this machine's programs. Read-only. */
export const readPrograms = async (
  variable: (name: string) => string | undefined,
  interpreter?: string,
): Promise<MachineFacts> => ({
  ...(await readMachine(variable, interpreter)),
  controlGroups: (await controlGroups()).verdict === 'good',
});

/** Inspects a repository. Read-only. Git runs as `owner`, if given. */
export async function readRepository(
  directory: string,
  variable: (name: string) => string | undefined,
  owner?: { readonly uid: number; readonly gid: number },
  compose?: ComposeRequest,
): Promise<Answer<RepositoryFacts>> {
  // Turn off fsmonitor, because the repository's settings could use it to run another user's program.
  const gitOptions = ['-c', 'core.fsmonitor=', '-C', directory];
  const runAs = owner === undefined ? {} : { ...owner, cwd: '/', env: { PATH: variable('PATH') } };
  const git = (...words: string[]): Promise<string> =>
    outputOf('git', [...gitOptions, ...words], { ...runAs, limitMs: ANSWER_MS, limitBytes: OUTPUT_BYTES });
  const gitLine = async (...words: string[]): Promise<string | null> =>
    (await git(...words).catch(() => '')).trim() || null;

  const repository = await gitLine('rev-parse', '--show-toplevel');
  const commit = await gitLine('rev-parse', '--verify', 'HEAD');
  // Ready-made images need no branch, so allow a detached HEAD here. The proposal refuses it for anything else.
  const ref = (await gitLine('symbolic-ref', '--quiet', 'HEAD')) ?? (compose ? '' : null);
  if (repository === null || commit === null || ref === null) {
    const folder = repository === null || commit === null ? compose && (await readFolder(directory, compose)) : null;
    if (folder) return answered(folder);
    const lacks =
      repository === null
        ? 'is not in a Git work tree'
        : commit === null
          ? 'has no commit yet'
          : 'is on no branch (a detached HEAD)';
    return declined(
      'init-repository-unusable',
      `${directory} ${lacks}`,
      'Run git init, commit the program on a branch, and run idunn init again.',
    );
  }

  const listFiles = async (...words: string[]): Promise<string[]> =>
    (await git('ls-files', '-z', ...words).catch(() => '')).split('\0').filter((file) => file !== '');
  const tracked = await listFiles();
  const executable = (await listFiles('--stage')).flatMap((entry) => /^100755 .*\t([^]*)$/.exec(entry)?.[1] ?? []);
  const remote = await gitLine('remote', 'get-url', 'origin');
  const prefix = ((await gitLine('rev-parse', '--show-prefix')) ?? '').replace(/\/$/, '');
  const everything = () => listFiles('--full-name', '--', ':/');
  // Ask without --verbose first, because with it Git also reports a rule that un-ignores the file.
  const rule = (await gitLine('check-ignore', RECIPE)) && (await gitLine('check-ignore', '--verbose', RECIPE));
  return answered({
    ...(rule && { recipeIgnoredBy: rule.slice(0, rule.lastIndexOf('\t')) }),
    repository,
    prefix,
    commit,
    ref,
    remote: remote === null ? null : withoutPassword(remote),
    tracked,
    changed: await listFiles('--modified'),
    untracked: await listFiles('--others', '--exclude=node_modules', '--', ...DATABASES),
    ...(await readSources({ prefix, tracked, executable, everything, read: readerIn(repository), compose })),
  });
}

/** Reads a folder without a commit. Only one with a compose file is usable, since ready-made images need no source. */
async function readFolder(directory: string, request: ComposeRequest): Promise<RepositoryFacts | null> {
  const none = { prefix: '', tracked: [], untracked: [], commit: '', ref: '', remote: null };
  const tree = { ...none, executable: [], everything: async () => [], read: readerIn(directory), compose: request };
  const sources = await readSources(tree);
  return sources.compose === undefined ? null : { ...none, ...sources, repository: directory };
}

/**
 * Returns a reader for the files below `top`. It gives `null` for a path or link that leads outside or into `.git`, so
 * that a repository cannot reach the operator's other files (I11).
 */
export const readerIn =
  (top: string) =>
  async (file: string, limitBytes: number): Promise<Buffer | null> => {
    const real = await realpath(join(top, file)).catch(() => null);
    if (real === null || /^\.\.(?:\/|$)|(?:^|\/)\.git\//.test(relative(await realpath(top), real))) return null;
    const stats = await stat(real);
    return stats.isFile() && stats.size <= limitBytes ? readFile(real).catch(() => null) : null;
  };

/**
 * Removes the login from an HTTPS remote, because a token must not end up in any of the fleet's files. Any other remote
 * is kept only if it is an SSH address without a password.
 */
function withoutPassword(remote: string): string | null {
  if (remote.startsWith('https://')) return remote.replace(/^https:\/\/.*@/, 'https://');
  return /^(?:ssh:\/\/(?:[\w.+-]+@)?[^@]+|[\w.+-]+@[\w.-]+:[^@]+)$/.test(remote) ? remote : null;
}
