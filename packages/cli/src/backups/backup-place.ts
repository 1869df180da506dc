import { access, constants, realpath, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { Removal } from '@idunn/client';

/** Whether the service is on another machine. Its paths then have the form MACHINE:PATH, without a leading slash. */
const isOnAgent = ({ stores, leaves }: Removal): boolean =>
  [...stores, ...leaves.map(({ path }) => path)].some((path) => !path.startsWith('/'));

/** Why a backup cannot be written to this file or directory. `null` if no obstacle is found. */
export async function whyNoPlace(directory: string, to: string, removal: Removal): Promise<string | null> {
  // For a service on another machine, `to` is a path there, which only that machine's agent can check.
  if (isOnAgent(removal)) return null;
  const path = resolve(directory, to);
  const found = await stat(path).catch(() => null);
  if (found !== null && !found.isDirectory()) return 'it exists, and a backup replaces nothing';
  const place = await realpath(found !== null || to.endsWith('/') ? path : dirname(path)).catch(() => null);
  if (place === null || !(await stat(place)).isDirectory()) return 'its directory does not exist';
  for (const { path: root } of removal.leaves.filter(({ what }) => what === 'state' || what === 'state-root')) {
    const real = await realpath(root).catch(() => root);
    if (join(place, '/').startsWith(join(real, '/'))) return 'it would lie inside the data directory';
  }
  return access(place, constants.W_OK | constants.X_OK).then(
    () => null,
    () => 'its directory is not writable',
  );
}
