// The stored record of a project that follows its image tags: the last check and the last update.

import type { RecordKey, RecordKind } from '@idunn/kernel';
import { z } from 'zod';

export const tagsSchema = z.strictObject({
  schema: z.literal('idunn.followed-tags/v1'),
  target: z.string(),
  /** The last check that has ended. `dueMs` is the time for which it was scheduled. */
  check: z.strictObject({ dueMs: z.number(), atMs: z.number(), failure: z.string().nullable() }).nullable(),
  /** The last update. Its operation id is recorded first, so that a repeat runs it once (I6, I12). */
  update: z
    .strictObject({
      /** The incarnation that was live before. */
      incarnation: z.string(),
      images: z.record(z.string(), z.string()),
      operationId: z.string(),
      transaction: z.string().nullable(),
    })
    .nullable(),
  /**
   * For each tag, the last image that is known to have been live. If an operator has moved away from that image, no
   * update brings it back.
   */
  served: z.record(z.string(), z.string()).exactOptional(),
  /**
   * The tags that the last check held back because an operator had left their image, and the incarnation that was live
   * then.
   */
  left: z.strictObject({ incarnation: z.string(), tags: z.array(z.string()) }).exactOptional(),
});
export type TagsRecord = z.infer<typeof tagsSchema>;

export const TAGS_KIND: RecordKind = {
  space: 'journal',
  kind: 'followed-tags',
  versions: { 'idunn.followed-tags/v1': tagsSchema },
};

export const keyOfTags = (target: string): RecordKey => ({ space: TAGS_KIND.space, kind: TAGS_KIND.kind, id: target });
