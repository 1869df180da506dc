// Reads and describes a release's artifact `images`, which lists the image of each service, and its further images.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PROJECT_ARTIFACTS } from '@idunn/config';
import { type Digest, isDigest, parseJsonOrNull } from '@idunn/kernel';
import { imageName } from '@idunn/kernel/dockerfile';
import { readOwnIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { hexOf } from '../../runtime/containers/store/blobs.ts';
import type { ComposeContext } from '../context.ts';
import type { ProjectImage } from '../ports.ts';
import type { EngineImage } from './engine.ts';
import { imagePlaces } from './names.ts';

export const entrySchema = z.object({
  id: z.string().refine(isDigest),
  name: z.string().nullable(),
  pulledAs: z.string().nullable(),
  /** The service's `platform`. It is needed because one digest may cover the images of several platforms. */
  platform: z.exactOptional(z.string()),
  /** A digest of the build arguments. It is set only for an image that was built with arguments. */
  args: z.exactOptional(z.string()),
  /** The digests of the uploaded files that the build may have copied, by their path in the tree. */
  uploads: z.exactOptional(z.record(z.string(), z.string())),
  /** The build arguments that hold a secret. Each built image has this list, unless an earlier version built it. */
  secretArgs: z.exactOptional(z.array(z.string())),
  /** The project gets no registry login, so neither does a later pull of this image or its tag. */
  isPublic: z.exactOptional(z.literal(true)),
  volumes: z.array(z.string()),
  ports: z.array(z.int()),
});

export type ImageEntry = z.infer<typeof entrySchema> & Pick<ProjectImage, 'sealedId'>;
export type ImageList = Readonly<Record<string, ImageEntry>>;

/** The images under the ids that this machine's Docker has for them. `null` if the release has no readable list. */
export async function readImageList(
  context: Pick<ComposeContext, 'artifactPath' | 'directories'>,
  release: Digest,
): Promise<ImageList | null> {
  const sealed = await readSealedImages(context, release);
  const entries = Object.entries(sealed ?? {}).map(([key, one]) => {
    const id = localId(context, one.id);
    return [key, id === one.id ? one : { ...one, id, sealedId: one.id }];
  });
  return sealed && Object.fromEntries(entries);
}

export const localIdFile = (context: Pick<ComposeContext, 'directories'>, sealedId: Digest): string =>
  join(imagePlaces(context).localIds, hexOf(sealedId));

/** Docker's two image stores give one image different ids, and another member of a region may have the other store. */
export function localId(context: Pick<ComposeContext, 'directories'>, sealedId: Digest): Digest {
  const noted = readOwnIfThere(localIdFile(context, sealedId)) ?? '';
  return isDigest(noted) ? noted : sealedId;
}

/** The images under the ids that they had where the release was built. */
export async function readSealedImages(
  { artifactPath }: Pick<ComposeContext, 'artifactPath'>,
  release: Digest,
): Promise<ImageList | null> {
  const text = await readFile(artifactPath(release, PROJECT_ARTIFACTS.images), 'utf8').catch(() => '');
  return parseImageList(text);
}

export const parseImageList = (text: string): ImageList | null =>
  z.record(z.string(), entrySchema).safeParse(parseJsonOrNull(text)).data ?? null;

/** Describes an image. Without `pulledAs`, no registry is known to have it, so Idunn keeps its layers. */
export function entryOf(
  { Id, Config }: EngineImage,
  origin: Pick<ImageEntry, 'name' | 'pulledAs' | 'platform' | 'args'>,
): ImageEntry {
  const ports = Object.keys(Config?.ExposedPorts ?? {}).flatMap((port) => /^(\d+)(?:\/tcp)?$/.exec(port)?.[1] ?? []);
  const volumes = Object.keys(Config?.Volumes ?? {}).sort();
  return { id: Id, ...origin, volumes, ports: ports.map(Number).sort((left, right) => left - right) };
}

/** The digest by which this image can be pulled again from the repository of `name`, or `null` if none is known. */
export function registryDigest(name: string, { RepoDigests }: Pick<EngineImage, 'RepoDigests'>): string | null {
  const parsedName = imageName(name);
  const inRepository = RepoDigests.filter(
    (digest) => parsedName !== null && imageName(digest)?.repository === parsedName.repository,
  );
  return (
    inRepository.find((digest) => imageName(digest)?.reference === parsedName?.reference) ??
    inRepository.toSorted()[0] ??
    null
  );
}
