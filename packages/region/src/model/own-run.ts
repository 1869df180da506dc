import type { RecordKind } from '@idunn/kernel';
import { z } from 'zod';
import { nameSchema } from './field-schemas.ts';

/** The record of this boot, for a restarted daemon. Written once the boot has sent a beat or is displaced. */
export const ownRunSchema = z.strictObject({
  schema: z.literal('idunn.region-run/v1'),
  run: nameSchema,
  /** Why this boot no longer takes any service. */
  displaced: z.string().max(4_096).nullable(),
});

export const OWN_RUN_KIND: RecordKind = {
  space: 'journal',
  kind: 'region-run',
  versions: { 'idunn.region-run/v1': ownRunSchema },
};
