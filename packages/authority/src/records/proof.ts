import { digestJson, envelopeSchema } from '@idunn/kernel';
import { z } from 'zod';
import { epochSchema, incarnationSchema, momentSchema, nameSchema } from './fields.ts';

/** A Ready receipt as the daemon received it, bound to one launch and epoch. */
export const heldReceiptSchema = z.strictObject({
  receipt: nameSchema,
  activation: nameSchema,
  epoch: epochSchema.nullable(),
  /** The sequence number of the presence that the receipt is based on. */
  sequence: z.int().nonnegative(),
  observedAtMs: z.number(),
  envelope: envelopeSchema.exactOptional(),
});

/**
 * The Ready receipt on which an activation was admitted, kept permanently. Its signature keeps it valid even after the
 * observer is gone (I4).
 */
export const readyProofSchema = z
  .strictObject({
    schema: z.literal('idunn.ready-proof/v1'),
    activation: nameSchema,
    target: nameSchema,
    incarnation: incarnationSchema,
    epoch: epochSchema.nullable(),
    /** The sequence number of the presence that the receipt is based on. */
    presenceSequence: z.int().nonnegative(),
    receipt: nameSchema,
    /**
     * The envelope as the observer signed it. `null` if only its digest was received, at bootstrap or from an
     * observer that did not resend it.
     */
    envelope: envelopeSchema.nullable(),
    transaction: nameSchema,
    at: momentSchema,
  })
  .refine(
    ({ receipt, envelope }) => envelope === null || digestJson(envelope) === receipt,
    'the envelope is not the one that the receipt names',
  );
export type ReadyProofRecord = z.infer<typeof readyProofSchema>;
