import { execFile } from 'node:child_process';
import { isAbsolute } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
/** Nobody waits longer for what is only worth a remark. */
const ANSWER_MS = 3_000;

export interface WorkTree {
  readonly origin: string;
  /** The branch that it must stand on; `null`: any. */
  readonly ref: string | null;
  /** Whom Git runs as, if not as the caller. */
  readonly owner?: { readonly uid: number; readonly gid: number; readonly env: NodeJS.ProcessEnv };
}

/**
 * Tracked files that differ from the last commit of what is deployed: the work tree of the source, where it stands on
 * the bound branch. None where that cannot be seen. It takes no lock that a person's own Git would wait for, and runs
 * no program that the repository's settings name.
 */
export async function uncommitted({ origin, ref, owner }: WorkTree): Promise<readonly string[]> {
  if (!isAbsolute(origin)) return [];
  const emptied = ['core.fsmonitor'];
  const git = async (...words: string[]): Promise<readonly string[]> => {
    const options = ['--no-optional-locks', '-C', origin, ...emptied.flatMap((name) => ['-c', `${name}=`])];
    const { stdout } = await run('git', [...options, ...words], { ...owner, cwd: '/', timeout: ANSWER_MS });
    return stdout.split('\0').filter((part) => part !== '');
  };
  try {
    if (ref !== null && (await git('symbolic-ref', '--quiet', 'HEAD'))[0]?.trim() !== ref) return [];
    const settings = await git('config', '--list', '--name-only', '-z');
    const filters = [...new Set(settings.filter((name) => name.startsWith('filter.')))];
    // Git would take such a name for a shorter one with a value.
    if (filters.some((name) => name.includes('='))) return [];
    emptied.push(...filters);
    const changes = await git('status', '--porcelain', '-z', '-uno', '--no-renames', '--ignore-submodules=dirty');
    const files = changes.map((change) => change.slice(STATUS_LETTERS));
    if (files.length === 0 || filters.length === 0) return files;
    // Only its filter could tell whether such a file differs: nothing is said of it.
    const attributes = await git('check-attr', '-z', 'filter', '--', ...files);
    return files.filter((_, index) => /^un(?:specified|set)$/.test(attributes[3 * index + 2] ?? ''));
  } catch {
    return [];
  }
}

/** Two letters and a space stand before each file. */
const STATUS_LETTERS = 3;
