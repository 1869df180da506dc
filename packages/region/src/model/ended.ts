import { z } from 'zod';
import { nameSchema, wallSchema, writeShape } from './field-schemas.ts';

/** The question whether one boot has ended, and its answer. Only `ended` is a proof (R4). */
export const endedSchema = z.strictObject({
  schema: z.literal('idunn.ended/v1'),
  ...writeShape,
  member: nameSchema,
  run: nameSchema,
  asked: z.strictObject({ by: nameSchema, atMs: wallSchema }),
  ended: z
    .strictObject({ how: z.enum(['person', 'program', 'aws-ec2']), seenMs: wallSchema, by: nameSchema })
    .nullable(),
});
export type EndRecord = z.infer<typeof endedSchema>;
