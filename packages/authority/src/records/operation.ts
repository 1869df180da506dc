import { z } from 'zod';
import { acceptShape, digestSchema, epochSchema, momentSchema, nameSchema, requesterShape } from './fields.ts';
import { preconditionsSchema } from './preconditions.ts';
import { restoreRequestSchema } from './restore.ts';
import { steerRequestSchema } from './rollout.ts';
import { scaleRequestSchema } from './scale.ts';
import { rollbackRequestSchema, upRequestSchema } from './up.ts';

/** The durable receipt of one command (I12). Its generation is the state version at which it was accepted. */
export const operationSchema = z.strictObject({
  schema: z.literal('idunn.operation/v1'),
  operation: nameSchema,
  target: nameSchema,
  ...requesterShape,
  /** The normalized request. A different request with the same id is a conflict. */
  request: z.discriminatedUnion('kind', [
    upRequestSchema,
    z.strictObject({ kind: z.literal('takeover'), confirm: nameSchema }),
    rollbackRequestSchema,
    z.strictObject({ kind: z.literal('restart') }),
    restoreRequestSchema,
    scaleRequestSchema,
    steerRequestSchema,
    z.strictObject({ kind: z.literal('down') }),
    z.strictObject({
      kind: z.literal('remove'),
      deleteState: z.boolean(),
      keepSecrets: z.exactOptional(z.literal(true)),
      ...acceptShape,
    }),
    z.strictObject({ kind: z.enum(['cancel', 'expire']), transaction: nameSchema }),
  ]),
  expect: z.exactOptional(preconditionsSchema),
  /** Set with `expect`: the generation after the commit that accepted the command. */
  result: z.exactOptional(z.strictObject({ generation: z.int().nonnegative() })),
  transaction: nameSchema,
  ahead: z
    .array(z.strictObject({ transaction: nameSchema, actor: nameSchema, phase: nameSchema }))
    .max(64)
    .readonly(),
  at: momentSchema,
});
export type OperationRecord = z.infer<typeof operationSchema>;

/** The operator's typed consent to take over another fleet's state. The handover intent that uses it deletes it. */
export const takeoverSchema = z.strictObject({
  schema: z.literal('idunn.takeover/v1'),
  target: nameSchema,
  ...requesterShape,
  /** The foreign claim as it was read. A different claim needs a new consent. */
  claim: z.strictObject({ fleet: nameSchema, target: nameSchema, stateId: nameSchema, highestEpoch: epochSchema }),
  transaction: nameSchema,
  at: momentSchema,
});
export type TakeoverRecord = z.infer<typeof takeoverSchema>;

/**
 * An unrecorded activation that blocked a target, which an operator's takeover stopped and confirmed gone. It then
 * counts as one of Idunn's own launches, and needs the same proof that none of its processes runs (I1).
 */
export const setAsideSchema = z.strictObject({
  schema: z.literal('idunn.set-aside/v1'),
  activation: nameSchema,
  target: nameSchema,
  ...requesterShape,
  /** The epoch under which the lease row named it. `null` if it ran without the lease. */
  epoch: epochSchema.nullable(),
  transaction: nameSchema,
  at: momentSchema,
});

/** One launch that this authority issued. A lease holder without such a record is unknown to Idunn. */
export const activationSchema = z.strictObject({
  schema: z.literal('idunn.issued-activation/v1'),
  activation: nameSchema,
  target: nameSchema,
  incarnation: nameSchema,
  release: digestSchema,
  transaction: nameSchema,
  at: momentSchema,
});
export type ActivationRecord = z.infer<typeof activationSchema>;
