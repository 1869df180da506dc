import { z } from 'zod';
import { digest } from './common.ts';

/** A build that was sealed in this fleet or imported from another. */
export const build = z.object({
  schema: z.literal('idunn.build-view/v1'),
  build: digest,
  /** The target that the build was sealed for, here or in the fleet that exported it. */
  target: z.string(),
  commit: z.string(),
});

/** A build that was exported for another fleet. */
export const exportedBuild = z.object({
  schema: z.literal('idunn.exported-build/v1'),
  build: digest,
  target: z.string(),
  commit: z.string(),
  /** A directory on this machine that contains only the export. */
  directory: z.string(),
});

export type BuildAnswer = z.infer<typeof build>;
export type ExportedBuild = z.infer<typeof exportedBuild>;

/** A prebuilt artifact that the daemon keeps for an `up` that names its digest. */
export const artifactUploaded = z.object({
  schema: z.literal('idunn.uploaded-artifact/v1'),
  target: z.string(),
  sha256: digest,
  bytes: z.int(),
});
export type ArtifactUploaded = z.infer<typeof artifactUploaded>;
