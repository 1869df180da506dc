import type { SealedRelease } from '@idunn/config';
import { DIGEST_PATTERN, type Digest, digestJson } from '@idunn/kernel';
import { z } from 'zod';

const digest = z
  .string()
  .regex(DIGEST_PATTERN)
  .transform((text) => text as Digest);
const file = z.strictObject({
  path: z.string(),
  digest,
  bytes: z.int().min(0),
  executable: z.boolean(),
  link: z.string().exactOptional(),
});
/** An artifact with its files, as records carry it. */
export const sealedArtifactSchema = z.strictObject({
  id: z.string(),
  kind: z.enum(['file', 'directory']),
  digest,
  files: z.array(file),
});

export const sealedReleaseSchema = z.strictObject({
  schema: z.literal('idunn.sealed-release/v1'),
  target: z.string(),
  release: digest,
  build: digest,
  plan: digest,
  bindingDigest: digest,
  launchDigest: digest,
  revision: z.string(),
  executableDigest: digest,
  entry: z.strictObject({ artifact: z.string(), path: z.string(), digest }).nullable(),
  artifacts: z.array(sealedArtifactSchema),
  longLists: z
    .array(z.strictObject({ id: z.string(), files: z.int(), bytes: z.int(), named: z.array(file) }))
    .exactOptional(),
  provenance: digest,
  sealedBy: z.string(),
});

/** Parses a completion record. Returns `null` unless its shape is valid and it contains its own digest. */
export function readReleaseRecord(text: string): SealedRelease | null {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    return null;
  }
  const parsed = sealedReleaseSchema.safeParse(json);
  return parsed.success && digestJson({ ...parsed.data, release: undefined }) === parsed.data.release
    ? parsed.data
    : null;
}
