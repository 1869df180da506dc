// What a rehearsal saw on the copy. It holds no credential, and each path in it is masked.
import { z } from 'zod';

/** Something that the new version does worse than the live one. */
export const rehearsalFinding = z.object({
  /** `errors`, `pages`, `assets`, `logged-in`, `data`, `processes` or `check`. Later versions may add rules. */
  rule: z.string(),
  severity: z.enum(['stop', 'warning']),
  text: z.string(),
  /** The output that belongs to the finding. */
  lastLines: z.exactOptional(z.array(z.string()).readonly()),
});

/** One replayed request. A status is `null` if no response came. */
export const rehearsedPage = z.object({
  path: z.string(),
  website: z.exactOptional(z.string()),
  isLoggedIn: z.boolean(),
  /** What a visitor got, or what the live version answered on its copy if it was asked. */
  before: z.int().nullable(),
  after: z.int().nullable(),
  /** The rule that has a finding about this page. */
  rule: z.exactOptional(z.string()),
});

/** The size of one table, collection or folder, before and after the new version started. */
export const rehearsedCount = z.object({
  /** The database or the volume. */
  place: z.string(),
  name: z.string(),
  unit: z.enum(['rows', 'files']),
  /** `null` if it did not exist then. */
  before: z.number().nullable(),
  after: z.number().nullable(),
  isEstimate: z.exactOptional(z.literal(true)),
  /** The rule that has a finding about this count. */
  rule: z.exactOptional(z.string()),
});

export const rehearsalReport = z.object({
  /** What was covered, in one line. */
  summary: z.string(),
  /** `overridden`: a finding would have stopped the deployment without `--deploy-anyway` or a consent. */
  verdict: z.enum(['passed', 'warned', 'stopped', 'overridden']),
  findings: z.array(rehearsalFinding).readonly(),
  pages: z.array(rehearsedPage).readonly(),
  counts: z.array(rehearsedCount).readonly(),
});

export type RehearsalFinding = z.infer<typeof rehearsalFinding>;
export type RehearsedPage = z.infer<typeof rehearsedPage>;
export type RehearsedCount = z.infer<typeof rehearsedCount>;
export type RehearsalReport = z.infer<typeof rehearsalReport>;
