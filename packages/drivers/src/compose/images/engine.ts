// The calls of Docker's API that deal with images.
import type { Readable } from 'node:stream';
import { type Digest, digestJson, isDigest, type Outcome, ok } from '@idunn/kernel';
import { z } from 'zod';
import { type EngineSocket, findJson, readJson, send } from '../../runtime/containers/http.ts';

const idSchema = z.string().refine(isDigest);
const namesSchema = z
  .array(z.string())
  .nullish()
  .transform((list) => (list ?? []).filter((name) => !name.startsWith('<none>')));
const keysSchema = z.record(z.string(), z.unknown()).nullish();

const listedSchema = z.object({ Id: idSchema, RepoTags: namesSchema });
const imageSchema = z.object({
  ...listedSchema.shape,
  RepoDigests: namesSchema,
  Os: z.string().default('linux'),
  Architecture: z.string().default(''),
  Config: z.looseObject({ Volumes: keysSchema, ExposedPorts: keysSchema }).nullish(),
  RootFS: z.object({ Layers: z.array(z.string()).nullish() }),
  Metadata: z.object({ LastTagTime: z.string().optional() }).nullish(),
});

export type ListedImage = z.infer<typeof listedSchema>;
export type EngineImage = z.infer<typeof imageSchema>;

/** With `repository`, lists only the images that have a name there. */
export function listImages(engine: EngineSocket, repository?: string): Promise<Outcome<readonly ListedImage[]>> {
  const query = repository === undefined ? { all: 'true' } : { filters: JSON.stringify({ reference: [repository] }) };
  return readJson(engine, { method: 'GET', path: '/images/json', query }, z.array(listedSchema));
}

/** `null` if Docker has no image of this name or id. */
export const inspectImage = (engine: EngineSocket, name: string): Promise<Outcome<EngineImage | null>> =>
  findJson(engine, { method: 'GET', path: `/images/${encodeURI(name)}/json` }, imageSchema);

export function tagImage(engine: EngineSocket, imageId: Digest, name: string): Promise<Outcome<unknown>> {
  const colon = name.lastIndexOf(':');
  const query = { repo: name.slice(0, colon), tag: name.slice(colon + 1) };
  return send(engine, { method: 'POST', path: `/images/${imageId}/tag`, query });
}

/** Removes a name. Docker deletes the image along with its last name. Never forces, and keeps the image's parents. */
export const removeImage = (engine: EngineSocket, name: string): Promise<Outcome<unknown>> =>
  send(engine, { method: 'DELETE', path: `/images/${name}`, query: { noprune: 'true' }, allow: [404] });

/** Whether any Docker container, running or not, was made from this image or from one built on it. */
export async function hasContainers(engine: EngineSocket, imageId: Digest): Promise<Outcome<boolean>> {
  const query = { all: 'true', filters: JSON.stringify({ ancestor: [imageId] }) };
  const containers = await readJson(engine, { method: 'GET', path: '/containers/json', query }, z.array(z.unknown()));
  return containers.ok ? ok(containers.value.length > 0) : containers;
}

/**
 * Loads an image archive. Returns Docker's output, because a load can fail even though the HTTP status is a success.
 */
export const loadImage = (engine: EngineSocket, archive: Readable, signal: AbortSignal): Promise<Outcome<string>> =>
  send(engine, { method: 'POST', path: '/images/load', query: { quiet: 'true' }, body: archive, signal });

/** Whether two images give identical containers. Their ids cannot tell: containerd's ids also cover attestations. */
export function runsAlike(one: EngineImage, other: EngineImage): boolean {
  const contentDigest = ({ Os, Architecture, Config, RootFS }: EngineImage) =>
    digestJson([Os, Architecture, JSON.stringify(Config ?? null), RootFS.Layers ?? []]);
  return contentDigest(one) === contentDigest(other);
}
