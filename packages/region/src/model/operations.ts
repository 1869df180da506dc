import type { RecordKind } from '@idunn/kernel';
import { z } from 'zod';
import { nameSchema, writeShape } from './field-schemas.ts';

export const OPERATIONS_KEPT = 256;

const operationSchema = z.strictObject({ id: nameSchema, member: nameSchema });
export type GivenOperation = z.infer<typeof operationSchema>;
const listSchema = z.array(operationSchema).max(OPERATIONS_KEPT).readonly();

/** The member that was given each of a service's last commands, oldest first. The receipt stays on that member. */
export const operationsSchema = z.strictObject({
  schema: z.literal('idunn.operations/v1'),
  ...writeShape,
  given: listSchema,
});

/** This machine's copy of the bucket's operations, and the commands that it took while the bucket was unreachable. */
const knownSchema = z.strictObject({
  schema: z.literal('idunn.known-operations/v1'),
  given: listSchema,
  unsent: listSchema,
});
export type KnownOperations = z.infer<typeof knownSchema>;

export const OPERATIONS_KIND: RecordKind = {
  space: 'journal',
  kind: 'known-operations',
  versions: { 'idunn.known-operations/v1': knownSchema },
};
