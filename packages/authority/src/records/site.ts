import { z } from 'zod';
import { digestSchema, momentSchema, nameSchema, refusalSchema } from './fields.ts';

/** A sealed release in a directory of its own, which is named after the transaction that made it. */
const siteSchema = z.strictObject({
  directory: nameSchema,
  plan: digestSchema,
  release: digestSchema,
  build: digestSchema,
  revision: nameSchema,
});
export type SiteDirectory = z.infer<typeof siteSchema>;

/** `previous`: the directory that the link named before. `carried`: the digest of the site file that was copied. */
const provenance = { previous: nameSchema.nullable(), carried: digestSchema.nullable() };

export const sealingSchema = z.strictObject({
  phase: z.literal('sealing'),
  plan: digestSchema,
  site: siteSchema.nullable(),
});

/** The three durable steps of a flip. Only the last one changes the target's record. */
export const flippingSchema = z.strictObject({
  phase: z.literal('flipping'),
  step: z.enum(['intended', 'renamed', 'observed']),
  site: siteSchema,
  ...provenance,
});

/**
 * The last flip to one directory. `unfinished`: why Idunn abandoned it. The link may or may not point to the directory
 * then.
 */
export const flipSchema = z.strictObject({
  ...siteSchema.shape,
  ...provenance,
  transaction: nameSchema,
  flippedAt: momentSchema,
  unfinished: z.exactOptional(refusalSchema),
});
export type SiteFlip = z.infer<typeof flipSchema>;

/** In a result: the target's newest flip when the transaction ended. */
export const flipResultSchema = z.strictObject({ directory: nameSchema, ...provenance });
