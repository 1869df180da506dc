// The clone in which `idunn up` looks for a Compose project, and the service that it remembers for a directory.
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { join, posix, relative } from 'node:path';
import { runToEnd } from '@idunn/kernel/programs';

const OUTPUT_BYTES = 64 * 1024 * 1024;

export interface ProjectClone {
  readonly top: string;
  /** The user's working directory, relative to the top of the clone. */
  readonly prefix: string;
  /** The directory is no Git repository. Its files count as committed, except its env files. */
  readonly isFolder?: true;
  /** The files of HEAD. */
  committed(): Promise<readonly string[]>;
  /** The files that are neither in HEAD nor ignored. */
  uncommitted(): Promise<readonly string[]>;
  /** The files that Git tracks, with those of submodules. `null` for a folder without Git. */
  tracked(): Promise<readonly string[] | null>;
  /** The tracked files that differ from the commit although `git status` is clean: by Git LFS, or by hidden changes. */
  unlikeCommit(): Promise<{ readonly lfs: readonly string[]; readonly hidden: readonly string[] }>;
  hasAnyOf(commits: readonly string[]): Promise<boolean>;
  /** The service that was deployed from this directory or one above it. It is kept in the Git configuration. */
  service(): Promise<string | null>;
  rememberService(directory: string, name: string): Promise<void>;
}

const configKey = (directory: string): string => (directory === '.' ? 'idunn.service' : `idunn.${directory}.service`);

export function projectClone(top: string, directory: string): ProjectClone {
  const prefix = relative(top, directory).replaceAll('\\', '/');
  async function git(words: readonly string[], input = ''): Promise<string> {
    // Root runs Git as the owner of `.git`. Otherwise root could run a program that this user's settings name, or
    // become the owner of the user's files.
    const { uid, gid } = await stat(join(top, '.git'));
    const asOwner =
      process.geteuid?.() === 0 && uid !== 0 ? { uid, gid, env: { PATH: '/usr/local/bin:/usr/bin:/bin' } } : {};
    const args = ['--no-optional-locks', '-c', 'core.fsmonitor=', '-C', top, ...words];
    const { error, stdout } = await runToEnd('git', args, { ...asOwner, input, limitBytes: OUTPUT_BYTES });
    return error === null ? stdout : '';
  }
  const listed = async (...words: string[]) => (await git(words)).split('\0').filter((file) => file !== '');
  const committed = () => listed('ls-tree', '-r', '-z', '--name-only', 'HEAD');
  return {
    top,
    prefix,
    committed,
    async uncommitted() {
      const inHead = new Set(await committed());
      const all = await listed(
        'ls-files',
        '-z',
        '--cached',
        '--others',
        '--exclude-standard',
        '--exclude=node_modules',
      );
      return all.filter((file) => !inHead.has(file));
    },
    tracked: () => listed('ls-files', '-z', '--recurse-submodules'),
    async unlikeCommit() {
      const [lfs, entries] = await Promise.all([
        listed('ls-files', '-z', '--', ':(attr:filter=lfs)'),
        listed('ls-files', '-z', '-v', '--stage'),
      ]);
      const hidden: string[] = [];
      // `S` marks `--skip-worktree`, and a small letter `--assume-unchanged`. A sparse checkout lacks such files.
      for (const [, id, path = ''] of entries.map((entry) => /^[Sa-z] 100\d+ (\w+) \d\t(.*)/s.exec(entry) ?? [])) {
        if (id === undefined || !existsSync(join(top, path))) continue;
        if ((await git(['hash-object', '--', path])).trim() !== id) hidden.push(path);
      }
      return { lfs, hidden };
    },
    hasAnyOf: async (commits) =>
      (await git(['rev-list', '--no-walk', '--ignore-missing', '--stdin'], `${commits.join('\n')}\n`)) !== '',
    async service() {
      // Skip Git if the configuration has no `idunn` section. In a linked work tree, `.git` is a file and this read
      // fails, so Git is asked anyway.
      if (!/\[idunn\b/i.test(await readFile(join(top, '.git/config'), 'utf8').catch(() => '[idunn]'))) return null;
      for (let folder = prefix || '.'; ; folder = posix.dirname(folder)) {
        const name = (await git(['config', '--local', '--get', configKey(folder)])).trim();
        if (name !== '' || folder === '.') return name || null;
      }
    },
    rememberService: async (folder, name) => void (await git(['config', '--local', configKey(folder), name])),
  };
}
