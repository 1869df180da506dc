import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { StateContract } from '@idunn/config';

/** The paths of the state: its root, and each store that a symbolic link places outside it. */
export function statePaths(state: StateContract | null): readonly string[] {
  if (state === null) return [];
  const found = [state.root, ...state.stores.map(({ path }) => join(state.root, path))].filter(existsSync);
  const [root, ...stores] = found.map((path) => realpathSync(path));
  if (root === undefined) return [];
  const outside = stores.filter((path) => path !== root && !path.startsWith(`${root}/`));
  return [root, ...outside.map((path) => (statSync(path).isDirectory() ? path : dirname(path)))];
}
