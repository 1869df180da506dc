// Keeps Docker's build cache to a limit. Docker before 28 lets it grow for ever, and later ones to 80 % of the disk.
import { readFile } from 'node:fs/promises';
import { type Outcome, ok, parseJsonOrNull } from '@idunn/kernel';
import { measureHeadroom } from '@idunn/system';
import { z } from 'zod';
import { ContainerEngine } from './engine.ts';
import { call, textOf } from './http.ts';

const GIB = 1_024 ** 3;
/** The default limit is a share of the disk. The least holds one build of a usual app. */
const DEFAULT_LIMIT = { share: 0.1, leastBytes: GIB, mostBytes: 20 * GIB } as const;
const DOCKER_SETTINGS = '/etc/docker/daemon.json';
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

/**
 * Deletes the least used records until the cache has at most `keepBytes`. An abort ends that after the current record.
 * BuildKit spares what a build is using. Without `all`, it also spares the layers of images: deleting those would free
 * nothing, and would slow the next build.
 */
export async function pruneBuildCache(
  socket: string,
  keepBytes: number,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const engine = await new ContainerEngine(socket).security();
  if (!engine.ok) return engine;
  // Podman has no such cache: it keeps the steps of a build as images.
  if (engine.value.isPodman) return ok(null);
  // API 1.48 renamed the parameter. Docker ignores the name that it does not know, and would then keep nothing.
  const query = { 'keep-storage': String(keepBytes), 'reserved-space': String(keepBytes) };
  return call(socket, { method: 'POST', path: '/build/prune', query, signal }, textOf);
}
