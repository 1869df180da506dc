import { type DiskPlace, NOT_MEASURED } from '@idunn/system';
import { z } from 'zod';
import { type BuildCacheSetting, buildCacheLimit, readBuildCache } from './build-cache.ts';
import { sizeOfRecords } from './cache-records.ts';
import { ContainerEngine } from './engine.ts';
import { readJson } from './http.ts';

const imagesSchema = z.object({ LayersSize: z.number().default(0), Images: z.array(z.unknown()).nullish() });

type Reported = NonNullable<DiskPlace['reported']>;

/**
 * The disk space of the container engine's images and build cache. If their directory is unknown, they are reported as
 * not measured, on the disk of `fallback`.
 */
export async function enginePlaces(
  socket: string,
  fallback: string,
  setting: BuildCacheSetting,
  signal: AbortSignal,
): Promise<DiskPlace[]> {
  const store = await new ContainerEngine(socket).storeDirectory();
  const place = { target: null, path: store ?? fallback };
  return [
    { ...place, kind: 'images', reported: store ? await imageSpace(socket, signal) : NOT_MEASURED },
    { ...place, kind: 'build-cache', reported: store ? await cacheSpace(socket, setting, signal) : NOT_MEASURED },
  ];
}

async function imageSpace(socket: string, signal: AbortSignal): Promise<Reported> {
  // Without a type, the container engine would also walk every volume and container.
  const request = { method: 'GET', path: '/system/df', query: { type: 'image' }, signal } as const;
  const usage = await readJson({ socket }, request, imagesSchema);
  // Some versions of Podman list images, and report no size of their layers.
  if (!usage.ok || (usage.value.LayersSize === 0 && usage.value.Images?.length)) return NOT_MEASURED;
  return { bytes: usage.value.LayersSize, ownBytes: null, isPartial: false, isPrunable: false };
}

async function cacheSpace(socket: string, setting: BuildCacheSetting, signal: AbortSignal): Promise<Reported> {
  const cache = await readBuildCache(socket, signal);
  if (!cache.ok) return NOT_MEASURED;
  const { bytes, deletable } = cache.value;
  const limitBytes = await buildCacheLimit(socket, setting);
  const limit = limitBytes !== null && { limitBytes };
  return { bytes, ownBytes: sizeOfRecords(deletable), isPartial: false, isPrunable: setting !== false, ...limit };
}
