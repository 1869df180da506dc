// Commits a recipe in the user's own repository, with the user's own Git settings and hooks.
import { stat } from 'node:fs/promises';
import { type Answer, answered, declined } from '@idunn/client';
import { runSystemProgram } from '@idunn/install/system';
import { runToEnd } from '@idunn/kernel/programs';
import type { Environment } from './environment.ts';

const OUTPUT_BYTES = 16 * 1024 * 1024;
/** The author of a commit if Git has no name and e-mail address, as is common on a new server. */
const OWN_IDENTITY = ['-c', 'user.name=Idunn', '-c', 'user.email=idunn@localhost'];

/** The Git operations on a recipe's repository. Paths are relative to the recipe's directory. */
export interface RecipeGit {
  head(): Promise<string>;
  /** The full name of the branch, or an empty string if HEAD is detached. */
  branch(): Promise<string>;
  has(commit: string): Promise<boolean>;
  /** How many commits the branch's upstream lacks. 0 without an upstream. */
  unpushed(): Promise<number>;
  /** Whether the file is the same in the work tree as in `commit`, which defaults to `HEAD`. */
  isCommitted(path: string, commit?: string): Promise<boolean>;
  /** Commits only these files, even ignored ones, and returns the commit. Whatever else is staged stays staged. */
  commit(paths: readonly string[], message: string): Promise<Answer<string>>;
  /** Pushes the branch to its upstream. */
  push(): Promise<Answer<null>>;
}

export async function recipeGit(environment: Environment, directory: string): Promise<RecipeGit> {
  const options = { ...(await asOwner(environment, directory)), cwd: directory, input: '', limitBytes: OUTPUT_BYTES };
  const git = async (...words: string[]): Promise<{ out: string; failure: string | null }> => {
    const { error, stdout, stderr } = await runToEnd('git', words, options);
    return { out: stdout.trim(), failure: error === null ? null : (stdout + stderr).trim() || error.message };
  };
  const head = async (): Promise<string> => (await git('rev-parse', 'HEAD')).out;
  return {
    head,
    branch: async () => (await git('symbolic-ref', '--quiet', 'HEAD')).out,
    has: async (commit) => (await git('cat-file', '-e', commit)).failure === null,
    unpushed: async () => Number((await git('rev-list', '--count', '@{upstream}..')).out),
    async isCommitted(path, commit = 'HEAD') {
      const [committed, present] = [await git('rev-parse', `${commit}:./${path}`), await git('hash-object', path)];
      if (committed.failure !== null) return false;
      // Also try the hash without filters, because `core.autocrlf` changes the hash of a file committed with CRLF.
      return committed.out === present.out || committed.out === (await git('hash-object', '--no-filters', path)).out;
    },
    async commit(paths, message) {
      const identity = (await git('var', 'GIT_AUTHOR_IDENT')).failure === null ? [] : OWN_IDENTITY;
      const failure =
        (await git('add', '--force', '--', ...paths)).failure ??
        (await git(...identity, 'commit', '--quiet', '--only', '--message', message, '--', ...paths)).failure;
      if (failure === null) return answered(await head());
      const remedy = `Commit ${paths.join(' and ')} yourself, and run idunn up again.`;
      return declined('init-not-written', `the recipe is written, but Git did not commit it:\n${failure}`, remedy);
    },
    async push() {
      const { failure } = await git('-c', 'push.default=upstream', 'push', '--quiet', '--no-follow-tags');
      if (failure === null) return answered(null);
      const reason = `the recipe is committed, but Git did not push it:\n${failure}`;
      return declined('push-repository-unusable', reason, 'Push it yourself, and run idunn up again.');
    },
  };
}

/**
 * The options that run Git as the directory's owner. Root must neither run another user's hooks, nor leave files in
 * `.git` that this user cannot replace.
 */
async function asOwner(environment: Environment, directory: string): Promise<object> {
  const { uid, gid } = await stat(directory);
  if (!environment.root || uid === 0) return {};
  const home = (await runSystemProgram(['getent', 'passwd', String(uid)])).out.split(':')[5];
  return { uid, gid, env: { PATH: environment.variable('PATH'), HOME: home } };
}
