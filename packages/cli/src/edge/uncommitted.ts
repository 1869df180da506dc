import { isAbsolute } from 'node:path';
import { outputOf } from '@idunn/kernel/programs';

/** A short timeout, because the result is only a warning. */
const ANSWER_MS = 3_000;

export interface LocalOrigin {
  readonly origin: string;
  /** The branch that must be checked out. `null` for any. */
  readonly ref: string | null;
  /** The user that Git runs as, if not the caller. */
  readonly owner?: { readonly uid: number; readonly gid: number; readonly env: NodeJS.ProcessEnv };
}

/**
 * The tracked files in the source's work tree that differ from its last commit, if the bound branch is checked out.
 * Empty if that cannot be determined. Takes no lock that the user's own Git would wait for, and runs no program that
 * the repository's settings name.
 */
export async function uncommitted({ origin, ref, owner }: LocalOrigin): Promise<readonly string[]> {
  if (!isAbsolute(origin)) return [];
  const emptied = ['core.fsmonitor'];
  const git = async (...words: string[]): Promise<readonly string[]> => {
    const options = ['--no-optional-locks', '-C', origin, ...emptied.flatMap((name) => ['-c', `${name}=`])];
    const stdout = await outputOf('git', [...options, ...words], { ...owner, cwd: '/', limitMs: ANSWER_MS });
    return stdout.split('\0').filter((part) => part !== '');
  };
  try {
    if (ref !== null && (await git('symbolic-ref', '--quiet', 'HEAD'))[0]?.trim() !== ref) return [];
    const settings = await git('config', '--list', '--name-only', '-z');
    const filters = [...new Set(settings.filter((name) => name.startsWith('filter.')))];
    // A filter whose name contains `=` cannot be turned off: Git would parse it as a shorter name with a value.
    if (filters.some((name) => name.includes('='))) return [];
    emptied.push(...filters);
    const changes = await git('status', '--porcelain', '-z', '-uno', '--no-renames', '--ignore-submodules=dirty');
    const files = changes.map((change) => change.slice(STATUS_LETTERS));
    if (files.length === 0 || filters.length === 0) return files;
    // Only a file's filter could tell whether it differs, so filtered files are not reported.
    const attributes = await git('check-attr', '-z', 'filter', '--', ...files);
    return files.filter((_, index) => /^un(?:specified|set)$/.test(attributes[3 * index + 2] ?? ''));
  } catch {
    return [];
  }
}

/** Each file name is preceded by two status letters and a space. */
const STATUS_LETTERS = 3;
