import { digestJson } from '@idunn/kernel';
import { z } from 'zod';
import { OUTCOMES } from '../model/phase.ts';
import { digestSchema, momentSchema, nameSchema, refusalSchema, requesterShape } from './fields.ts';
import { upRequestSchema } from './up.ts';

export const BATCH_TARGET_LIMIT = 1_000;
export const OPEN_BATCH_LIMIT = 64;
/** How many ended batches are kept. The oldest are deleted first. */
export const ENDED_BATCH_LIMIT = 128;

const names = z.array(nameSchema).max(BATCH_TARGET_LIMIT).readonly();

const endSchema = z.strictObject({
  outcome: z.enum([...OUTCOMES, 'skipped']),
  /** `null` if no command was accepted. */
  transaction: nameSchema.nullable(),
  refusal: refusalSchema.nullable(),
});

/** One target of a batch, and the ordinary command that it gets. */
const entrySchema = z.strictObject({
  target: nameSchema,
  request: z.discriminatedUnion('kind', [
    upRequestSchema,
    z.strictObject({ kind: z.enum(['restart', 'down']) }),
    z.strictObject({ kind: z.literal('remove'), deleteState: z.literal(false) }),
  ]),
  /** Earlier entries that must succeed first. */
  after: names,
  neededBy: names,
  /**
   * In a scheduled batch: the target's `servedCommits` at scheduling time. Once the entry ends, their value at that
   * time.
   */
  served: z.exactOptional(names),
  /** The intent to submit its command (I6). From now on it counts against `parallel`. */
  begun: z.exactOptional(z.literal(true)),
  end: z.exactOptional(endSchema),
  /** The entry was scheduled but not deployed, and no operator has acted on it yet. An incident is open. */
  missed: z.exactOptional(z.literal(true)),
});

/** One command over several targets: the request, its progress and its receipt (I12). */
export const batchSchema = z.strictObject({
  schema: z.literal('idunn.batch/v1'),
  id: nameSchema,
  operation: nameSchema,
  ...requesterShape,
  /** Digest of the request. A different request with the same operation id is a conflict. */
  asked: digestSchema,
  /** The command as it was typed, such as `up profile:shop`. */
  title: nameSchema,
  at: momentSchema,
  parallel: z.int().positive(),
  schedule: z.exactOptional(z.strictObject({ dueMs: z.number(), timeZone: nameSchema, latenessMs: z.number() })),
  entries: z.array(entrySchema).max(BATCH_TARGET_LIMIT).readonly(),
  /** Admitted providers that keep serving unchanged. */
  reused: z.array(z.strictObject({ target: nameSchema, neededBy: names })).readonly(),
  /** Once this is set, a wall clock jump cannot make the batch wait again. */
  begunAt: z.exactOptional(momentSchema),
  cancelled: z.exactOptional(z.strictObject({ ...requesterShape, at: momentSchema })),
  endedAt: z.exactOptional(momentSchema),
});
export type BatchRecord = z.infer<typeof batchSchema>;
export type BatchEntry = z.infer<typeof entrySchema>;
export type EntryEnd = z.infer<typeof endSchema>;

/** The batch's id is derived from the operation id, so a repeat finds the record. No target's name contains a colon. */
export const batchIdOf = (operation: string): string => `batch:${digestJson(operation).slice(7, 23)}`;

export const isBatchId = (word: string): boolean => /^batch:[0-9a-f]{16}$/.test(word);

export const operationOf = ({ operation }: Pick<BatchRecord, 'operation'>, target: string): string =>
  `${operation}:${target}`;

/** Nothing is left to decide or to report. */
export const isClosed = ({ endedAt, entries }: BatchRecord): boolean =>
  endedAt !== undefined && entries.every(({ missed }) => missed === undefined);
