import { digestJson } from '@idunn/kernel';
import { z } from 'zod';
import { OUTCOMES } from '../model/phase.ts';
import { upRequestSchema } from './up.ts';
import { digestSchema, momentSchema, nameSchema, refusalSchema, requesterShape } from './words.ts';

export const BATCH_TARGET_LIMIT = 1_000;
export const OPEN_BATCH_LIMIT = 64;
/** Batches that are kept after their end; the oldest go first. */
export const ENDED_BATCH_LIMIT = 128;

const names = z.array(nameSchema).max(BATCH_TARGET_LIMIT).readonly();

const endSchema = z.strictObject({
  outcome: z.enum([...OUTCOMES, 'skipped']),
  /** `null`: no command was taken. */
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
  /** Earlier entries that must end well first. */
  after: names,
  neededBy: names,
  /** In a scheduled batch: the target's `servedCommits` when it was scheduled, and from the entry's end on, then. */
  served: z.exactOptional(names),
  /** The intent to submit its command (I6). From now on it counts against `parallel`. */
  begun: z.exactOptional(z.literal(true)),
  end: z.exactOptional(endSchema),
  /** It was scheduled and not deployed, and nobody has acted on that yet: an incident is open. */
  missed: z.exactOptional(z.literal(true)),
});

/** One command over several targets: what is desired, how far it is, and its own receipt (I12). */
export const batchSchema = z.strictObject({
  schema: z.literal('idunn.batch/v1'),
  id: nameSchema,
  operation: nameSchema,
  ...requesterShape,
  /** Of the request; another one under the same operation id is a conflict. */
  asked: digestSchema,
  /** As it was typed: `up profile:shop`. */
  title: nameSchema,
  at: momentSchema,
  parallel: z.int().positive(),
  schedule: z.exactOptional(z.strictObject({ dueMs: z.number(), timeZone: nameSchema, latenessMs: z.number() })),
  entries: z.array(entrySchema).max(BATCH_TARGET_LIMIT).readonly(),
  /** Admitted providers that serve as they are. */
  reused: z.array(z.strictObject({ target: nameSchema, neededBy: names })).readonly(),
  /** Once it is set, no step of the wall clock makes the batch wait again. */
  begunAt: z.exactOptional(momentSchema),
  cancelled: z.exactOptional(z.strictObject({ ...requesterShape, at: momentSchema })),
  endedAt: z.exactOptional(momentSchema),
});
export type BatchRecord = z.infer<typeof batchSchema>;
export type BatchEntry = z.infer<typeof entrySchema>;
export type EntryEnd = z.infer<typeof endSchema>;

/** The operation id gives the batch's id, so a repeat finds the record. No target's name has a colon. */
export const batchIdOf = (operation: string): string => `batch:${digestJson(operation).slice(7, 23)}`;

export const isBatchId = (word: string): boolean => /^batch:[0-9a-f]{16}$/.test(word);

export const operationOf = ({ operation }: Pick<BatchRecord, 'operation'>, target: string): string =>
  `${operation}:${target}`;

/** Nothing is left to decide or to report. */
export const isClosed = ({ endedAt, entries }: BatchRecord): boolean =>
  endedAt !== undefined && entries.every(({ missed }) => missed === undefined);
