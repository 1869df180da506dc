import { z } from 'zod';
import { incarnationKey, instant, outcomeName, refusal, waitNote } from './common.ts';
import { flip } from './site.ts';

/** What a deployment does to the state. `step` is the last one that was completed. */
export const migrationAnswer = z.object({
  kind: z.enum(['migrate', 'fresh-root']),
  from: z.string(),
  to: z.string(),
  reversible: z.boolean(),
  /** Only the recipe's release command runs. */
  releaseCommand: z.exactOptional(z.literal(true)),
  step: z.string(),
  expectedGapMs: z.number().nullable(),
  tookMs: z.number().nullable(),
  backup: z.string().nullable(),
});

/** The old version stops before the new one starts, and requests wait meanwhile. */
export const expectedPause = z.object({
  /** From the rehearsal; `null` where none ran. */
  expectedMs: z.number().nullable(),
  /** How long a request may wait. */
  holdMs: z.number(),
});

/** How a transaction ended. Durations in milliseconds. */
export const transactionResult = z.object({
  outcome: outcomeName,
  incarnation: incarnationKey.nullable(),
  revision: z.string().nullable(),
  /** From intake to outcome. */
  durationMs: z.number(),
  /** `durationMs` less the recipe's steps, fetches and the program's own start. */
  ownMs: z.number(),
  /** `null` when there was none of either before the admission. */
  writeGapMs: z.number().nullable(),
  /** `measured: false`: nobody counted, and the numbers say nothing. */
  requests: z.object({
    held: z.int(),
    failed: z.int(),
    longestHoldMs: z.number(),
    measured: z.exactOptional(z.literal(false)),
    /** Of the failed, those that a process had begun and did not finish. */
    cut: z.exactOptional(z.int()),
    /** Of the failed, those that found the hold full. */
    full: z.exactOptional(z.int()),
    /** Of the failed, those whose client left while they were held. */
    abandoned: z.exactOptional(z.int()),
  }),
  /** Of a static release: the target's newest flip when the transaction ended. */
  static: z.exactOptional(flip),
  refusal: refusal.nullable(),
  migration: z.exactOptional(migrationAnswer),
  pause: z.exactOptional(expectedPause),
  /** What the operator should know, such as a database outside the stores. Each may have several lines. */
  warnings: z.exactOptional(z.array(z.string())),
});

export const transactionAnswer = z.object({
  schema: z.literal('idunn.transaction-view/v1'),
  id: z.string(),
  kind: z.string(),
  target: z.string(),
  /** Of a transaction of a further replica. */
  replica: z.exactOptional(z.int()),
  actor: z.string(),
  tenant: z.string(),
  /** Why it was asked for, where the requester said so. */
  reason: z.exactOptional(z.string()),
  phase: z.string(),
  since: instant,
  phases: z.array(
    z.object({ phase: z.string(), at: instant, tookMs: z.number().nullable(), note: z.string().nullable() }),
  ),
  waitingOn: waitNote.nullable(),
  migration: z.exactOptional(migrationAnswer),
  pause: z.exactOptional(expectedPause),
  incarnation: incarnationKey.nullable(),
  revision: z.string().nullable(),
  /**
   * What was read before each irreversible step (I8): the digest of the freeze record, `null` when there was none, and
   * when it admitted, `null` when it held. Both are `null` for one that could not be read.
   */
  freezes: z.array(z.object({ phase: z.string(), record: z.string().nullable(), admittedAt: instant.nullable() })),
  result: transactionResult.nullable(),
});

/** The durable answer to a command (I12). */
export const operationReceipt = z.object({
  schema: z.literal('idunn.operation-receipt/v1'),
  operationId: z.string(),
  target: z.string(),
  kind: z.enum(['up', 'rollback', 'takeover', 'restart', 'restore', 'down', 'remove', 'cancel', 'expire', 'scale']),
  transaction: z.string(),
  ahead: z.array(z.object({ transaction: z.string(), actor: z.string(), phase: z.string() })),
  repeated: z.boolean(),
  stateVersion: z.int(),
  /** Of a command with preconditions: the target's generation once it was accepted. */
  generation: z.exactOptional(z.int()),
  /** Of a restart under the settings that were sealed, though the binding has changed: why, and what to do. */
  asSealed: z.exactOptional(z.string()),
});

export type TransactionResultAnswer = z.infer<typeof transactionResult>;
export type TransactionAnswer = z.infer<typeof transactionAnswer>;
export type OperationReceiptAnswer = z.infer<typeof operationReceipt>;
