import { readFile } from 'node:fs/promises';
import { jsonOf, type OciDescriptor, ociManifest, PACKAGE_LIMITS, type RegistryPort } from '@idunn/release';
import { z } from 'zod';
import { imageConfigSchema, OCI_LAYER } from '../../runtime/containers/model.ts';
import { must, RegistryFault } from './fault.ts';

const GO_NAMES: Readonly<Record<string, string>> = { x64: 'amd64', ppc64: 'ppc64le' };
/** This machine's architecture, as images and nodes name it. Artifacts that were built here may depend on it. */
export const OWN_ARCHITECTURE: string = GO_NAMES[process.arch] ?? process.arch;

const platform = z.object({ os: z.string(), architecture: z.string() });
const imageIndex = z.object({ manifests: z.array(z.object({ digest: z.string(), platform: platform.optional() })) });
/** Keeps unknown fields, because the configuration is written back. */
const imageDocument = z.looseObject({
  os: z.literal('linux'),
  architecture: z.string(),
  config: imageConfigSchema.loose().default({}),
  rootfs: z.looseObject({ diff_ids: z.array(z.string()) }),
  history: z.array(z.unknown()).nullish(),
});

export interface ImageParts {
  readonly document: z.infer<typeof imageDocument>;
  readonly layers: readonly OciDescriptor[];
}

const notForLinux = (name: string): RegistryFault =>
  new RegistryFault('image-unusable', `${name} is no image for Linux.`);

export function documentOf(json: unknown, name: string): ImageParts['document'] {
  const { data } = imageDocument.safeParse(json);
  if (data === undefined) throw notForLinux(name);
  return data;
}

/**
 * Reads the manifest of `NAME@sha256:…`. If that is an index, picks the Linux entry for this machine's architecture, or
 * else the first Linux entry.
 */
export async function platformManifest(get: (digest: string) => Promise<Uint8Array>, reference: string) {
  const named = jsonOf(await get(reference.slice(reference.indexOf('@') + 1)));
  const entries = imageIndex.safeParse(named).data?.manifests.filter((one) => one.platform?.os === 'linux') ?? [];
  const chosen = entries.find((one) => one.platform?.architecture === OWN_ARCHITECTURE) ?? entries[0];
  const { data } = ociManifest.safeParse(chosen ? jsonOf(await get(chosen.digest)) : named);
  if (data === undefined || data.config.size > PACKAGE_LIMITS.documentBytes) throw notForLinux(reference);
  return { ...data, isMultiPlatform: entries.length > 1 };
}

export async function readBase(
  registry: RegistryPort,
  reference: string,
  file: string,
): Promise<ImageParts & { readonly isMultiPlatform: boolean }> {
  const get = async (digest: string): Promise<Uint8Array> => must(await registry.manifest(digest));
  const { config, layers, isMultiPlatform } = await platformManifest(get, reference);
  must(await registry.download({ blob: config, file, at: () => {} }));
  return {
    document: documentOf(jsonOf(await readFile(file)), reference),
    layers: layers.map((layer) => ({ ...layer, mediaType: ociTypeOf(layer.mediaType) })),
    isMultiPlatform,
  };
}

/** Converts a Docker layer's media type to OCI's. The bytes are the same, but some runtimes refuse mixed types. */
const ociTypeOf = (type: string): string =>
  type.replace('application/vnd.docker.image.rootfs.diff.tar', OCI_LAYER).replace(/\.(gzip|zstd)$/, '+$1');
