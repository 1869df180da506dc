import { z } from 'zod';

export const databaseFingerprintSchema = z.object({
  digest: z.string(),
  /** By id: how far each sequence has counted in its own direction. */
  sequences: z.record(z.string(), z.string()),
});
export type DatabaseFingerprint = z.infer<typeof databaseFingerprintSchema>;

/**
 * Whether two fingerprints show the same data. A sequence may have advanced, because no rollback resets one, but it
 * must not have been set back.
 */
export const isSameDatabase = (before: DatabaseFingerprint, after: DatabaseFingerprint): boolean =>
  before.digest === after.digest &&
  Object.entries(before.sequences).every(([id, position]) => {
    const now = after.sequences[id];
    return now !== undefined && BigInt(now) >= BigInt(position);
  });
