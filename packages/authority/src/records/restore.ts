import { z } from 'zod';
import { acceptShape, epochSchema, nameSchema } from './fields.ts';

export const restoreRequestSchema = z.strictObject({
  kind: z.literal('restore'),
  file: z.string().min(1).max(4_096),
  keepsDatabase: z.literal(true).exactOptional(),
  fromService: nameSchema.exactOptional(),
  ...acceptShape,
});

/** The intent of a restore, durable before any process stops (I6). */
export const restoreIntentSchema = z.strictObject({
  /** The digest of the verified content. */
  digest: nameSchema,
  stateSchema: z.string(),
  /** The epoch of the new lease rows. */
  epoch: epochSchema,
  /** The claim of another owner that the operator has taken over. */
  over: z
    .strictObject({
      schema: z.literal('idunn.owner-claim/v1'),
      fleet: nameSchema,
      target: nameSchema,
      stateId: nameSchema,
      highestEpoch: epochSchema,
    })
    .nullable(),
});
export type RestoreIntent = z.infer<typeof restoreIntentSchema>;

/** Says that a restore also deploys its backup's commit. Older versions would refuse such a field in the request. */
export const restoreCodeSchema = z.strictObject({
  schema: z.literal('idunn.restore-code/v1'),
  target: nameSchema,
  transaction: nameSchema,
  /** The id that the deployment gets, if one is needed. */
  deployment: nameSchema,
});
export type RestoreCode = z.infer<typeof restoreCodeSchema>;

/** Ties the restores of an app and of its parts together. Each has such a record, and writes only its own. */
export const restoreGroupSchema = z.strictObject({
  schema: z.literal('idunn.restore-group/v1'),
  target: nameSchema,
  transaction: nameSchema,
  role: z.enum(['app', 'part']),
  /** An app's record lists the restores of its parts. A part's record lists the restore of its app. */
  peers: z.array(z.strictObject({ target: nameSchema, transaction: nameSchema })).readonly(),
  /** A part is ready once its backup has passed every check, and an app once its data is replaced. */
  isReady: z.boolean(),
});
export type RestoreGroup = z.infer<typeof restoreGroupSchema>;
