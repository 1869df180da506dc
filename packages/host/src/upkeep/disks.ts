import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import type { Directories } from '@idunn/config';
import { gitCachesOf } from '@idunn/drivers';
import { buildDirectories, foldersInRoots, toolsDirectory } from '@idunn/release';
import { type DiskPlace, measureDisks } from '@idunn/system';
import { backupDirectory } from '../backups/backups.ts';
import type { Projects } from '../projects/projects.ts';
import type { TrafficDrivers } from '../routes/open-routes.ts';
import type { Containers } from '../runtime/containers.ts';
import type { HostUpkeep } from './port.ts';

interface DiskOwners {
  readonly directories: Directories;
  readonly traffic: TrafficDrivers;
  readonly projects: Projects;
  readonly containers: Containers | undefined;
}

/** Finds where this machine keeps each service's files, and measures them. */
export function diskMeasurer(owners: DiskOwners): NonNullable<HostUpkeep['disks']> {
  const { directories, traffic } = owners;
  const { state, releases, cache, logs } = directories;
  return async (targets, bound, signal) => {
    const places: DiskPlace[] = [...bound];
    const add = (kind: DiskPlace['kind'], target: string | null, ...paths: readonly string[]): void => {
      places.push(...paths.map((path) => ({ kind, target, path })));
    };
    for (const { target, path } of await buildDirectories(directories, targets)) add('builds', target, path);
    for (const target of targets) {
      add('data', target, join(state, 'projects', target));
      add('backups', target, backupDirectory(directories, { target }));
      add('builds', target, join(state, 'pushes', target), ...(await gitCachesOf(join(cache, 'git'), target)));
      add('logs', target, join(logs, target), ...traffic.router.files.accessFiles(target));
    }
    add('data', null, state);
    add('backups', null, join(state, 'backups'));
    add('builds', null, releases, cache, toolsDirectory(releases), ...foldersInRoots(releases));
    add('logs', null, logs);
    for (const socket of await enginesInUse(owners)) {
      const { enginePlaces } = await import('@idunn/drivers/containers');
      places.push(...(await enginePlaces(socket, state, signal)));
    }
    return measureDisks(places, signal);
  };
}

/**
 * The sockets of the container engines that Idunn has used. Others are left alone, because connecting to a socket may
 * start its engine.
 */
async function enginesInUse({ projects, containers }: DiskOwners): Promise<ReadonlySet<string>> {
  const sockets = [
    ...(projects.hasAny() ? [(await projects.load()).context.engine.socket] : []),
    ...(containers?.wasUsed() ? [await containers.socket()] : []),
  ];
  return new Set(await Promise.all(sockets.map((socket) => realpath(socket).catch(() => socket))));
}
