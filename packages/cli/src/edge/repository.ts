import { execFile } from 'node:child_process';
import { access, constants, readFile, realpath, stat } from 'node:fs/promises';
import { delimiter, isAbsolute, join, posix } from 'node:path';
import { promisify } from 'node:util';
import { type Answer, answered, declined } from '@idunn/client';
import { decodeText, NETWORK_VARIABLES } from '@idunn/kernel';
import { controlGroups } from '../doctor/programs.ts';
import type { Facts, SourceText, Workspace } from '../init/facts.ts';
import { LOCKFILES } from '../init/guess/package-manager.ts';
import { findWorkspace, WORKSPACE_FILES } from '../init/workspace.ts';

const run = promisify(execFile);
const ANSWER_MS = 20_000;
const OUTPUT_BYTES = 64 * 1024 * 1024;

/** Limits of what is read: enough to see how a program is started, never a whole monorepo. */
const READ = { files: 600, fileBytes: 256 * 1024, bytes: 16 * 1024 * 1024 };
const MANIFESTS =
  /(?:^|\/)(?:package\.json|pyproject\.toml|requirements\.txt|go\.mod|pom\.xml|build\.gradle(?:\.kts)?|Procfile)$/;
const SITE_SETTINGS = /^(?:config\/_default\/)?(?:hugo|config)\.(?:toml|ya?ml|json)$/;
const CODE = /\.(?:[cm]?[jt]sx?|py|go|java|kt|rb|sh)$/;
const NOT_OURS = /(?:^|\/)(?:node_modules|vendor|third_party|dist|\.venv|venv)\//;
/** What steps and start scripts of common kinds are run by. */
const PROGRAMS = [
  'node',
  'npm',
  'pnpm',
  'yarn',
  'python3',
  'go',
  'java',
  'mvn',
  'gradle',
  'ruby',
  'perl',
  'php',
  'hugo',
  'deno',
  'bun',
  'sh',
  'bash',
];
const DATABASES = ['*.db', '*.sqlite', '*.sqlite3'];

/** Looks at a repository and at the programs of this machine. Only reads. Git runs as `owner`, if given. */
export async function readFacts(
  directory: string,
  variable: (name: string) => string | undefined,
  interpreter: string | undefined,
  owner?: { readonly uid: number; readonly gid: number },
): Promise<Answer<Facts>> {
  // A monitor of the repository's settings is a program of somebody else.
  const own = ['-c', 'core.fsmonitor=', '-C', directory];
  const as = owner === undefined ? {} : { ...owner, cwd: '/', env: { PATH: variable('PATH') } };
  const git = async (...words: string[]): Promise<string> =>
    (await run('git', [...own, ...words], { ...as, timeout: ANSWER_MS, maxBuffer: OUTPUT_BYTES })).stdout;
  const line = async (...words: string[]): Promise<string | null> =>
    (await git(...words).catch(() => '')).trim() || null;
  const repository = await line('rev-parse', '--show-toplevel');
  const commit = await line('rev-parse', '--verify', 'HEAD');
  const ref = await line('symbolic-ref', '--quiet', 'HEAD');
  if (repository === null || commit === null || ref === null) {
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
  const listed = async (...words: string[]): Promise<string[]> =>
    (await git('ls-files', '-z', ...words).catch(() => '')).split('\0').filter((file) => file !== '');
  const tracked = await listed();
  const executable = (await listed('--stage')).flatMap((entry) => /^100755 .*\t([^]*)$/.exec(entry)?.[1] ?? []);
  const remote = await line('remote', 'get-url', 'origin');
  const prefix = ((await line('rev-parse', '--show-prefix')) ?? '').replace(/\/$/, '');
  const mayBeMember =
    prefix !== '' && tracked.includes('package.json') && !LOCKFILES.some((one) => tracked.includes(one));
  const everything = mayBeMember ? await listed('--full-name', '--', ':/') : [];
  const manifests = await readTexts(repository, everything, (file) => WORKSPACE_FILES.test(file));
  const workspace = findWorkspace(prefix, everything, manifests);
  const executables = new Set(executable);
  const isTelling = (file: string): boolean =>
    MANIFESTS.test(file) || SITE_SETTINGS.test(file) || CODE.test(file) || executables.has(file);
  // The code that opens the database or reads a variable may be in a package of the workspace.
  const shared = workspace === null ? [] : sharedFiles(workspace, prefix, everything);
  return answered({
    repository,
    prefix,
    ...(workspace === null ? {} : { workspace }),
    commit,
    ref,
    remote: remote === null ? null : withoutPassword(remote),
    tracked,
    changed: await listed('--modified'),
    untracked: await listed('--others', '--exclude=node_modules', '--', ...DATABASES),
    texts: [
      ...(await readTexts(directory, tracked, isTelling)),
      ...(await readTexts(directory, shared, (file) => /\.[cm]?[jt]sx?$/.test(file))),
    ],
    programs: await findPrograms([...PROGRAMS, ...(interpreter === undefined ? [] : [interpreter])], variable('PATH')),
    // What has a password in it belongs into no file of the fleet.
    network: NETWORK_VARIABLES.flatMap((name) => {
      const value = variable(name) ?? '';
      return value === '' || value.includes('@') ? [] : [[name, value] as const];
    }),
    controlGroups: (await controlGroups()).verdict === 'good',
  });
}

/** The files of the packages that the program runs with, from its own directory. */
const sharedFiles = ({ needed }: Workspace, prefix: string, everything: readonly string[]): readonly string[] =>
  needed
    .filter(({ atRunTime }) => atRunTime)
    .flatMap(({ path }) => everything.filter((file) => file.startsWith(`${posix.join(prefix, path)}/`)))
    .map((file) => posix.relative(`/${prefix}`, `/${file}`));

/** A token in the address belongs into no file of the fleet. */
function withoutPassword(remote: string): string | null {
  if (remote.startsWith('https://')) return remote.replace(/^https:\/\/.*@/, 'https://');
  return /^(?:ssh:\/\/(?:[\w.+-]+@)?[^@]+|[\w.+-]+@[\w.-]+:[^@]+)$/.test(remote) ? remote : null;
}

async function readTexts(
  directory: string,
  tracked: readonly string[],
  isWanted: (file: string) => boolean,
): Promise<SourceText[]> {
  const wanted = tracked
    .filter((file) => !NOT_OURS.test(file) && isWanted(file))
    .toSorted((a, b) => depth(a) - depth(b) || (a < b ? -1 : 1));
  const texts: SourceText[] = [];
  let bytes = 0;
  for (const file of wanted.slice(0, READ.files)) {
    const found = await stat(join(directory, file)).catch(() => null);
    if (found?.isFile() !== true || found.size > READ.fileBytes || bytes + found.size > READ.bytes) continue;
    bytes += found.size;
    const source = await readFile(join(directory, file));
    const decoded = decodeText(source);
    // Guesses rest on words that are the same in most encodings, so a source in an old one still says enough.
    texts.push({ path: file, text: 'fault' in decoded ? source.toString('utf8') : decoded.text });
  }
  return texts;
}

const depth = (file: string): number => file.split('/').length;

/** How an interpreter says which file it really is: one on the path may be a shim that a version manager put there. */
const OWN_FILE: Readonly<Record<string, readonly string[]>> = {
  node: ['-p', 'process.execPath'],
  python3: ['-c', 'import os, sys; print(os.path.realpath(sys.executable))'],
};

async function findPrograms(
  names: readonly string[],
  path: string | undefined,
): Promise<Record<string, string | null>> {
  const found = names.map(async (name): Promise<[string, string | null]> => {
    const file = await onPath(name, path);
    const ask = OWN_FILE[name];
    if (file === null || ask === undefined) return [name, file];
    const said = await run(file, [...ask], { timeout: ANSWER_MS }).then(
      ({ stdout }) => stdout.trim(),
      () => '',
    );
    return [name, isAbsolute(said) ? await realpath(said).catch(() => file) : file];
  });
  return Object.fromEntries(await Promise.all(found));
}

async function onPath(name: string, path = '/usr/local/bin:/usr/bin:/bin'): Promise<string | null> {
  if (name.includes('/')) return null;
  for (const directory of path.split(delimiter)) {
    if (!isAbsolute(directory)) continue;
    const file = join(directory, name);
    const runs = await access(file, constants.X_OK).then(
      () => true,
      () => false,
    );
    if (runs) return file;
  }
  return null;
}
