import { z } from 'zod';
import { epochSchema, momentSchema, nameSchema } from './fields.ts';

/** The maximum number of commits in each list of a data version. */
export const COMMITS_LIMIT = 32;

/** Each commit in this record also has the mark of its images, if its plan has one: see `codeVersionOf`. */
const commits = z.array(nameSchema).max(COMMITS_LIMIT).readonly();

const versionShape = {
  /** The commit that belongs to the data: the last one that was deployed or rolled back to on it. `null` if unknown. */
  revision: nameSchema.nullable(),
  /** The commits whose migrations the data has had, newest first. Empty if unknown. */
  migratedBy: commits,
};

/** What a region passes on about the data of a service that moves. */
export const movedVersionSchema = z.strictObject({
  ...versionShape,
  lacks: commits.exactOptional(),
  breaks: nameSchema.exactOptional(),
});
export type MovedVersion = z.infer<typeof movedVersionSchema>;

const dataVersionSchema = z.strictObject({
  ...versionShape,
  /** The commits whose migrations a restore has taken away, or may have, newest first. */
  lacks: commits,
  /** The last commit that failed on a copy of this data after a later commit had migrated the data. */
  breaks: nameSchema.exactOptional(),
  /**
   * The last deployment that began to change the state. Until a build is admitted on the result, the data belongs to
   * this commit.
   */
  migration: z.strictObject({ transaction: nameSchema, revision: nameSchema }).exactOptional(),
  /** The last restore, with its backup's version. It is recorded with the restore's intent (I6). */
  restore: z
    .strictObject({
      transaction: nameSchema,
      ...versionShape,
      /** The images of a snapshot's backup, by process type. */
      images: z.record(z.string(), z.string()).exactOptional(),
      /** The transaction that deploys `revision` afterwards. */
      deployment: nameSchema.exactOptional(),
    })
    .exactOptional(),
});
export type DataVersion = z.infer<typeof dataVersionSchema>;

/** Which code a target's data belongs to. It changes in one commit with the target's record. */
export const dataVersionRecordSchema = z.strictObject({
  schema: z.literal('idunn.data-version/v1'),
  target: nameSchema,
  /**
   * Values from the target's record at the time of this write. An older Idunn or a region can change the data without
   * updating this record, so the version counts as unknown once the target's values differ.
   */
  asOf: z.strictObject({
    admission: nameSchema.nullable(),
    restoredAt: momentSchema.nullable(),
    stamp: epochSchema.nullable(),
  }),
  version: dataVersionSchema,
});
export type DataVersionRecord = z.infer<typeof dataVersionRecordSchema>;
