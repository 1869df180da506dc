// Counts a project's data around its start on a copy.
import { basename, dirname, join } from 'node:path';
import type { CountedPlace, DataCounts } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { messageOf } from '@idunn/kernel';
import {
  compareLooks,
  compareReadings,
  type DataRoot,
  hasFewerFiles,
  joinCounts,
  lookAtRoot,
  NO_COUNTS,
  type RootLook,
} from '@idunn/stores/counts';
import type { ComposeContext } from '../context.ts';
import { livePlacement, projectName } from '../names.ts';
import { withCopiedPlaces } from '../outside/on-copy.ts';
import { livePathOf, unsavedPlaces } from '../outside/record.ts';
import type { RunnableProject } from '../ports.ts';
import { containersOf } from '../run/engine-api.ts';
import { mountsInData } from '../run/mounts.ts';
import type { ServiceOutline } from '../run/outline.ts';
import { below } from '../run/storage.ts';
import { containersAt, reaches, reachesOnMachine } from './containers.ts';
import { imageLayersOf, withoutImageFiles } from './image-files.ts';
import { rootsOf, withoutProvided } from './roots.ts';
import { compareServer, countLiveServers, countServer, type LiveServer, serversAmong } from './servers.ts';
import { countServersAlone, type StartServices } from './servers-alone.ts';
import { addsServices, countLayer, type ProjectSide, useOf } from './use.ts';

export interface CountOrders {
  readonly context: ComposeContext;
  /** The whole version, also with the services that the copy leaves out. */
  readonly project: RunnableProject;
  readonly state: StateContract;
  /** The services that run on the copy, and are known to be the same as in the live version. */
  readonly unchanged: readonly string[];
  readonly signal: AbortSignal;
}

/** Counts after the start of `started`. Files wait for the `requests`, because an app may open its data only then. */
export type CountAfter = (started: RunnableProject, requests: Promise<unknown>) => Promise<DataCounts | undefined>;

interface Before {
  readonly live: ProjectSide;
  readonly servers: readonly LiveServer[];
  readonly roots: readonly (DataRoot & { readonly look: RootLook })[];
}

/**
 * Call this before the data is copied, and the returned function before anything changes the copy. A failure of the
 * counting gives a warning in the daemon's log and no counts, so it stops no deployment.
 */
export async function beginCounts(orders: CountOrders): Promise<(start: StartServices) => Promise<CountAfter>> {
  const { context, project, state, signal } = orders;
  const { target } = project;
  const placement = livePlacement(context, target, state);
  const containers = containersAt(context, placement);
  const servers = containers.then((running) => countLiveServers(context, target, running, 'all-rows', signal));
  // A row that the live version adds after the copy must not count as one that the copy has lost.
  await Promise.allSettled([servers]);
  const giveUp = (error: unknown): undefined => {
    if (!signal.aborted) context.warn(`The data of ${target} was not counted: ${messageOf(error)}`, target);
    return undefined;
  };

  async function countBefore(start: StartServices): Promise<Before> {
    const live = { containers: await containers, data: placement.data };
    const counted = rootsOf(await onItsCopy(project)).map((root): DataRoot => ({ ...root, countsAll: true }));
    const roots = await withoutProvided(project, counted);
    const looked = await Promise.all(roots.map(async (root) => ({ ...root, look: await lookAtRoot(root, signal) })));
    const found = await (live.containers.length > 0
      ? recountOnCopy(orders, await servers, looked, start)
      : countServersAlone(orders, looked, start));
    return { live, servers: found, roots: looked };
  }

  return async (start) => {
    const before = await countBefore(start).catch(giveUp);
    return async (started, requests) => before && countAfter(orders, before, started, requests).catch(giveUp);
  };
}

/**
 * The live app adds and deletes rows until the copy is made, so the copy's own count is the better one. But a server
 * that has changed, or that waits for another container, may have lost data by the time it answers.
 */
async function recountOnCopy(
  orders: CountOrders,
  servers: readonly LiveServer[],
  roots: Before['roots'],
  start: StartServices,
): Promise<readonly LiveServer[]> {
  const countable = servers.flatMap(({ container, readings }) => (readings?.length ? container.service : []));
  const mayStart = ({ name, conditions }: ServiceOutline): boolean =>
    countable.includes(name) && orders.unchanged.includes(name) && Object.keys(conditions).length === 0;
  const onCopy = await countServersAlone(orders, roots, start, mayStart);
  return servers.map((live) => {
    const { readings } = onCopy.find(({ container }) => container.service === live.container.service) ?? live;
    return { ...live, readings };
  });
}

const onItsCopy = async (project: RunnableProject): Promise<RunnableProject> => ({
  ...project,
  model: await withCopiedPlaces(project.model, project.placement),
});

async function countAfter(
  orders: CountOrders,
  before: Before,
  started: RunnableProject,
  requests: Promise<unknown>,
): Promise<DataCounts> {
  const { context, project, state, signal } = orders;
  const [inServers, inRoots] = await Promise.all([
    compareServers(orders, before, started),
    requests.then(() => compareRoots(orders, before)),
  ]);
  // The copy has only a stand-in for what no backup holds.
  const outside = unsavedPlaces(state).map((root) => ({ root, path: '' }));
  const parts = [...inServers, ...inRoots, { ...NO_COUNTS, uncounted: outside }];
  // The rows of a database that is gone may have moved to a new server.
  const isIdle = ({ places, folders }: DataCounts): boolean =>
    places.some(({ use, after }) => use !== 'used' || after === null) || folders.some(({ isNew }) => !isNew);
  if (!parts.some(isIdle)) return joinCounts(parts);

  // Some data is unchanged, which is usual. It matters only if the version has begun the same elsewhere.
  const copy = { containers: await containersAt(context, project.placement), data: project.placement.data };
  const earlier = [...before.live.containers, ...before.servers.map(({ container }) => container)];
  const liveServices = new Set(earlier.map(({ service }) => service));
  const servers = serversAmong(copy.containers);
  const programs = copy.containers.filter((one) => !servers.some(({ container }) => container === one));
  const newServers = servers.filter(({ container }) => !liveServices.has(container.service));
  const elsewhere = await Promise.all([
    ...programs.map((container) => countLayer(container, signal)),
    ...newServers.map(async (server) =>
      compareReadings([], (await countServer(context, server, 'all-rows', signal)) ?? []),
    ),
  ]);
  const counts = joinCounts([...parts, ...elsewhere]);

  const hasBegunElsewhere = counts.folders.length > 0;
  const places = counts.places.map(async (place): Promise<CountedPlace> => {
    const root = before.roots.find(({ name }) => name === place.root);
    if (place.kind !== 'sqlite' || place.use !== 'untouched' || root === undefined) return place;
    const database = { root: root.path, path: place.path, hasBegunElsewhere };
    return { ...place, use: await useOf(context, { live: before.live, copy }, database, signal) };
  });
  const live = await containersOf(context, projectName(context, project.target));
  const known = live.ok ? live.value.map(({ service }) => service) : [...liveServices];
  const addsPrograms = addsServices(project.model, known) && { addsPrograms: true as const };
  return { ...counts, places: await Promise.all(places), ...addsPrograms };
}

async function compareRoots(orders: CountOrders, before: Before): Promise<readonly DataCounts[]> {
  const { context, project, state, signal } = orders;
  const compared = (await withoutProvided(project, before.roots)).map(async ({ look, ...root }) => {
    const counts = compareLooks(look, await lookAtRoot(root, signal, look));
    if (!hasFewerFiles(counts)) return counts;
    const outside = livePathOf(state, root.path);
    const inLive = outside === null ? { base: before.live.data } : { base: dirname(outside), path: basename(outside) };
    const containers = [...before.live.containers, ...(await containersAt(context, project.placement))];
    const sides = { live: { ...look.root, ...inLive }, copy: root, layers: containers.flatMap(imageLayersOf) };
    // If that cannot be told, every missing file counts as lost.
    return withoutImageFiles(counts, sides, signal).catch(() => counts);
  });
  return Promise.all(compared);
}

/** Compares the servers whose files the copy has. The files of any other engine are named as not counted. */
async function compareServers(
  { context, project, state, signal }: CountOrders,
  { roots, servers }: Before,
  started: RunnableProject,
): Promise<readonly DataCounts[]> {
  const onCopy = await onItsCopy(project);
  const stores = roots.flatMap((root) =>
    root.look.engines.map(({ path, engine }) => {
      const files = join(root.path, path);
      const outside = livePathOf(state, files);
      const isUsedBy = ({ container }: LiveServer): boolean =>
        reaches(container, files) || (outside !== null && reachesOnMachine(container, outside));
      const live = servers.find((server) => server.engine === engine && isUsedBy(server));
      return { root, path, files, live };
    }),
  );
  const uncounted = stores.flatMap(({ root, path, live }) => (live ? [] : { root: root.name, path }));

  const compared = servers.flatMap((live) => {
    const files = stores.find((store) => store.live === live)?.files;
    const { service } = live.container;
    if (files === undefined) return [];
    const hasSameFiles = mountsInData(onCopy, [service]).some(({ path }) => below(path, files) !== null);
    const absence = service in project.model.services ? 'left-out' : 'removed';
    const fate = service in started.model.services ? (hasSameFiles ? 'same-files' : 'other-files') : absence;
    return compareServer(context, project.placement, { live, fate }, signal);
  });
  return [...(await Promise.all(compared)), { ...NO_COUNTS, uncounted }];
}
