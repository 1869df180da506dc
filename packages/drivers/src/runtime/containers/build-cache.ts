// Keeps Docker's build cache to a limit. Docker before 28 lets it grow for ever, and later ones to 80 % of the disk.
import { readFile } from 'node:fs/promises';
import { type Outcome, ok, parseJsonOrNull } from '@idunn/kernel';
import { measureHeadroom } from '@idunn/system';
import { z } from 'zod';
import { type BuildCache, cacheRecordSchema, excessOf, judgeCache } from './cache-records.ts';
import { ContainerEngine } from './engine.ts';
import { call, readJson, textOf } from './http.ts';

const GIB = 1_024 ** 3;
/** The default limit is a share of the disk. The least holds one build of a usual app. */
const DEFAULT_LIMIT = { share: 0.1, leastBytes: GIB, mostBytes: 20 * GIB } as const;
const DOCKER_SETTINGS = '/etc/docker/daemon.json';
/** How many records one call deletes. */
const BATCH = 20;
const infoSchema = z.object({
  DriverStatus: z.array(z.array(z.string())).nullish(),
  BuildahVersion: z.string().optional(),
});
const usageSchema = z.object({ BuildCache: z.array(cacheRecordSchema).nullish() });
const withOwnPolicy = z.object({ builder: z.object({ gc: z.object({}) }) });

/** `containers.build_cache_bytes`. With `false`, Idunn never prunes the cache. */
export type BuildCacheSetting = number | false | undefined;

interface LimitFacts {
  readonly setting: BuildCacheSetting;
  /** The text of Docker's daemon.json. */
  readonly dockerSettings: string;
  /** The size of the disk that holds the cache. `null` if it is unknown. */
  readonly diskBytes: number | null;
}

/** The size to which Idunn prunes the cache by itself, or `null` if it does not. */
export function chooseLimit({ setting, dockerSettings, diskBytes }: LimitFacts): number | null {
  if (setting !== undefined) return setting === false ? null : setting;
  // An operator who has set `builder.gc` has already chosen a limit, or chosen to have none.
  if (withOwnPolicy.safeParse(parseJsonOrNull(dockerSettings)).success) return null;
  const { share, leastBytes, mostBytes } = DEFAULT_LIMIT;
  return diskBytes === null ? mostBytes : Math.min(mostBytes, Math.max(leastBytes, Math.round(share * diskBytes)));
}

export async function buildCacheLimit(socket: string, setting: BuildCacheSetting): Promise<number | null> {
  const store = await new ContainerEngine(socket).storeDirectory();
  const [disk] = store === null ? [] : (await measureHeadroom([store])).disks;
  const dockerSettings = await readFile(DOCKER_SETTINGS, 'utf8').catch(() => '');
  return chooseLimit({ setting, dockerSettings, diskBytes: disk?.totalBytes ?? null });
}

export async function readBuildCache(socket: string, signal: AbortSignal): Promise<Outcome<BuildCache>> {
  const read = <T>(path: string, query: Record<string, string>, schema: z.ZodType<T>): Promise<Outcome<T>> =>
    readJson({ socket }, { method: 'GET', path, query, signal }, schema);
  const info = await read('/info', {}, infoSchema);
  if (!info.ok) return info;
  // Podman keeps the steps of a build as images, and would walk every volume for the next call.
  if (info.value.BuildahVersion !== undefined) return ok({ bytes: 0, deletable: [] });
  const usage = await read('/system/df', { type: 'build-cache' }, usageSchema);
  if (!usage.ok) return usage;
  const usesContainerd = (info.value.DriverStatus ?? []).flat().includes('io.containerd.snapshotter.v1');
  return ok(judgeCache(usage.value.BuildCache ?? [], usesContainerd));
}

/**
 * Deletes the least recently used records until the cache has at most `keepBytes`. Idunn names the records itself,
 * because Docker's `keep-storage` (later `reserved-space`) overlooks all that Docker takes for the layers of images.
 */
export async function pruneBuildCache(
  socket: string,
  keepBytes: number,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const cache = await readBuildCache(socket, signal);
  if (!cache.ok) return cache;
  const ids = excessOf(cache.value, keepBytes).map(({ id }) => id);
  while (ids.length > 0) {
    // Docker accepts only one id filter, but reads it as a regular expression.
    const query = { all: 'true', filters: JSON.stringify({ id: [ids.splice(0, BATCH).join('|')] }) };
    const pruned = await call(socket, { method: 'POST', path: '/build/prune', query, signal }, textOf);
    if (!pruned.ok) return pruned;
  }
  return ok(null);
}
