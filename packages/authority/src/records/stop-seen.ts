import { z } from 'zod';
import { digestSchema, momentSchema, nameSchema } from './fields.ts';

/** A freeze or hold as it was last seen. Any later difference is recorded in the history as a change. */
export const stopSeenSchema = z.strictObject({
  schema: z.literal('idunn.stop-seen/v1'),
  kind: z.enum(['freeze', 'hold']),
  target: nameSchema,
  /** The steward's login as the binding names it. `null` for the operator's own freeze or hold. */
  steward: nameSchema.nullable(),
  state: z.enum(['engaged', 'clear', 'unreadable']),
  /** The digest of the record's exact bytes, and its sequence number. Both are `null` for an unreadable record. */
  record: digestSchema.nullable(),
  sequence: z.int().positive().nullable(),
  seenAt: momentSchema,
});
export type StopSeen = z.infer<typeof stopSeenSchema>;
