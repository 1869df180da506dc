// @ts-check
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './root.mjs';

/** A CI job has only a clone, which does not record the commit that was tested before. */
const RECENT_COMMITS = 20;

/** @param {string[]} words Returns nothing where Git fails, as outside a repository. */
const git = (...words) => {
  const { status, stdout } = spawnSync('git', words, { cwd: ROOT, encoding: 'utf8', maxBuffer: 256 * 1024 * 1024 });
  return status === 0 ? stdout : '';
};

/** @param {string} output Of a Git command with `-z`. */
const pathsIn = (output) => output.split('\0').filter((path) => path !== '');

const untrackedFiles = () => pathsIn(git('ls-files', '-z', '--others', '--exclude-standard'));

/** Empty outside a repository. */
export const currentCommit = () => git('rev-parse', 'HEAD').trim();

/** The current commit if no file differs from it, and otherwise `null`. */
export function cleanCommit() {
  const commit = currentCommit();
  return commit !== '' && changedFiles('HEAD').length === 0 ? commit : null;
}

/** @param {string} commit */
export const seedOf = (commit) => Number.parseInt(commit.slice(0, 7) || '1', 16);

/**
 * The files that differ from a revision, committed or not. Without one: those of the newest commits.
 *
 * @param {string | undefined} since
 */
export function changedFiles(since) {
  const recent = git('rev-list', '--first-parent', `--max-count=${RECENT_COMMITS + 1}`, 'HEAD')
    .trim()
    .split('\n');
  const base = git('rev-parse', '--verify', '--end-of-options', `${since ?? recent.at(-1)}^{commit}`).trim();
  if (base === '' && since !== undefined) throw new Error(`--since: this clone has no commit ${since}.`);
  return [...pathsIn(git('diff', '-z', '--name-only', base, '--')), ...untrackedFiles()];
}

/** The uncommitted files, or if there are none, those of the newest commit. */
export function latestChange() {
  const uncommitted = changedFiles('HEAD');
  return uncommitted.length > 0 ? uncommitted : changedFiles('HEAD~');
}

/** Every file that is there and that Git does not ignore. */
export const repositoryFiles = () =>
  [...pathsIn(git('ls-files', '-z')), ...untrackedFiles()].filter((file) => existsSync(join(ROOT, file)));

/** A digest that changes with any file that Git does not ignore; `null` outside a repository. */
export function checkoutDigest() {
  const commit = currentCommit();
  if (commit === '') return null;
  const untracked = untrackedFiles().flatMap((file) => [file, git('hash-object', '--', file)]);
  return createHash('sha256')
    .update(JSON.stringify([commit, git('diff', '--binary', 'HEAD', '--'), untracked]))
    .digest('hex');
}
