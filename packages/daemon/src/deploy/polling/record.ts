import type { RecordKey, RecordKind } from '@idunn/kernel';
import { z } from 'zod';

export const SEEN_LIMIT = 64;

export const pollSchema = z.strictObject({
  schema: z.literal('idunn.poll/v1'),
  target: z.string(),
  /**
   * The heads that were deployed, tried or found deployed, the newest first. None of them is tried again.
   * The retry after a mistaken rollback has an entry of its own.
   */
  seen: z.array(z.string()).max(SEEN_LIMIT).readonly(),
  /** An `up` that the engine may or may not have taken. A repeat under this id runs it once (I6, I12). */
  intent: z.strictObject({ commit: z.string(), operationId: z.string() }).nullable(),
});
export type PollRecord = z.infer<typeof pollSchema>;

export const POLL_KIND: RecordKind = { space: 'journal', kind: 'poll', versions: { 'idunn.poll/v1': pollSchema } };

export const keyOfPoll = (target: string): RecordKey => ({ space: POLL_KIND.space, kind: POLL_KIND.kind, id: target });
