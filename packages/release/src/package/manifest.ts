import { canonicalJson, DIGEST_PATTERN, type Digest, digestBytes, type Outcome, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';

export const OCI_MANIFEST = 'application/vnd.oci.image.manifest.v1+json';
export const PACKAGE_TYPE = 'application/vnd.idunn.build.v1+json';
export const LAYER_TYPES = {
  statement: 'application/vnd.idunn.build.statement.v1+json',
  files: 'application/vnd.idunn.build.files.v1+json',
  provenance: 'application/vnd.idunn.build.provenance.v1+json',
  recipe: 'application/vnd.idunn.build.recipe.v1+toml',
  artifact: 'application/vnd.idunn.build.artifact.v1.tar+zstd',
} as const;
export const TENANT_ANNOTATION = 'idunn.tenant';
const ARCHITECTURES_ANNOTATION = 'idunn.architectures';

/**
 * GitLab's registry accepts only the media types on its allowlist. These are on it, and the annotation holds the real
 * type.
 */
export const TYPE_ANNOTATION = 'idunn.type';
export const PLAIN_CONFIG = 'application/vnd.unknown.config.v1+json';
export const PLAIN_LAYER = 'application/octet-stream';

const MEBIBYTE = 1_048_576;
export const PACKAGE_LIMITS = {
  /** The limit for all layers together, and also for all unpacked files together. */
  bytes: 4_096 * MEBIBYTE,
  layers: 64,
  files: 100_000,
  documentBytes: 4 * MEBIBYTE,
  /** The file list and the provenance have a line for each file. */
  listBytes: 64 * MEBIBYTE,
  referrers: 64,
} as const;

export const ociDescriptor = z.object({
  mediaType: z.string().max(255),
  digest: z.custom<Digest>((value) => typeof value === 'string' && DIGEST_PATTERN.test(value)),
  size: z.int().min(0),
});
export type OciDescriptor = z.infer<typeof ociDescriptor>;

const annotated = z.record(z.string(), z.string()).optional();
const blobDescriptor = ociDescriptor.extend({ annotations: annotated });
type BlobDescriptor = z.infer<typeof blobDescriptor>;

export const withPlainType = ({ mediaType, digest, size }: OciDescriptor, plain: string): BlobDescriptor => ({
  mediaType: plain,
  digest,
  size,
  annotations: { [TYPE_ANNOTATION]: mediaType },
});

export const withRealType = ({ mediaType, digest, size, annotations }: BlobDescriptor): OciDescriptor => ({
  mediaType: annotations?.[TYPE_ANNOTATION]?.slice(0, 255) ?? mediaType,
  digest,
  size,
});

/** The parts of an OCI image manifest 1.1 that Idunn reads. */
export const ociManifest = z.object({
  schemaVersion: z.literal(2),
  artifactType: z.string().max(255).optional(),
  config: blobDescriptor,
  layers: z.array(blobDescriptor),
  subject: ociDescriptor.optional(),
  annotations: annotated,
});

/** The blobs of a package, by purpose. */
export interface PackageLayout {
  readonly statement: OciDescriptor;
  readonly files: OciDescriptor;
  readonly provenance: OciDescriptor;
  readonly recipe: OciDescriptor;
  /** In the order of the file list. */
  readonly artifacts: readonly OciDescriptor[];
  readonly tenant?: string | undefined;
  /** The CPUs that the package runs on. Absent if it has no machine code, and in packages before 0.2.0. */
  readonly architectures?: readonly string[] | undefined;
}

export const descriptorOf = (mediaType: string, bytes: Uint8Array): OciDescriptor => ({
  mediaType,
  digest: digestBytes(bytes),
  size: bytes.length,
});

export const documentsOf = (layout: PackageLayout): OciDescriptor[] => [
  layout.statement,
  layout.files,
  layout.provenance,
  layout.recipe,
];

/** The manifest contains no timestamp, so the same layers give the same digest. */
export function packageManifest(layout: PackageLayout, commit: string, hasPlainTypes = false): Buffer {
  const [config, ...layers] = [...documentsOf(layout), ...layout.artifacts].map((blob, index) =>
    hasPlainTypes ? withPlainType(blob, index === 0 ? PLAIN_CONFIG : PLAIN_LAYER) : blob,
  );
  const annotations = {
    'org.opencontainers.image.revision': commit,
    ...(hasPlainTypes && { [TYPE_ANNOTATION]: PACKAGE_TYPE }),
    [TENANT_ANNOTATION]: layout.tenant,
    [ARCHITECTURES_ANNOTATION]: layout.architectures?.join() || undefined,
  };
  const head = { schemaVersion: 2, mediaType: OCI_MANIFEST, ...(!hasPlainTypes && { artifactType: PACKAGE_TYPE }) };
  return Buffer.from(canonicalJson({ ...head, config, layers, annotations }));
}

/** Checks a manifest against the limits, before any of its blobs is fetched. */
export function readLayout(bytes: Uint8Array): Outcome<PackageLayout> {
  const name = digestBytes(bytes);
  const manifest = ociManifest.safeParse(jsonOf(bytes)).data;
  if (manifest === undefined || (manifest.artifactType ?? manifest.annotations?.[TYPE_ANNOTATION]) !== PACKAGE_TYPE) {
    const foreignType =
      manifest === undefined ? 'no OCI image manifest' : (manifest.artifactType ?? manifest.config.mediaType);
    return refused(refusal('package-foreign', `${name} is no package of Idunn: it is ${foreignType}.`));
  }

  const [statement, layers] = [withRealType(manifest.config), manifest.layers.map(withRealType)];
  const [files, provenance, recipe, ...artifacts] = layers;
  const types = Object.values(LAYER_TYPES);
  // The blobs must have the order of `LAYER_TYPES`. Its last type, the artifact, may repeat.
  const hasExpectedTypes = [statement, ...layers].every(
    ({ mediaType }, index) => mediaType === (types[index] ?? types.at(-1)),
  );
  if (files === undefined || provenance === undefined || recipe === undefined || !hasExpectedTypes) {
    return refused(refusal('package-foreign', `${name} does not have the layers of a package.`));
  }

  const tenant = manifest.annotations?.[TENANT_ANNOTATION];
  const architectures = manifest.annotations?.[ARCHITECTURES_ANNOTATION]?.slice(0, 255).match(/\w+/g) ?? undefined;
  const excess = excessOf([
    ['layers', layers.length, PACKAGE_LIMITS.layers],
    ['bytes', layers.reduce((sum, { size }) => sum + size, 0), PACKAGE_LIMITS.bytes],
    ['bytes of statement or recipe', Math.max(statement.size, recipe.size), PACKAGE_LIMITS.documentBytes],
    ['bytes of file list or provenance', Math.max(files.size, provenance.size), PACKAGE_LIMITS.listBytes],
  ]);
  return excess ?? { ok: true, value: { statement, files, provenance, recipe, artifacts, tenant, architectures } };
}

/** The refusal for the first amount above its limit. */
export function excessOf(amounts: readonly (readonly [string, number, number])[]): Outcome<never> | null {
  const [what, amount, limit] = amounts.find(([, actual, most]) => actual > most) ?? [];
  if (what === undefined) return null;
  return refused(refusal('package-too-large', `The package has ${amount} ${what}, and the limit is ${limit}.`));
}

export const packageAltered = (reason: string): Outcome<never> => refused(refusal('package-altered', reason));

export function jsonOf(source: Uint8Array | string): unknown {
  try {
    return JSON.parse(typeof source === 'string' ? source : new TextDecoder().decode(source));
  } catch {
    return null;
  }
}
