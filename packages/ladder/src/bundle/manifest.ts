import {
  canonicalJson,
  DIGEST_PATTERN,
  type Digest,
  decodeJson,
  digestJson,
  type Outcome,
  ok,
  refusal,
  refused,
} from '@idunn/kernel';
import { z } from 'zod';
import { completeness, completenessSchema, dumpReportSchema } from '../data/report.ts';

export const BUNDLE_VERSION = 'idunn.bundle/v1';

const digest = z
  .string()
  .regex(DIGEST_PATTERN)
  .transform((text) => text as Digest);

const bodySchema = z.strictObject({
  schema: z.literal(BUNDLE_VERSION),
  sourceSlot: z.string().min(1),
  takenAtMs: z.number(),
  /** The application's description of the data. */
  app: z.string(),
  ...dumpReportSchema.shape,
  completeness: completenessSchema,
  archive: z.strictObject({
    format: z.literal('tar+zstd'),
    /** Describes the archive file next to this manifest. */
    bytes: z.int().min(0),
    digest,
    /** Describes the archive's content. */
    entries: z.int().min(0),
    contentBytes: z.int().min(0),
    rootDigest: digest,
  }),
});

export const bundleManifestSchema = bodySchema.extend({ digest });
export type BundleManifest = z.infer<typeof bundleManifestSchema>;

/** The manifest lies beside the archive, because it could not describe an archive that contains it. */
export const manifestPath = (bundle: string): string => `${bundle}.json`;

/** Adds the digest of the manifest's content. */
export const sealedManifest = (body: z.infer<typeof bodySchema>): BundleManifest => ({
  ...body,
  digest: digestJson(body),
});

export const manifestText = (manifest: BundleManifest): string => `${canonicalJson(manifest)}\n`;

/** Parses a manifest. Refuses another version, or a verdict that does not match the parts. */
export function parseManifest(source: string | Uint8Array, file: string): Outcome<BundleManifest> {
  const decoded = decodeJson(source);
  const json = 'fault' in decoded ? null : decoded.value;
  const version = typeof json === 'object' && json !== null && 'schema' in json ? json.schema : undefined;
  if (typeof version === 'string' && version !== BUNDLE_VERSION) {
    return refused(
      refusal('bundle-version-unknown', `${file} is of the version ${version}; this reads ${BUNDLE_VERSION}.`),
    );
  }
  const read = bundleManifestSchema.safeParse(json);
  if (!read.success) return unreadable(file, 'it is not a bundle manifest');
  const { digest: stated, ...body } = read.data;
  if (digestJson(body) !== stated) return unreadable(file, 'it is not what was written');
  if (canonicalJson(completeness(body.parts)) !== canonicalJson(body.completeness)) {
    return unreadable(file, 'its verdict does not match its parts');
  }
  return ok(read.data);
}

const unreadable = (file: string, because: string): Outcome<never> =>
  refused(refusal('bundle-unreadable', `The manifest ${file} cannot be used: ${because}.`));
