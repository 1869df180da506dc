import { z } from 'zod';
import { digest, incarnationKey, instant, outcomeName, refusal, waitNote } from './common.ts';
import { rehearsalReport } from './rehearsal.ts';
import { flip } from './site.ts';

/** What a deployment does to the state. `step` is the last one that was completed. */
export const migrationAnswer = z.object({
  kind: z.enum(['migrate', 'fresh-root']),
  from: z.string(),
  to: z.string(),
  reversible: z.boolean(),
  /** Only the recipe's release command runs. */
  releaseCommand: z.exactOptional(z.literal(true)),
  /** The release command changed nothing in the rehearsal, so it did not run on the live data. */
  commandSkipped: z.exactOptional(z.literal(true)),
  step: z.string(),
  expectedGapMs: z.number().nullable(),
  tookMs: z.number().nullable(),
  backup: z.string().nullable(),
  /** What the rehearsal found on a copy of a PostgreSQL database. */
  database: z.exactOptional(
    z.object({
      /** The size of the tables that were copied with their rows, and the time for dump and load. */
      copiedBytes: z.number(),
      copyMs: z.number(),
      /** The tables that were copied without their rows. */
      leftOut: z.array(z.string()),
      /** The time of the migration programs on the copy. */
      migrationMs: z.number(),
      /** False only if the deployment is known to change nothing, so that it needs no backup. */
      changesState: z.boolean(),
      /** Each change of the schema, such as `adds shop_order.coupon`. */
      changes: z.array(z.string()),
      /** Why the old build would fail after these changes. Empty if no cause was found. */
      breaksOld: z.array(z.string()),
      /** The changes since this build was first deployed that would make it fail, as in a rollback. */
      breaksNew: z.array(z.string()),
      /** Why two builds cannot share the files this time, although the binding allows it. */
      unshared: z.exactOptional(z.string()),
      untried: z.exactOptional(z.string()),
      /** Set only for a Compose project. `leftOut` then names containers, and `changes` lists what was written. */
      containers: z.exactOptional(
        z.object({
          /** The services whose containers the deployment replaces or adds. */
          replaced: z.array(z.string()),
          /** The changed containers that the rehearsal left out. */
          missed: z.exactOptional(z.array(z.string())),
          /** What the rehearsal could not show. */
          notes: z.array(z.string()),
          /** The old version still worked on the copy after the new version had run on it. */
          hasOldSurvived: z.boolean(),
          /** The existing Compose project, run without Idunn, that this deployment takes over. */
          movesFrom: z.exactOptional(z.string()),
          /** The PostgreSQL servers that the deployment dumps and loads, with their major versions. */
          upgrades: z.exactOptional(z.array(z.object({ service: z.string(), from: z.number(), to: z.number() }))),
        }),
      ),
    }),
  ),
  /** The old build serves during the migration and the new build's start. */
  overlap: z.exactOptional(z.literal(true)),
});

/** The old version stops before the new one starts, and requests wait meanwhile. */
export const expectedPause = z.object({
  /** The expected length of the pause, from the rehearsal. `null` if no rehearsal ran. */
  expectedMs: z.number().nullable(),
  /** How long a request may wait. */
  holdMs: z.number(),
});

/** A transaction's result. Durations are in milliseconds. */
export const transactionResult = z.object({
  outcome: outcomeName,
  incarnation: incarnationKey.nullable(),
  revision: z.string().nullable(),
  /** The time from the command's acceptance to its outcome. */
  durationMs: z.number(),
  /** `durationMs` minus the recipe's steps, fetches and the program's own startup. */
  ownMs: z.number(),
  /**
   * Time from the incumbent's last accepted write to the candidate's first. `null` if either did not write before the
   * admission.
   */
  writeGapMs: z.number().nullable(),
  /** `measured: false` means that the requests were not counted, and the numbers are meaningless. */
  requests: z.object({
    held: z.int(),
    failed: z.int(),
    longestHoldMs: z.number(),
    measured: z.exactOptional(z.literal(false)),
    /** Failed requests that a process had begun and did not finish. */
    cut: z.exactOptional(z.int()),
    /** Failed requests that arrived when the hold was full. */
    full: z.exactOptional(z.int()),
    /** Failed requests whose client disconnected while they were held. */
    abandoned: z.exactOptional(z.int()),
  }),
  /** For a static release: the newest switch of its symbolic link when the transaction ended. */
  static: z.exactOptional(flip),
  refusal: refusal.nullable(),
  migration: z.exactOptional(migrationAnswer),
  pause: z.exactOptional(expectedPause),
  /** What the operator should know, such as a database outside the stores. Each may have several lines. */
  warnings: z.exactOptional(z.array(z.string())),
});

/** What a command has made live. */
export const switchAnswer = z.object({
  /** `null`, like `revision`, if the command took the service down. */
  release: digest.nullable(),
  revision: z.string().nullable(),
  /** The generation of the route in which the release first served. `null` without a route, and for a static site. */
  routeGeneration: z.int().nullable(),
  /** The state version after the switch. */
  stateVersion: z.int(),
});

export const transactionAnswer = z.object({
  schema: z.literal('idunn.transaction-view/v1'),
  id: z.string(),
  kind: z.string(),
  target: z.string(),
  /** Set if the transaction belongs to a replica other than the first. */
  replica: z.exactOptional(z.int()),
  actor: z.string(),
  tenant: z.string(),
  /** The requester's reason, if one was given. */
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
   * The freeze check before each irreversible step (I8). `record` is the digest of the freeze record, or `null` if
   * there was none. `admittedAt` is when the check let the step proceed, or `null` if it blocked the step. Both are
   * `null` if the record could not be read.
   */
  freezes: z.array(z.object({ phase: z.string(), record: z.string().nullable(), admittedAt: instant.nullable() })),
  result: transactionResult.nullable(),
  switched: z.exactOptional(switchAnswer),
  /** What the rehearsal saw. Only the answer about one transaction has it, for as long as its output is kept. */
  report: z.exactOptional(rehearsalReport),
  /** For a restore with its code, once the data is in place: the transaction that deploys that code. */
  followedBy: z.exactOptional(z.string()),
  /** For a restore of an app with its parts: the restore of each part. */
  parts: z.exactOptional(z.array(z.object({ target: z.string(), transaction: z.string() }))),
});

/** The durable response to a command (I12). */
export const operationReceipt = z.object({
  schema: z.literal('idunn.operation-receipt/v1'),
  operationId: z.string(),
  target: z.string(),
  kind: z.enum(['up', 'rollback', 'takeover', 'restart', 'restore', 'down', 'remove', 'cancel', 'expire', 'scale']),
  transaction: z.string(),
  ahead: z.array(z.object({ transaction: z.string(), actor: z.string(), phase: z.string() })),
  /** True if a command with this operation id was received before. */
  repeated: z.boolean(),
  stateVersion: z.int(),
  /** For a command with preconditions: the target's generation after the command was accepted. */
  generation: z.exactOptional(z.int()),
  /** What the command has made live. Only the receipt of a repeated command has it, after the switch. */
  switched: z.exactOptional(switchAnswer),
  /** Set if a restart uses the sealed settings although the binding has changed. Says why, and what to do. */
  asSealed: z.exactOptional(z.string()),
});

export type TransactionResultAnswer = z.infer<typeof transactionResult>;
export type TransactionAnswer = z.infer<typeof transactionAnswer>;
export type OperationReceiptAnswer = z.infer<typeof operationReceipt>;
