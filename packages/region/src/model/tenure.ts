import type { RecordKey, RecordKind } from '@idunn/kernel';
import { z } from 'zod';
import { claimSchema } from './claim.ts';
import { nameSchema } from './field-schemas.ts';
import { OPERATIONS_KIND } from './operations.ts';
import { OWN_RUN_KIND } from './own-run.ts';
import { AGREED_KIND } from './restrictions.ts';

/**
 * This machine's own record of the last claim that it held for a service. Within one run, it lets a restarted daemon
 * continue without the bucket. The claim can only have left by a release, and `releasing` is durable before one is sent
 * (R1).
 */
export const tenureSchema = z.strictObject({
  schema: z.literal('idunn.tenure/v1'),
  run: nameSchema,
  /**
   * `arriving`: the data is in place. `leaving`: the program is stopping, and may still come back. `releasing`: it
   * never runs under this stamp again. `fenced`: the same, but without a release. `gone`: the data was moved out of the
   * service's location.
   */
  phase: z.enum(['arriving', 'serving', 'leaving', 'releasing', 'fenced', 'gone']),
  /** The claim when the phase began. From `releasing` on, the open claim that will replace it. */
  claim: claimSchema,
  /** The service was admitted here, so this machine's records say what the operator wants of it. */
  ran: z.boolean(),
  /**
   * What this machine's records said the operator wanted when the tenure began. That may be left over from an earlier
   * tenure, so only a later change shows a new request.
   */
  found: claimSchema.shape.wanted.exactOptional(),
  /** The service slept when it began to arrive or to leave. It means nothing in the phase `serving`. */
  asleep: z.literal(true).exactOptional(),
});
export type Tenure = z.infer<typeof tenureSchema>;

export const REGION_RECORD_KINDS: readonly RecordKind[] = [
  { space: 'journal', kind: 'tenure', versions: { 'idunn.tenure/v1': tenureSchema } },
  OWN_RUN_KIND,
  AGREED_KIND,
  OPERATIONS_KIND,
];

export const tenureKey = (service: string): RecordKey => ({ space: 'journal', kind: 'tenure', id: service });
