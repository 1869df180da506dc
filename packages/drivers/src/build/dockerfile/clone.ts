// Makes a staged tree look like the clone in which somebody runs `docker build` or `docker compose up`.
import { chmod, lstat, mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import type { Outcome } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { mountModeOf } from '@idunn/kernel/text';
import type { SourceHistory } from '@idunn/release';
import { ignoringOf, inTree } from './context.ts';
import { type DockerfileFacts, mayRead } from './facts.ts';

const DIRECTORY_MODE = 0o755;
/** Each of these paths in `.git` is checked, because a `.dockerignore` may exclude `.git` but re-include a part. */
const GIT_PARTS = ['', '/HEAD', '/refs/heads', '/packed-refs', '/objects'];

/** One context of a build. Its paths are relative to the staged tree. */
export interface ContextUse {
  readonly context: string;
  /** The Dockerfile whose own ignore file applies. */
  readonly dockerfile: string | null;
  readonly facts: DockerfileFacts;
}

/** Whether a build would get the `.git` of this repository from a clone, and may read it. */
async function needsHistory(
  tree: string,
  { context, dockerfile, facts }: ContextUse,
  repository: string,
): Promise<boolean> {
  const git = join(repository, '.git');
  if (`${context}/`.startsWith(`${git}/`)) return true;
  const path = relative(join('/', context), join('/', git));
  if (path.startsWith('../') || !mayRead(facts, path)) return false;
  // Without a Dockerfile, pass a path that cannot exist. No staged tree has a file below `.git`.
  const rules = await ignoringOf(tree, dockerfile ?? join(git, 'none'), context);
  return !rules.ok || GIT_PARTS.some((part) => !rules.value.ignores(path + part));
}

async function neededRepositories({ tree, history, uses }: CloneFiles): Promise<readonly string[]> {
  const needed = new Set<string>();
  for (const repository of history?.repositories ?? []) {
    // Skip the repository if an earlier step has put a symlink at its path, or created its own `.git`.
    const root = join(tree, repository);
    if ((await inTree(tree, repository)) !== root || (await isThere(join(root, '.git')))) continue;
    for (const use of uses) if (await needsHistory(tree, use, repository)) needed.add(repository);
  }
  return [...needed];
}

const isThere = async (path: string): Promise<boolean> => (await lstat(path).catch(() => null)) !== null;

export interface CloneFiles {
  readonly tree: string;
  readonly history: SourceHistory | undefined;
  readonly uses: readonly ContextUse[];
  readonly uploads?: ReadonlyMap<string, Buffer>;
  /** The `mountModeText` of some uploads. `COPY` keeps a file's mode, and not its owner. */
  readonly modes?: Readonly<Record<string, string>> | undefined;
}

/** Runs `work` while the tree has its untracked files and its history. Neither becomes a part of the release. */
export async function asClone<T>(
  clone: CloneFiles,
  signal: AbortSignal,
  work: () => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const { tree, history, uploads = [], modes = {} } = clone;
  const repositories = await neededRepositories(clone);
  const added = repositories.map((repository) => join(tree, repository, '.git'));
  try {
    for (const [path, content] of uploads) {
      const file = join(tree, path);
      if (!file.startsWith(`${tree}/`) || (await isThere(file))) continue;
      added.push((await mkdir(dirname(file), { recursive: true })) ?? file);
      await writeFile(file, content, { flag: 'wx' });
      await chmod(file, modes[path] === undefined ? 0o644 : mountModeOf(modes[path]).mode);
    }
    const written = repositories.length === 0 ? null : await history?.addHistory(repositories, signal);
    if (written?.ok === false) return written;
    await openDirectories(tree);
    return await work();
  } finally {
    for (const path of added) await removeTree(path);
  }
}

/** Makes every directory readable. `COPY` keeps modes, so the daemon's umask could lock out the image's user. */
async function openDirectories(tree: string): Promise<void> {
  const open = async (directory: string): Promise<void> => {
    for (const entry of await readdir(directory, { withFileTypes: true })) {
      if (!entry.isDirectory()) continue;
      const path = join(directory, entry.name);
      if (((await lstat(path)).mode & 0o7777) !== DIRECTORY_MODE) await chmod(path, DIRECTORY_MODE);
      await open(path);
    }
  };
  // This exposes nothing to other users, because the stage's directory above the tree stays private.
  await chmod(tree, DIRECTORY_MODE);
  await open(tree);
}
