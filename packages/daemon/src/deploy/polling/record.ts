import type { RecordKey, RecordKind } from '@idunn/kernel';
import { z } from 'zod';

export const SEEN_LIMIT = 64;

export const pollSchema = z.strictObject({
  schema: z.literal('idunn.poll/v1'),
  target: z.string(),
  /**
   * The heads that were deployed, tried, skipped or found deployed, the newest first. None of them is tried again.
   * The retry after a mistaken rollback has an entry of its own, and so has the reason for the last skip.
   */
  seen: z.array(z.string()).max(SEEN_LIMIT).readonly(),
  /** An `up` that the engine may or may not have taken. A repeat under this id runs it once (I6, I12). */
  intent: z.strictObject({ commit: z.string(), operationId: z.string() }).nullable(),
});
export type PollRecord = z.infer<typeof pollSchema>;

export const POLL_KIND: RecordKind = { space: 'journal', kind: 'poll', versions: { 'idunn.poll/v1': pollSchema } };

export const keyOfPoll = (target: string): RecordKey => ({ space: POLL_KIND.space, kind: POLL_KIND.kind, id: target });

/** A head that differs from the live commit in no path of `source.watch_paths`. */
export interface SkippedPush {
  readonly live: string;
  readonly changedFiles: number;
}

/** Earlier versions refuse a record with a further field, so the reason is an entry of `seen`. */
const SKIP = /^skipped (\S+) (\S+) (\d+)$/;

export const withSkip = (seen: readonly string[], commit: string, { live, changedFiles }: SkippedPush): string[] =>
  [commit, `skipped ${commit} ${live} ${changedFiles}`, ...seen.filter((one) => !SKIP.test(one))].slice(0, SEEN_LIMIT);

/** Why a commit was skipped. The reason ends once another commit is live. */
export function skipIn(seen: readonly string[], commit: string, live: string): { readonly skipped?: SkippedPush } {
  const [, head, comparedWith, count] = SKIP.exec(seen.find((one) => SKIP.test(one)) ?? '') ?? [];
  return head === commit && comparedWith === live ? { skipped: { live, changedFiles: Number(count) } } : {};
}
