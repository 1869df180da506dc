import { json } from 'node:stream/consumers';
import type { DiskPlace } from '@idunn/system';
import { z } from 'zod';
import { ContainerEngine } from './engine.ts';
import { call } from './http.ts';

const spaceSchema = z.object({
  LayersSize: z.number().default(0),
  Images: z.array(z.unknown()).nullish(),
  BuildCache: z.array(z.object({ Size: z.number(), Shared: z.boolean().optional() })).nullish(),
});

/**
 * The disk space of the container engine's images and build cache, as `docker system df` counts it. If their directory
 * is unknown, they are reported as not measured, on the disk of `fallback`.
 */
export async function enginePlaces(socket: string, fallback: string, signal: AbortSignal): Promise<DiskPlace[]> {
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
  const cacheBytes =
    cache && (cache.BuildCache ?? []).reduce((sum, record) => sum + (record.Shared ? 0 : record.Size), 0);
  const place = { target: null, path: store ?? fallback };
  return [
    { ...place, kind: 'images', reportedBytes: isSized ? images.LayersSize : null },
    { ...place, kind: 'build-cache', reportedBytes: cacheBytes },
  ];
}
