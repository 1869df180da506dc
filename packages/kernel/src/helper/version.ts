// Names the versions of Idunn. A tagged release is `0.3.0`. Any other commit adds its time in UTC and its
// hash, as in `0.3.0+20270201T0900.0123abcd`, and uncommitted changes add `.modified`.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** `git archive` replaces the content of this file with the commit, in the format that Git is also asked for. */
const COMMIT_FILE = 'packages/kernel/commit.txt';
const COMMIT_FORMAT = '%H %ct %D';
const COMMIT_LINE = /^([\da-f]{8})[\da-f]* (\d+) ?(.*)/;
const GIT_LIMIT_MS = 30_000;

/** The version of the sources in `root`, whose manifests state `release`. They may be a clone, or an export of one. */
export function versionOfSources(root: string, release: string): string {
  const exported = COMMIT_LINE.exec(readFileSync(join(root, COMMIT_FILE), 'utf8'));
  const [, hash, seconds, refs = ''] =
    exported ?? COMMIT_LINE.exec(git(root, 'log', '-1', `--format=${COMMIT_FORMAT}`) ?? '') ?? [];
  if (hash === undefined) return `${release}+unknown`;
  const isModified = exported === null && hasChanges(root);
  if (!isModified && refs.split(', ').includes(`tag: v${release}`)) return release;
  const time = new Date(Number(seconds) * 1_000).toISOString().slice(0, 16).replaceAll(/[-:]/g, '');
  return `${release}+${time}.${hash}${isModified ? '.modified' : ''}`;
}

/** npm may rewrite the lock file and the modes of commands while it installs, so neither counts as a change. */
const hasChanges = (root: string): boolean =>
  git(root, '-c', 'core.fileMode=false', 'status', '--porcelain', '--untracked-files=no', ':!package-lock.json') !== '';

/** Returns `null` if Git is missing or fails. */
function git(root: string, ...words: readonly string[]): string | null {
  // Name the repository, so that Git does not take one that lies around the sources.
  const repository = [`--git-dir=${join(root, '.git')}`, `--work-tree=${root}`];
  // Without optional locks, root leaves no index of its own in a user's clone.
  const { status, stdout } = spawnSync('git', ['--no-optional-locks', ...repository, ...words], {
    cwd: root,
    // A Git hook's variables would name another repository's index.
    env: { PATH: `${process.env['PATH'] ?? ''}:/usr/bin:/bin` },
    encoding: 'utf8',
    timeout: GIT_LIMIT_MS,
  });
  return status === 0 ? stdout : null;
}
