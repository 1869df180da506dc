import { MARKS } from '@idunn/kernel/messages';
import { z } from 'zod';
import { OUTCOMES } from '../model/phase.ts';
import {
  acceptShape,
  digestSchema,
  incarnationSchema,
  momentSchema,
  nameSchema,
  refusalSchema,
  requesterShape,
} from './fields.ts';
import { handoverSchema } from './handover.ts';
import { migrationSchema, migrationViewSchema } from './migration.ts';
import { arriveRequestSchema, leaveRequestSchema } from './move.ts';
import { deployableSchema, launchSchema, replicaSchema } from './replica.ts';
import { restoreIntentSchema, restoreRequestSchema } from './restore.ts';
import { heldOutcomeSchema, replicateRequestSchema, scaleRequestSchema } from './scale.ts';
import { flippingSchema, flipResultSchema, sealingSchema } from './site.ts';
import { rollbackRequestSchema, upRequestSchema } from './up.ts';

const phase = <P extends string>(name: P) => ({ phase: z.literal(name) });
const candidate = { subject: deployableSchema, launch: launchSchema };

/**
 * No record is written between these phases. The recorded phase is the intent's, and the lease row shows the progress.
 */
export const HANDOVER_PHASES = [
  'incumbent-fenced',
  'write-lease-granted',
  'ready-observed',
  'route-published',
  'route-observed',
] as const;

/** What clients experienced during a switch. `measured: false`: nothing was counted, so the numbers are meaningless. */
const requestsSchema = z.strictObject({
  held: z.int().nonnegative(),
  failed: z.int().nonnegative(),
  longestHoldMs: z.number().nonnegative(),
  measured: z.exactOptional(z.literal(false)),
  cut: z.exactOptional(z.int().nonnegative()),
  full: z.exactOptional(z.int().nonnegative()),
  abandoned: z.exactOptional(z.int().nonnegative()),
});

/** The expected time without service (`null` if not measured), and how long a request may wait. */
const pauseSchema = z.strictObject({ expectedMs: z.number().nullable(), holdMs: z.number() });
export type ExpectedPause = z.infer<typeof pauseSchema>;

/** A deployment. Each state carries exactly what is known in it. */
export const deployStateSchema = z.discriminatedUnion('phase', [
  z.strictObject({ ...phase('queued') }),
  /** `plan` is set once a restore has chosen the plan whose state it replaces. */
  z.strictObject({ ...phase('planned'), plan: digestSchema.exactOptional() }),
  z.strictObject({ ...phase('materialized'), plan: digestSchema }),
  z.strictObject({ ...phase('sealed'), plan: digestSchema, subject: deployableSchema.nullable() }),
  z.strictObject({ ...phase('expected-published'), subject: deployableSchema }),
  z.strictObject({ ...phase('activation-issued'), ...candidate }),
  z.strictObject({ ...phase('candidate-started'), ...candidate }),
  z.strictObject({ ...phase('activation-observed'), ...candidate }),
  z.strictObject({ ...phase('warming'), ...candidate }),
  z.strictObject({
    phase: z.enum(HANDOVER_PHASES),
    passage: handoverSchema,
    /** Set once the deadline has passed and a rollback is forbidden. Relaunching continues. */
    stuck: refusalSchema.nullable(),
  }),
  /**
   * The candidate is admitted, and the displaced replicas stop one by one. `fence-cleared` is the commit that entered
   * this state.
   */
  z.strictObject({
    ...phase('draining'),
    admitted: replicaSchema,
    leaving: z.array(replicaSchema).max(8).readonly(),
    /** The first replica's outcome, held back until the other replicas have been updated. */
    outcome: heldOutcomeSchema.exactOptional(),
  }),
  /** The further replicas follow the first. `all`: each gets a new process, regardless of what it runs. */
  z.strictObject({ ...phase('scaling'), plan: digestSchema, outcome: heldOutcomeSchema, all: z.boolean() }),
  z.strictObject({ ...phase('complete') }),
  sealingSchema,
  flippingSchema,
  /**
   * The target is locked, and all of its processes are being stopped. `plan`: the plan of the last release that served,
   * if any.
   */
  z.strictObject({
    ...phase('stopping'),
    plan: digestSchema.exactOptional(),
    gone: z.boolean(),
    /** In a move to another machine: nothing can write any more, although the program may still be exiting. */
    fenced: z.literal(true).exactOptional(),
    restore: restoreIntentSchema.exactOptional(),
  }),
  /** The target is down, and Idunn is deleting what it keeps of it. `cleared`: only its records are left. */
  z.strictObject({ ...phase('removing'), cleared: z.boolean() }),
  z.strictObject({
    ...phase('aborting'),
    outcome: z.enum(['aborted', 'cancelled', 'expired']),
    why: refusalSchema,
    subject: deployableSchema.nullable(),
    launch: launchSchema.nullable(),
    /** The candidate's processes are confirmed gone. Only records and files are left. */
    gone: z.boolean(),
    /** A handover that began and never committed. Idunn tells the incumbent to resume. */
    withdraw: z.strictObject({ activation: nameSchema.nullable(), requestId: nameSchema }).nullable(),
    /** The plan of a static release whose directory may exist. */
    site: digestSchema.exactOptional(),
  }),
  z.strictObject({
    ...phase('returning'),
    why: refusalSchema,
    candidate: z.strictObject({ ...candidate, spent: z.array(nameSchema).max(64).readonly() }),
    /** `null` if there is no incumbent to return to. The row then ends up with no holder. */
    passage: handoverSchema.nullable(),
    /** The lease and the route are back; only the candidate is left to stop. */
    settled: z.boolean(),
    /** The candidate's processes were seen gone. */
    gone: z.boolean(),
    stuck: refusalSchema.nullable(),
    /** What clients experienced until the lease and the route were back. Absent if nothing was counted. */
    requests: z.exactOptional(requestsSchema),
  }),
]);
export type DeployState = z.infer<typeof deployStateSchema>;
export type StateOf<P extends DeployState['phase']> = Extract<DeployState, { phase: P }>;

export const WARNING_LIMIT = 8;
/** The prefix of a warning that only a failure shows. */
export const POSSIBLE_CAUSE = MARKS.possibleCause;
/** The prefix of a warning that is true only if the deployment succeeds. The result of a success drops the prefix. */
export const IF_LIVE = MARKS.ifLive;
/** Warnings for the operator. None of them fails the transaction. */
export const warningsSchema = z.array(z.string().max(16_384)).max(WARNING_LIMIT).readonly();

export const resultSchema = z.strictObject({
  outcome: z.enum(OUTCOMES),
  incarnation: incarnationSchema.nullable(),
  revision: nameSchema.nullable(),
  durationMs: z.number().nonnegative(),
  ownMs: z.number().nonnegative(),
  writeGapMs: z.number().nullable(),
  requests: requestsSchema,
  static: flipResultSchema.exactOptional(),
  refusal: refusalSchema.nullable(),
  migration: migrationViewSchema.exactOptional(),
  pause: pauseSchema.exactOptional(),
  warnings: warningsSchema.exactOptional(),
});

/** Maximum entries in a transaction's own log. The oldest are dropped beyond it, but the history keeps them all. */
export const PHASE_LOG_LIMIT = 64;
export const FREEZE_LOG_LIMIT = 32;

export const transactionSchema = z.strictObject({
  schema: z.literal('idunn.transaction/v1'),
  id: nameSchema,
  target: nameSchema,
  instance: nameSchema,
  machine: nameSchema,
  operation: nameSchema,
  ...requesterShape,
  request: z.discriminatedUnion('kind', [
    upRequestSchema,
    z.strictObject({ kind: z.literal('takeover'), confirm: nameSchema }),
    rollbackRequestSchema,
    /** An operator's restart: the same release as a new activation. */
    z.strictObject({ kind: z.literal('restart') }),
    restoreRequestSchema,
    scaleRequestSchema,
    replicateRequestSchema,
    z.strictObject({ kind: z.literal('down') }),
    z.strictObject({
      kind: z.literal('remove'),
      deleteState: z.boolean(),
      keepSecrets: z.exactOptional(z.literal(true)),
      ...acceptShape,
    }),
    leaveRequestSchema,
    arriveRequestSchema,
    /**
     * Continuity's restart. `stranded`: nothing is launched, and a replica that serves without an admission gets
     * admitted.
     */
    z.strictObject({
      kind: z.literal('continuity'),
      cause: z.enum(['died', 'failed', 'rebooted', 'stranded', 'process-ended', 'node-lost', 'woken']),
    }),
  ]),
  /** An operator's request to end the transaction. It is durable before anything is undone. */
  withdrawal: z
    .strictObject({ kind: z.enum(['cancel', 'expire']), operation: nameSchema, ...requesterShape, at: momentSchema })
    .nullable(),
  intakeAt: momentSchema,
  /** When the transaction left the queue; `null` before. */
  begunAt: momentSchema.nullable(),
  state: deployStateSchema,
  /** Absent unless the deployment changes the state. */
  migration: migrationSchema.exactOptional(),
  /** Absent unless the incumbent has a route and stops before the candidate starts. */
  pause: pauseSchema.exactOptional(),
  warnings: warningsSchema.exactOptional(),
  /** A restart found added files in the release. They are moved between the incumbent's exit and the next start. */
  stopsFirst: z.literal(true).exactOptional(),
  /** Absent unless the deployment has stages or a split. It changes in one commit with the rollout's record. */
  staging: z.enum(['stages', 'promoting', 'skipped']).exactOptional(),
  /** The rollout is a split, so its share does not lapse. */
  isSplit: z.literal(true).exactOptional(),
  /** When the state's phase was entered, and the clock of its deadline. */
  since: momentSchema,
  clock: z.strictObject({
    startedAt: momentSchema,
    /** When a freeze paused the clock (I8). */
    frozenSince: momentSchema.nullable(),
    pausedMs: z.number().nonnegative(),
  }),
  log: z
    .array(
      z.strictObject({
        phase: nameSchema,
        at: momentSchema,
        tookMs: z.number().nullable(),
        note: z.string().nullable(),
      }),
    )
    .max(PHASE_LOG_LIMIT)
    .readonly(),
  freezes: z
    .array(z.strictObject({ phase: nameSchema, record: digestSchema.nullable(), admittedAt: momentSchema.nullable() }))
    .max(FREEZE_LOG_LIMIT)
    .readonly(),
  /** Time not attributed to Idunn: queueing, freezes, recipe steps, fetches and the program's own start. */
  foreignMs: z.number().nonnegative(),
  result: resultSchema.nullable(),
  ended: z.boolean(),
});

/** A transaction at intake, before any of it has begun. */
export const newTransaction = (
  about: Pick<
    TransactionRecord,
    'id' | 'target' | 'instance' | 'machine' | 'operation' | 'actor' | 'tenant' | 'reason' | 'request' | 'intakeAt'
  >,
): TransactionRecord => ({
  schema: 'idunn.transaction/v1',
  ...about,
  withdrawal: null,
  begunAt: null,
  state: { phase: 'queued' },
  since: about.intakeAt,
  clock: { startedAt: about.intakeAt, frozenSince: null, pausedMs: 0 },
  log: [],
  freezes: [],
  foreignMs: 0,
  result: null,
  ended: false,
});

export type TransactionRecord = z.infer<typeof transactionSchema>;
export type ResultRecord = z.infer<typeof resultSchema>;

/** Whether the deployment has a rollout, so that its candidate may have received traffic. */
export const isShared = ({ staging }: TransactionRecord): boolean => staging === 'stages' || staging === 'promoting';

/** The share that the request wants for a split, or `undefined`. */
export const requestedSplit = ({ request }: TransactionRecord): number | undefined =>
  request.kind === 'up' ? request.split : undefined;

/** True if its rollout has not reached the promotion and is not being aborted. */
export const isInStages = ({ staging, state }: TransactionRecord): boolean =>
  staging === 'stages' && state.phase !== 'aborting';

/** Whether the transaction restarts a service after a reboot. */
export const isAfterBoot = ({ request }: Pick<TransactionRecord, 'request'>): boolean =>
  request.kind === 'continuity' && request.cause === 'rebooted';
