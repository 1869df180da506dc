import type { RecordKey, RecordKind } from '@idunn/kernel';
import { z } from 'zod';

/** The last rollback whose variables were saved. Any later value in the binding is the operator's. */
export const savedRollbackSchema = z.strictObject({
  schema: z.literal('idunn.saved-rollback/v1'),
  target: z.string(),
  transaction: z.string(),
  /** The variables that rollbacks have taken out of the binding. The operator has not withdrawn them. */
  removed: z.array(z.string()),
});

export const SAVED_ROLLBACK_KIND: RecordKind = {
  space: 'journal',
  kind: 'saved-rollback',
  versions: { 'idunn.saved-rollback/v1': savedRollbackSchema },
};

export const keyOfSavedRollback = (target: string): RecordKey => ({
  space: SAVED_ROLLBACK_KIND.space,
  kind: SAVED_ROLLBACK_KIND.kind,
  id: target,
});
