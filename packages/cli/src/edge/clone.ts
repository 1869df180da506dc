import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type Answer, answered, declined } from '@idunn/client';
import { runToEnd } from '@idunn/kernel/programs';
import { PUSHED_TAG, PUSHED_TAGS_LIMIT } from '@idunn/kernel/text';

const OUTPUT_BYTES = 64 * 1024 * 1024;
/** Each file name is preceded by two status letters and a space. */
const STATUS_LETTERS = 3;

/** One commit of the user's own clone, which is read by the user's own Git. */
export interface Clone {
  readonly commit: string;
  /**
   * Tracked files that differ from the commit, and files that are neither tracked nor ignored. Both are empty unless
   * the commit is checked out.
   */
  readonly changed: readonly string[];
  readonly untracked: readonly string[];
  /**
   * Whether this clone is behind `other`. That is so if `other` is unknown here, descends from this commit, or is in
   * the upstream branch but not in this commit's history.
   */
  isBehind(other: string): Promise<boolean>;
  /** The newest tags in the commit's history, in the format of a push request. */
  tags(): Promise<readonly string[]>;
  /** The commit's own submodules that are checked out here. */
  submodules(): Promise<readonly { readonly directory: string; readonly commit: string }[]>;
  /** A pack with the commit and its history, excluding what the `known` commits contain. Throws if Git fails. */
  pack(known: readonly string[]): AsyncIterable<Buffer>;
}

export async function openClone(directory: string, ref: string): Promise<Answer<Clone>> {
  // Ignore replace refs, because they would make the pack differ from the commit's id.
  const gitOptions = ['--no-optional-locks', '--no-replace-objects', '-c', 'core.fsmonitor=', '-C', directory];
  const git = async (words: readonly string[], input = '') => {
    const { error, stdout, stderr } = await runToEnd('git', [...gitOptions, ...words], {
      input,
      limitBytes: OUTPUT_BYTES,
    });
    return { out: stdout, failure: error === null ? null : stderr.trim() || error.message };
  };
  const commitOf = async (name: string): Promise<string> =>
    (await git(['rev-parse', '--quiet', '--verify', '--end-of-options', `${name}^{commit}`])).out.trim();
  const unusable = (why: string, remedy: string): Answer<never> => declined('push-repository-unusable', why, remedy);

  const tree = await git(['rev-parse', '--is-inside-work-tree']);
  if (tree.failure?.includes('ENOENT') === true) {
    return declined('program-missing', 'the program git is not in any directory of PATH', 'Install git.');
  }
  if (tree.failure !== null) return unusable(`${directory}: ${tree.failure}`, 'Name a Git clone with --from.');
  const [commit, head] = await Promise.all([commitOf(ref), commitOf('HEAD')]);
  if (!/^[0-9a-f]+$/.test(commit)) {
    return unusable(`${directory} has no commit ${ref}`, 'Commit first, or name a branch, tag or commit with --ref.');
  }

  const isCheckedOut = commit === head && tree.out.trim() === 'true';
  const words = [
    'status',
    '--porcelain',
    '-z',
    '--untracked-files=normal',
    '--no-renames',
    '--ignore-submodules=untracked',
  ];
  const status = isCheckedOut ? await git(words) : { out: '', failure: null };
  if (status.failure !== null)
    return unusable(`${directory}: ${status.failure}`, 'Fix the clone until git status works.');
  const entries = status.out.split('\0').filter((entry) => entry !== '');
  const files = (untracked: boolean): readonly string[] =>
    entries.filter((entry) => entry.startsWith('??') === untracked).map((entry) => entry.slice(STATUS_LETTERS));

  const descends = async (later: string, earlier: string): Promise<boolean> =>
    (await git(['merge-base', '--is-ancestor', earlier, later])).failure === null;
  const isBehind = async (other: string): Promise<boolean> => {
    if ((await commitOf(other)) === '') return true;
    return !(await descends(commit, other)) && ((await descends(other, commit)) || descends('@{upstream}', other));
  };

  const tags = async (): Promise<readonly string[]> => {
    const format =
      '%(refname:strip=2):%(if)%(*objectname)%(then)%(*objectname):%(creatordate:unix)%(else)%(objectname)%(end)';
    const { out } = await git([
      'for-each-ref',
      `--merged=${commit}`,
      '--sort=-creatordate',
      `--format=${format}`,
      'refs/tags',
    ]);
    return out
      .split('\n')
      .filter((tag) => PUSHED_TAG.test(tag))
      .slice(0, PUSHED_TAGS_LIMIT);
  };

  const submodules: Clone['submodules'] = async () => {
    if ((await git(['cat-file', '-e', `${commit}:.gitmodules`])).failure !== null) return [];
    const top = (await git(['rev-parse', '--show-toplevel'])).out.trim();
    const { out } = await git(['ls-tree', '-r', '-z', '--full-tree', commit]);
    const links = Array.from(out.matchAll(/(?:^|\0)160000 commit (\w+)\t([^\0]+)/g), ([, id = '', path = '']) => ({
      directory: join(top, path),
      commit: id,
    }));
    return links.filter((link) => existsSync(join(link.directory, '.git')));
  };

  async function* pack(known: readonly string[]): AsyncGenerator<Buffer> {
    // Git refuses to exclude commits that it does not have.
    const revList = await git(
      ['rev-list', '--no-walk', '--ignore-missing', '--stdin'],
      known.map((id) => `${id}\n`).join(''),
    );
    const shared = revList.out.match(/^[0-9a-f]+$/gm) ?? [];
    const child = spawn('git', [
      ...gitOptions,
      'pack-objects',
      '--quiet',
      '--revs',
      '--thin',
      '--delta-base-offset',
      '--stdout',
    ]);
    const ended = Promise.all([once(child, 'close'), text(child.stderr)]);
    // Avoid an unhandled rejection: a consumer that stops reading early never awaits this promise.
    ended.catch(() => undefined);
    child.stdin.on('error', () => undefined).end([commit, ...shared.map((id) => `^${id}`), ''].join('\n'));
    try {
      yield* child.stdout as AsyncIterable<Buffer>;
      const [[exit], complaint] = await ended;
      if (exit !== 0) throw new Error(`git pack-objects failed in ${directory}: ${complaint.trim()}`);
    } finally {
      child.kill();
    }
  }
  return answered({ commit, changed: files(false), untracked: files(true), isBehind, tags, submodules, pack });
}
