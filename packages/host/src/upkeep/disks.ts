// Finds what fills this machine's disks, and deletes what Idunn can make again.
import { readdir, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { gitCachesOf } from '@idunn/drivers';
import { type Outcome, ok } from '@idunn/kernel';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { buildDirectories, foldersInRoots, type ReleaseService, toolsDirectory } from '@idunn/release';
import { type DiskPlace, type DiskUse, measureDisks, measureHeadroom } from '@idunn/system';
import { backupDirectory } from '../backups/backups.ts';
import type { HostOptions } from '../options.ts';
import type { Projects } from '../projects/projects.ts';
import type { TrafficDrivers } from '../routes/open-routes.ts';
import type { Containers } from '../runtime/containers.ts';
import type { BoundPlace, HostUpkeep, PruneReport } from './port.ts';

interface DiskOwners extends Pick<HostOptions, 'directories' | 'settings'> {
  readonly traffic: TrafficDrivers;
  readonly projects: Projects;
  readonly containers: Containers | undefined;
  readonly release: Pick<ReleaseService, 'freeCaches'>;
}

type DiskUpkeep = Required<Pick<HostUpkeep, 'disks' | 'diskUse' | 'limitBuildCache' | 'prune'>>;

/** Idunn's directories in a state root, by how their names begin. */
const IN_STATE_ROOT = [
  [`${OWN_FILES}snapshot`, 'snapshot'],
  [`${OWN_FILES}held-`, 'snapshot'],
  [`${OWN_FILES}links-`, 'rehearsals'],
  [`${OWN_FILES}replaced-`, 'replaced'],
  [`${OWN_FILES}kept-`, 'replaced'],
  [`${OWN_FILES}copy-`, 'replaced'],
  [`${OWN_FILES}fetched`, 'replaced'],
  [`${OWN_FILES}images`, 'replaced'],
] as const;

const loadContainers = () => import('@idunn/drivers/containers');

export function diskUpkeep(owners: DiskOwners): DiskUpkeep {
  const diskUse: DiskUpkeep['diskUse'] = async (targets, bound, signal) =>
    measureDisks([...(await filePlaces(owners, targets, bound)), ...(await enginePlaces(owners, signal))], signal);
  const withoutItems = ({ mount, totalBytes, freeBytes, contents }: DiskUse) => ({
    mount,
    totalBytes,
    freeBytes,
    contents,
  });
  return {
    diskUse,
    disks: async (...request) => (await diskUse(...request)).map(withoutItems),
    limitBuildCache: (signal) => limitBuildCache(owners, signal),
    prune: (signal) => prune(owners, signal),
  };
}

async function filePlaces(
  { directories, traffic }: DiskOwners,
  targets: readonly string[],
  bound: readonly BoundPlace[],
): Promise<DiskPlace[]> {
  const { state, releases, cache, logs } = directories;
  const places: DiskPlace[] = [];
  const add = (kind: DiskPlace['kind'], target: string | null, ...paths: readonly string[]): void => {
    places.push(...paths.map((path) => ({ kind, target, path })));
  };
  for (const { kind, target, path } of bound) {
    add(kind === 'builds' ? 'releases' : kind, target, path);
    if (kind === 'data') places.push(...(await placesInStateRoot(target, path)));
  }
  places.push(...(await buildDirectories(directories, targets)));
  for (const target of targets) {
    const copies = join(state, 'projects', target, 'copies');
    add('rehearsals', target, copies);
    // A look's copy exists only while somebody uses it.
    add('other', target, join(state, 'projects', target), join(copies, 'look'));
    add('backups', target, backupDirectory(directories, { target }));
    add('releases', target, join(state, 'pushes', target), ...(await gitCachesOf(join(cache, 'git'), target)));
    add('logs', target, join(logs, target), ...traffic.router.files.accessFiles(target));
  }
  add('other', null, state, join(releases, '.rehearsals'), join(releases, '.copies'));
  add('backups', null, join(state, 'backups'));
  add('tools', null, toolsDirectory(releases));
  add('releases', null, releases, cache, ...foldersInRoots(releases));
  add('logs', null, logs);
  return places;
}

async function placesInStateRoot(target: string, root: string): Promise<DiskPlace[]> {
  // The walk of the root reports it if the root is unreadable.
  const entries = await readdir(root, { withFileTypes: true }).catch(() => []);
  return entries.flatMap((entry) => {
    const [, kind] = IN_STATE_ROOT.find(([prefix]) => entry.name.startsWith(prefix)) ?? [];
    return kind !== undefined && entry.isDirectory() ? { kind, target, path: join(root, entry.name) } : [];
  });
}

async function enginePlaces(owners: DiskOwners, signal: AbortSignal): Promise<DiskPlace[]> {
  const setting = owners.settings().containers?.build_cache_bytes;
  const places: DiskPlace[] = [];
  for (const socket of await enginesInUse(owners)) {
    places.push(...(await (await loadContainers()).enginePlaces(socket, owners.directories.state, setting, signal)));
  }
  return places;
}

async function limitBuildCache(owners: DiskOwners, signal: AbortSignal): Promise<Outcome<'limited'>> {
  for (const socket of await enginesInUse(owners)) {
    const { buildCacheLimit, pruneBuildCache } = await loadContainers();
    const limitBytes = await buildCacheLimit(socket, owners.settings().containers?.build_cache_bytes);
    const pruned = limitBytes === null ? null : await pruneBuildCache(socket, limitBytes, signal);
    if (pruned?.ok === false) return pruned;
  }
  return ok('limited');
}

async function prune(owners: DiskOwners, signal: AbortSignal): Promise<PruneReport> {
  const { directories, projects, settings } = owners;
  const sockets = settings().containers?.build_cache_bytes === false ? [] : [...(await enginesInUse(owners))];
  const stores = await Promise.all(
    sockets.map(async (socket) => new (await loadContainers()).ContainerEngine(socket).storeDirectory()),
  );
  const places = [...Object.values(directories), ...stores.filter((store) => store !== null)];
  const freeBytes = async (): Promise<number> =>
    (await measureHeadroom(places)).disks.reduce((sum, disk) => sum + disk.freeBytes, 0);
  const freeBefore = await freeBytes();

  // Docker comes last, because on a full disk it needs some room to note what it deletes.
  await owners.release.freeCaches();
  if (projects.hasAny()) await projects.load().then(({ driver, context }) => driver.removeKeptCopies(context));
  const problems: string[] = [];
  for (const socket of sockets) {
    const pruned = await (await loadContainers()).pruneBuildCache(socket, 0, signal);
    if (!pruned.ok) problems.push(`Docker’s build cache was not deleted. ${pruned.refusal.reason}`);
  }
  return { freedBytes: Math.max(0, (await freeBytes()) - freeBefore), problems };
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
