import { z } from 'zod';
import { instant, waitNote } from './common.ts';
import { expectedPause, switchAnswer, transactionResult } from './transaction.ts';

/** `replica` is set for a transaction of an additional replica. */
const where = { at: instant, target: z.string(), replica: z.exactOptional(z.int()), transaction: z.string() };

const outcome = { event: z.literal('outcome'), ...transactionResult.shape, switched: z.exactOptional(switchAnswer) };

/** A live event. `idunn up --json` prints one per line, with the outcome last. */
export const engineEvent = z.discriminatedUnion('event', [
  z.object({ ...where, event: z.literal('queued'), ahead: z.int() }),
  z.object({
    ...where,
    event: z.literal('phase'),
    phase: z.string(),
    tookMs: z.number().nullable(),
    note: z.string().nullable(),
    /** Sent once, before the old version is stopped. */
    pause: z.exactOptional(expectedPause),
  }),
  z.object({ ...where, event: z.literal('wait'), wait: waitNote.nullable() }),
  z.object({ ...where, event: z.literal('progress'), step: z.string(), text: z.string() }),
  z.object({ ...where, ...outcome }),
  /** An incident, which an operator should look at, has opened or has closed by itself. */
  z.object({
    ...where,
    transaction: z.null(),
    event: z.literal('incident'),
    state: z.enum(['opened', 'closed']),
    incident: z.string(),
    code: z.string(),
    detail: z.string(),
    remedy: z.string(),
  }),
]);

/**
 * The last line of `idunn up --json`: an outcome, or a note that the client stopped watching. A value that was not
 * measured is `null`, never zero: a refused command started nothing, and an unwatched one is still running. A refused
 * command that names a transaction has no target.
 */
export const outcomeLine = z.object({
  ...where,
  target: z.string().nullable(),
  transaction: z.string().nullable(),
  ...outcome,
  /** `skipped`: a target of a batch that got no command. */
  outcome: z.enum([...transactionResult.shape.outcome.options, 'skipped']),
  durationMs: z.number().nullable(),
  ownMs: z.number().nullable(),
  requests: transactionResult.shape.requests.nullable(),
  /** Set if the line comes from the batch and not from a transaction: `waiting` or `skipped`. */
  batch: z.exactOptional(z.string()),
});

export type OutcomeLine = z.infer<typeof outcomeLine>;
export type EventAnswer = z.infer<typeof engineEvent>;
export type OutcomeEvent = Extract<EventAnswer, { event: 'outcome' }>;
