import { json } from 'node:stream/consumers';
import { type DiskPlace, NOT_MEASURED } from '@idunn/system';
import { z } from 'zod';
import { type BuildCacheSetting, buildCacheLimit } from './build-cache.ts';
import { ContainerEngine } from './engine.ts';
import { call } from './http.ts';

const recordSchema = z.object({
  Size: z.number(),
  Type: z.string().optional(),
  Shared: z.boolean().optional(),
  InUse: z.boolean().optional(),
});
type CacheRecord = z.infer<typeof recordSchema>;

const spaceSchema = z.object({
  LayersSize: z.number().default(0),
  Images: z.array(z.unknown()).nullish(),
  BuildCache: z.array(recordSchema).nullish(),
});

const sizeOf = (records: readonly CacheRecord[]): number => records.reduce((sum, { Size }) => sum + Size, 0);
/** Whether `pruneBuildCache` can delete a record that no image shares. */
const isDeletable = ({ Type, InUse }: CacheRecord): boolean => !InUse && Type !== 'internal' && Type !== 'frontend';

/**
 * The disk space of the container engine's images and build cache, as `docker system df` counts it. If their directory
 * is unknown, they are reported as not measured, on the disk of `fallback`.
 */
export async function enginePlaces(
  socket: string,
  fallback: string,
  setting: BuildCacheSetting,
  signal: AbortSignal,
): Promise<DiskPlace[]> {
  const store = await new ContainerEngine(socket).storeDirectory();
  // Without a type, the container engine would also walk every volume and container.
  const readUsage = async (type: string): Promise<z.infer<typeof spaceSchema> | null> => {
    if (store === null) return null;
    const request = { method: 'GET', path: '/system/df', query: { type }, signal } as const;
    const answer = await call(socket, request, async (body) => spaceSchema.parse(await json(body)));
    return answer.ok ? answer.value : null;
  };
  const [images, cache] = [await readUsage('image'), await readUsage('build-cache')];
  // Some versions of Podman list images, and report no size of their layers.
  const isSized = images !== null && (images.LayersSize > 0 || !images.Images?.length);
  // A shared record is also a layer of an image, so it is not counted again.
  const records = (cache?.BuildCache ?? []).filter(({ Shared }) => !Shared);
  const limitBytes = cache && (await buildCacheLimit(socket, setting));
  const ofCache = {
    bytes: sizeOf(records),
    ownBytes: sizeOf(records.filter(isDeletable)),
    isPartial: false,
    isPrunable: setting !== false,
    ...(limitBytes !== null && { limitBytes }),
  };
  const ofImages = isSized ? { ...NOT_MEASURED, bytes: images.LayersSize, isPartial: false } : NOT_MEASURED;
  const place = { target: null, path: store ?? fallback };
  return [
    { ...place, kind: 'images', reported: ofImages },
    { ...place, kind: 'build-cache', reported: cache ? ofCache : NOT_MEASURED },
  ];
}
