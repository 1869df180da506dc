import { z } from 'zod';
import { nameSchema } from './words.ts';

export const upRequestSchema = z.strictObject({
  kind: z.literal('up'),
  ref: nameSchema.nullable(),
  /** Cached steps run again. */
  noCache: z.exactOptional(z.literal(true)),
});
export type UpRequest = z.infer<typeof upRequestSchema>;
