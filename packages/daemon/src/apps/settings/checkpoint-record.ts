import type { RecordKind } from '@idunn/kernel';
import { z } from 'zod';

/** A change of settings whose deployment has not ended, or that is still to be undone. */
export const changeSchema = z.strictObject({
  schema: z.literal('idunn.settings-checkpoint/v1'),
  target: z.string(),
  checkpoint: z.string(),
  by: z.strictObject({ actor: z.string(), tenant: z.string(), reason: z.string().exactOptional() }),
  /** The release that served last. With any other, the earlier settings may no longer fit. */
  live: z.string(),
  /** The binding's text without the command's edits, and with them. */
  before: z.string(),
  after: z.string(),
  /** The changed secrets, with their new versions. */
  secrets: z.array(z.strictObject({ name: z.string(), version: z.int(), isNew: z.boolean() })),
  /** The operation that deploys the change. `null` once the command has failed. */
  operation: z.string().nullable(),
  /** Nobody follows that deployment, so nobody will answer its questions. */
  isLeft: z.boolean(),
});
export type PendingChange = z.infer<typeof changeSchema>;

export const CHECKPOINT_KIND: RecordKind = {
  space: 'journal',
  kind: 'settings-checkpoint',
  versions: { 'idunn.settings-checkpoint/v1': changeSchema },
};
