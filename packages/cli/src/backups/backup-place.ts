import { access, constants, realpath, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { Removal } from '@idunn/client';

/** Why a backup cannot be written to this file or directory. `null` if no obstacle is found. */
export async function whyNoPlace(directory: string, to: string, { leaves }: Removal): Promise<string | null> {
  // A state on another machine is shown as MACHINE:PATH. `to` is then a path there, which only its agent can check.
  if (leaves.some(({ path }) => !path.startsWith('/'))) return null;
  const path = resolve(directory, to);
  const found = await stat(path).catch(() => null);
  if (found !== null && !found.isDirectory()) return 'it exists, and a backup replaces nothing';
  const place = await realpath(found !== null || to.endsWith('/') ? path : dirname(path)).catch(() => null);
  if (place === null || !(await stat(place)).isDirectory()) return 'its directory does not exist';
  for (const { path: root } of leaves.filter(({ what }) => what === 'state' || what === 'state-root')) {
    const real = await realpath(root).catch(() => root);
    if (join(place, '/').startsWith(join(real, '/'))) return 'it would lie inside the state root';
  }
  return access(place, constants.W_OK | constants.X_OK).then(
    () => null,
    () => 'its directory is not writable',
  );
}
