// Finds what a container wrote outside its volumes. Docker's own diff walks the whole image, so this reads the
// overlay's writable directory, which contains only the container's writes.

import { readdirSync, readFileSync } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { isErrno, within } from '@idunn/kernel';
import { isDirectory } from '@idunn/system/files';
import { isPassing, placesOfData } from '../../runtime/containers/written.ts';
import type { ComposeContext } from '../context.ts';
import type { InspectedContainer } from '../inspected.ts';
import { RUN_LABEL } from '../run/services.ts';

const LIMITS = { entries: 5_000, places: 50, engineMs: 2_000 };
export const [CHANGED, ADDED] = [0, 1];
/** What shells and database clients leave in a home directory, as after `idunn exec`. */
const OF_A_SESSION = /\/\.(?:\w*_?history|lesshst|viminfo|dbshell|mongodb|mongorc\.js)$/;

type Change = { readonly Path: string; readonly Kind: number };

/** The directories of a container's overlay, the writable one first. Empty if Docker stores files in another way. */
export function layersOf({ GraphDriver, State }: InspectedContainer): string[] {
  const { UpperDir, LowerDir = '' } = GraphDriver?.Data ?? {};
  if (UpperDir !== undefined) return [UpperDir, ...LowerDir.split(':')].filter(Boolean);
  try {
    // With containerd's image store, the directories appear only in the mounts of a running container.
    return State.Pid > 0 ? layersIn(readFileSync(`/proc/${State.Pid}/mountinfo`, 'utf8')) : [];
  } catch {
    return [];
  }
}

export function layersIn(mountinfo: string): string[] {
  const root = mountinfo.split('\n').find((line) => line.split(' ')[4] === '/' && line.includes(' - overlay ')) ?? '';
  const [upper, lower = ''] = ['upperdir', 'lowerdir'].map((name) => new RegExp(`\\b${name}=([^,]+)`).exec(root)?.[1]);
  return upper?.startsWith('/') ? [upper, ...lower.split(':').filter((path) => path.startsWith('/'))] : [];
}

/** Whether a directory has files, apart from placeholders such as `.gitkeep`. */
export function hasFiles(directory: string): boolean {
  try {
    return readdirSync(directory).some((name) => !name.startsWith('.git') && name !== '.keep');
  } catch (error) {
    return !isErrno(error, 'ENOENT');
  }
}

/** Where a container has a mount, a config or a secret. It has not written what lies there. */
export const givenPaths = ({ Mounts, HostConfig, Config }: InspectedContainer): readonly string[] => [
  ...(Mounts ?? []).map(({ Destination }) => Destination),
  ...Object.keys(HostConfig.Tmpfs ?? {}),
  ...(Config.Labels?.[RUN_LABEL.given]?.split('\n') ?? []),
];

/** The paths in a container that may hold data, or `null` if that cannot be told (I10). */
export async function writtenPlaces(
  { engine, timers }: Pick<ComposeContext, 'engine' | 'timers'>,
  container: InspectedContainer,
  layers: readonly string[],
): Promise<readonly string[] | null> {
  const [{ Id, Config }, mounts] = [container, givenPaths(container)];
  const placesOf = (changes: readonly Change[]): string[] =>
    placesOfData(changes, mounts, Config.WorkingDir || '/', LIMITS.places);
  if (layers[0] !== undefined && isDirectory(layers[0])) return placesOf(await changesIn(layers, mounts));
  const changes = await within(timers, LIMITS.engineMs, engine.changes(Id));
  return changes !== 'late' && changes.ok ? placesOf(changes.value ?? []) : null;
}

/**
 * Lists the written files that may be data, with the directories above them. In a new directory the search stops at the
 * first such file, which is enough to name the path. No link is followed.
 */
export async function changesIn([upper = '', ...lower]: readonly string[], mounts: readonly string[]) {
  let budget = LIMITS.entries;
  async function walk(directory: string, isNew: boolean): Promise<Change[]> {
    const hasMount = mounts.some((mount) => mount.startsWith(`${directory}/`));
    const changes: Change[] = [];
    for (const entry of await readdir(join(upper, directory), { withFileTypes: true }).catch(() => [])) {
      const Path = posix.join(directory, entry.name);
      if (mounts.includes(Path) || isPassing(Path) || OF_A_SESSION.test(Path)) continue;
      if (entry.isDirectory()) {
        const isAdded = isNew || !lower.some((layer) => isDirectory(join(layer, Path)));
        // Past the limit, assume that a directory holds data, without looking inside.
        const inside = --budget < 0 ? null : await walk(Path, isAdded);
        if (inside?.length !== 0) changes.push({ Path, Kind: isAdded ? ADDED : CHANGED }, ...(inside ?? []));
      } else if (entry.isFile() && (--budget < 0 || (await sizeOf(join(upper, Path))) > 0)) {
        changes.push({ Path, Kind: ADDED });
      }
      if (changes.length > 0 && ((isNew && !hasMount) || changes.length > LIMITS.entries)) break;
    }
    return changes;
  }
  return walk('/', false);
}

/** Docker creates an empty file as the mount point of each mounted file, so empty files do not count as data. */
const sizeOf = async (file: string): Promise<number> => (await lstat(file).catch(() => null))?.size ?? 0;
