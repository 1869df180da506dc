import type { RecordKey, RecordKind } from '@idunn/kernel';
import { z } from 'zod';

/** A command whose start is in the history and whose end is not yet. */
export const openExecSchema = z.strictObject({
  schema: z.literal('idunn.open-exec/v1'),
  run: z.string(),
  /** Not named `target`, so that the command's exit is recorded even if the target is removed meanwhile. */
  subject: z.string(),
  activation: z.string(),
  actor: z.string(),
  tenant: z.string(),
});
export type OpenExec = z.infer<typeof openExecSchema>;

export const EXEC_KIND: RecordKind = {
  space: 'journal',
  kind: 'open-exec',
  versions: { 'idunn.open-exec/v1': openExecSchema },
};

export const EXEC_KINDS: readonly RecordKind[] = [EXEC_KIND];

export const keyOfExec = (run: string): RecordKey => ({ space: EXEC_KIND.space, kind: EXEC_KIND.kind, id: run });
