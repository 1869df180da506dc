// Finds data that a new version would no longer mount (I15). A rehearsal would not notice the loss, because it also
// passes with an empty database.
import { lstat, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ProjectOutline } from '@idunn/config';
import { volumePath } from '../names.ts';

/** The search stops after this many entries, and assumes that the directory contains data. */
const ENTRY_LIMIT = 10_000;

type Outline = Pick<ProjectOutline, 'state'> & {
  readonly contract: Pick<ProjectOutline['contract'], 'services'> &
    Partial<Pick<ProjectOutline['contract'], 'untracked'>>;
};

/** The paths of the data directory that hold data, that `served` mounts, and that `next` does not. */
export async function abandonedData(
  { data, tree }: { readonly data: string; readonly tree: string },
  served: Outline,
  next: Outline & Pick<ProjectOutline, 'covers'>,
): Promise<readonly string[]> {
  const [before, after] = [served.state.volumes, next.state.volumes];
  // An uploaded file counts like a tracked one, so the operator may commit it, or mount it read-only.
  const uploaded = Object.keys(served.contract.untracked ?? {}).map((path) => join('files', path));
  const dropped = before.filter(
    (path) => !uploaded.includes(path) && !after.some((mounted) => `${path}/`.startsWith(`${mounted}/`)),
  );
  const covered = after.filter((path) => !before.includes(path)).flatMap((path) => next.covers[path] ?? []);
  const onDisk = await readdir(join(data, volumePath(''))).catch(() => []);
  // Find the anonymous volumes of services that the next version no longer has.
  const orphaned = onDisk.filter((name) => {
    const owner = ownerOf(name, served);
    return owner !== undefined && next.contract.services.every((service) => service.name !== owner);
  });
  const paths = [...new Set([...dropped, ...covered, ...orphaned.map(volumePath)])].filter(
    (path) => !after.includes(path),
  );
  const hasData = await Promise.all(paths.map((path) => holdsData(data, tree, path)));
  return paths.filter((_, index) => hasData[index]);
}

/**
 * The volumes with data that `before` mounts and `after` does not, apart from those that the plan has `declared`. An
 * image's `VOLUME`s are known only after the build. All paths are relative to `data`.
 */
export async function abandonedAnonymous(
  data: string,
  { before, after, declared }: Readonly<Record<'before' | 'after' | 'declared', readonly string[]>>,
): Promise<readonly string[]> {
  const dropped = [...new Set(before)].filter(
    (path) => dirname(path) === volumePath('') && !after.includes(path) && !declared.includes(path),
  );
  const hasData = await Promise.all(dropped.map((path) => holdsData(data, '', path)));
  return dropped.filter((_, index) => hasData[index]);
}

/** The service that an anonymous volume is named after. If both `db` and `db-backup` match, the longer name wins. */
const ownerOf = (volume: string, { contract }: Outline): string | undefined =>
  contract.services
    .map(({ name }) => name)
    .filter((name) => volume.startsWith(`${name}-`) && /-[0-9a-f]{6}$/.test(volume))
    .toSorted((one, other) => other.length - one.length)[0];

/** Whether a path of the data directory holds a file that did not come from the release's tree. */
async function holdsData(data: string, tree: string, volume: string): Promise<boolean> {
  const pending = [volume];
  for (let count = 0; count < ENTRY_LIMIT; count++) {
    const path = pending.pop();
    if (path === undefined) return false;
    const stats = await lstat(join(data, path)).catch(() => null);
    if (stats === null) continue;
    if (stats.isDirectory()) {
      for (const name of await readdir(join(data, path)).catch(() => [])) pending.push(join(path, name));
      continue;
    }
    const releasedStats = path.startsWith('files/')
      ? await lstat(join(tree, path.slice('files/'.length))).catch(() => null)
      : null;
    // Only sizes are compared: a file as large as the release's file counts as unchanged.
    if (stats.isFile() && stats.size > 0 && stats.size !== releasedStats?.size) return true;
  }
  return true;
}
