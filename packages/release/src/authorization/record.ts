import { envelopeSchema, type RecordKey, type RecordKind } from '@idunn/kernel';
import { z } from 'zod';

const KIND = 'release-authorization';

/**
 * The newest authorization from one authorizer for one target. Superseded ones remain in the plans that used them and
 * in the history.
 */
export const acceptedSchema = z.strictObject({
  schema: z.literal('idunn.accepted-authorization/v1'),
  target: z.string(),
  keyId: z.string(),
  sequence: z.int().nonnegative(),
  digest: z.string(),
  envelope: envelopeSchema,
  /** Wall-clock time, for display only. */
  acceptedAtMs: z.number(),
  actor: z.string(),
  tenant: z.string(),
});
export type AcceptedRecord = z.infer<typeof acceptedSchema>;

/** The record kind that a store for authorizations is opened with. */
export const AUTHORIZATION_KIND: RecordKind = {
  space: 'catalogue',
  kind: KIND,
  versions: { 'idunn.accepted-authorization/v1': acceptedSchema },
};

export const keyOfAuthorization = (target: string, keyId: string): RecordKey => ({
  space: 'catalogue',
  kind: KIND,
  id: `${prefixOf(target)}${keyId}`,
});

export const prefixOf = (target: string): string => `${target}/`;
