import type { RecordKey, RecordKind } from '@idunn/kernel';
import { z } from 'zod';

/** `image` is a binding's `source.image`, and `commit` has the digits of the digest that it stood for. */
const namedImage = z.strictObject({ image: z.string(), commit: z.string() });
export type NamedImage = z.infer<typeof namedImage>;

export const promotedImageSchema = z.strictObject({
  schema: z.literal('idunn.promoted-image/v1'),
  target: z.string(),
  /** What Idunn has written into the binding, or is about to write (I6). */
  named: namedImage,
  former: namedImage,
});

export const PROMOTED_IMAGE_KIND: RecordKind = {
  space: 'journal',
  kind: 'promoted-image',
  versions: { 'idunn.promoted-image/v1': promotedImageSchema },
};

export const keyOfPromotedImage = (target: string): RecordKey => ({
  space: PROMOTED_IMAGE_KIND.space,
  kind: PROMOTED_IMAGE_KIND.kind,
  id: target,
});
