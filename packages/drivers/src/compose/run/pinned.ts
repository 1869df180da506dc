// Walks the data directory while containers may change it. No step follows a link (I11).
import { chmod, mkdir } from 'node:fs/promises';
import { isErrno } from '@idunn/kernel';
import { type Pinned, pin } from '@idunn/kernel/ownership';

/** The file modes of a clone that root made with the usual umask. The daemon's own umask is stricter. */
export const MODES = { directory: 0o755, executable: 0o755, file: 0o644 } as const;

export const stepsOf = (path: string): readonly string[] => path.split('/').filter((name) => !['', '.'].includes(name));

/** Creates the directory unless the name is taken. */
export async function makeOpenDirectory(path: string): Promise<void> {
  try {
    await mkdir(path);
  } catch (error) {
    if (isErrno(error, 'EEXIST')) return;
    throw error;
  }
  await using made = await pin(path);
  if (made?.status.isDirectory()) await chmod(made.path, MODES.directory);
}

/**
 * Walks to `path` below `root`, and returns a pinned handle on the entry. The walk stops early at any non-directory:
 * `isWhole` is then false, and `at` says where. `before` may prepare each name before it is entered.
 */
export async function walk(
  root: string,
  path: string,
  before?: (name: string, at: string) => Promise<void>,
): Promise<AsyncDisposable & { readonly found: Pinned | null; readonly at: string; readonly isWhole: boolean }> {
  const steps = stepsOf(path);
  // The `/.` follows a link at the root itself, which the operator may have made.
  let found = await pin(`${root}/.`);
  let depth = 0;
  for (const step of steps) {
    if (found === null || !found.status.isDirectory()) break;
    await using parent = found;
    const name = `${parent.path}/${step}`;
    depth++;
    await before?.(name, steps.slice(0, depth).join('/'));
    found = await pin(name);
  }
  const at = steps.slice(0, depth).join('/');
  return {
    found,
    at,
    isWhole: depth === steps.length,
    [Symbol.asyncDispose]: async () => found?.[Symbol.asyncDispose](),
  };
}
