// Counts a project's database servers: the live ones before the copying, and those on the copy after the start.
import type { DataCounts } from '@idunn/authority';
import { pause, within } from '@idunn/kernel';
import { compareReadings, NO_COUNTS, type PlaceReading, readingsOf, withLargeCounted } from '@idunn/stores/counts';
import type { ComposeContext } from '../context.ts';
import type { Freezable } from '../data/freezer.ts';
import { betweenFreezes } from '../data/thaw.ts';
import { type ProjectPlacement, projectName } from '../names.ts';
import { type RunInContainer, runIn } from '../postgres/containers.ts';
import { listensOutward } from '../run/listeners.ts';
import { usageOf } from '../trial/usage.ts';
import { COUNTERS } from './clients.ts';
import { containersAt, engineIn, type ServerEngine } from './containers.ts';

const CLIENT_LIMIT_MS = 15_000;
/** Docker starts no command in a frozen container, so a backup's freeze waits this long for the live count. */
const FREEZE_WAITS_MS = 1_000;
/**
 * How long a server may take to answer after the start. If it has the live one's files, nobody can have changed them
 * before it answers. On other files, it first has to create a database. `firstStartMs` is for a server that starts
 * alone.
 */
const SERVER_WAIT = { sameFilesMs: 3_000, otherFilesMs: 60_000, firstStartMs: 15_000, lookMs: 200 } as const;
/** `mongosh` is a Node program, and runs within the server's memory limit. The other clients are small. */
const MONGO_SHELL_BYTES = 320 * 1_024 ** 2;

export interface LiveServer {
  readonly container: Freezable;
  readonly engine: ServerEngine;
  /** `null` if it could not be counted. */
  readonly readings: readonly PlaceReading[] | null;
}

/** One container of each service that runs a server. */
export function serversAmong(containers: readonly Freezable[]): readonly Omit<LiveServer, 'readings'>[] {
  const byService = new Map(containers.map((container) => [container.service, container]));
  return [...byService.values()].flatMap((container) => {
    const engine = engineIn(container);
    return engine === undefined ? [] : { container, engine };
  });
}

/** A comparison needs every row. A backup's record needs only to know which databases have any. */
export type CountExtent = 'all-rows' | 'first-rows';

export async function countServer(
  context: ComposeContext,
  { container, engine }: Omit<LiveServer, 'readings'>,
  extent: CountExtent,
  outer: AbortSignal,
): Promise<readonly PlaceReading[] | null> {
  const { list, countAll, estimate } = COUNTERS[engine];
  const run: RunInContainer = (argv, options = {}) =>
    runIn(context, container.id, argv, options, AbortSignal.any([outer, AbortSignal.timeout(CLIENT_LIMIT_MS)]));
  try {
    const listed = await list(run);
    if (extent === 'first-rows') return readingsOf(container.service, listed);
    const tables = await withLargeCounted(
      listed,
      ({ address }) => countAll(run, address),
      (table) => estimate(run, table),
    );
    return readingsOf(container.service, tables);
  } catch {
    return null;
  }
}

/**
 * The copy's files cannot be read without a server, and the new version's server may already differ. The live one gives
 * nearly the same rows without a start.
 */
export async function countLiveServers(
  context: ComposeContext,
  target: string,
  containers: readonly Freezable[],
  extent: CountExtent,
  signal: AbortSignal,
): Promise<readonly LiveServer[]> {
  const servers = serversAmong(containers);
  if (servers.length === 0) return [];
  const usage = servers.some(({ engine }) => engine === 'mongodb')
    ? await usageOf(context, projectName(context, target))
    : [];
  const count = async (server: Omit<LiveServer, 'readings'>): Promise<LiveServer['readings']> =>
    hasRoomForClient(
      server.engine,
      usage.find(({ id }) => id === server.container.id),
    )
      ? countServer(context, server, extent, signal)
      : null;
  const { counted } = await betweenFreezes(context, target, async () => {
    const all = Promise.all(servers.map(async (one) => ({ ...one, readings: await count(one) })));
    await within(context.timers, FREEZE_WAITS_MS, all);
    return { counted: all };
  });
  return counted;
}

/** A client that exceeds the container's limit could get the live server killed (I7). */
export function hasRoomForClient(
  engine: ServerEngine,
  usage?: { readonly memoryBytes: number | null; readonly limitBytes?: number | undefined },
): boolean {
  const freeBytes = (usage?.limitBytes || Number.POSITIVE_INFINITY) - (usage?.memoryBytes ?? 0);
  return engine !== 'mongodb' || freeBytes >= MONGO_SHELL_BYTES;
}

export interface ServerOnCopy {
  readonly live: LiveServer;
  /** `removed`: the new version has no such service. `left-out`: it does not run on the copy. */
  readonly fate: 'same-files' | 'other-files' | 'removed' | 'left-out';
}

/** Compares a live server with its successor on the copy. */
export async function compareServer(
  context: ComposeContext,
  copy: ProjectPlacement,
  { live: { container, readings: before }, fate }: ServerOnCopy,
  signal: AbortSignal,
): Promise<DataCounts> {
  const uncounted = { ...NO_COUNTS, uncounted: [{ root: container.service, path: '' }] };
  if (before === null || fate === 'left-out') return uncounted;
  if (fate === 'removed') {
    const { places } = compareReadings(before, before);
    return { ...NO_COUNTS, places: places.map((place) => ({ ...place, use: 'retired' })) };
  }
  const waitMs = fate === 'same-files' ? SERVER_WAIT.sameFilesMs : SERVER_WAIT.otherFilesMs;
  const counted = await countOnCopy(context, copy, { service: container.service, waitMs, extent: 'all-rows' }, signal);
  return counted?.readings ? compareReadings(before, counted.readings) : uncounted;
}

/** Counts a server that is starting on the copy, once it answers. `null` if it does not within `waitMs`. */
export async function countOnCopy(
  context: ComposeContext,
  copy: ProjectPlacement,
  {
    service,
    extent,
    waitMs = SERVER_WAIT.firstStartMs,
  }: Readonly<{ service: string; extent: CountExtent; waitMs?: number }>,
  signal: AbortSignal,
): Promise<LiveServer | null> {
  const { clock, timers } = context;
  const untilMs = clock.monotonicMs() + waitMs;
  while (!signal.aborted) {
    const own = (await containersAt(context, copy)).filter((container) => container.service === service);
    const [server] = serversAmong(own);
    const isLate = clock.monotonicMs() >= untilMs;
    // While an image's init scripts run, its server answers on its socket, but does not listen in the network yet.
    const isReady = server !== undefined && (isLate || (await listensOutward(server.container.pid)));
    const readings = isReady ? await countServer(context, server, extent, signal) : null;
    if (isReady && readings !== null) return { ...server, readings };
    if (isLate) break;
    await pause(timers, SERVER_WAIT.lookMs, signal);
  }
  return null;
}
