import { z } from 'zod';
import { digestSchema, incarnationSchema, momentSchema, nameSchema } from './fields.ts';

/** Rollouts that are kept for each target. */
export const ROLLOUT_LIMIT = 16;
/** Decisions that a rollout's record keeps; the history keeps them all. */
export const DECISION_LIMIT = 32;

const count = z.int().nonnegative();
const part = z.number().nullable();
const buildSchema = z.strictObject({ incarnation: incarnationSchema, build: digestSchema, revision: nameSchema });

/** One side's results in a window. `success` and `p95Ms` are `null` without a response. */
const countsSchema = z.strictObject({
  requests: count,
  good: count,
  clientErrors: count,
  serverErrors: count,
  failed: count,
  open: count,
  clients: count,
  success: part,
  p95Ms: part,
});
export type SideCounts = z.infer<typeof countsSchema>;

const decisionSchema = z.strictObject({
  /** Counted from 1. */
  stage: count,
  verdict: z.enum(['pass', 'broken', 'too-few', 'void', 'advanced', 'paused', 'resumed']),
  because: z.string().max(4_096),
  window: count,
  /** Absent if no counts were available. */
  counts: z.exactOptional(z.strictObject({ candidate: countsSchema, incumbent: countsSchema })),
  /** The operator who decided. Absent, like the operation, if Idunn decided. */
  by: z.exactOptional(nameSchema),
  operation: z.exactOptional(nameSchema),
  at: momentSchema,
});
export type RolloutDecision = z.infer<typeof decisionSchema>;

/** The stages of one deployment, stored under its transaction's id. That transaction shows how the rollout ended. */
export const rolloutSchema = z.strictObject({
  schema: z.literal('idunn.rollout/v1'),
  transaction: nameSchema,
  target: nameSchema,
  base: buildSchema,
  /** `activation`: the process that is judged. */
  candidate: z.strictObject({ ...buildSchema.shape, activation: nameSchema }),
  policy: z.strictObject({ name: nameSchema, digest: digestSchema }),
  /** A split has one stage, which only an operator changes or ends. Its share holds without the daemon. */
  isSplit: z.exactOptional(z.literal(true)),
  /** The policy's rules when the rollout began, or the one stage of a split. */
  rules: z.strictObject({
    by: nameSchema,
    stages: z
      .array(z.strictObject({ share: z.number(), windowMs: count }))
      .min(1)
      .max(64)
      .readonly(),
    minRequests: count,
    settleMs: count,
    pass: z.strictObject({ success: part, successDrop: part, clientErrorsRise: part, p95Ratio: part }).nullable(),
  }),
  shareOf: z.enum(['clients', 'connections', 'reads', 'none']),
  state: z.enum(['observing', 'draining', 'paused', 'promoting']),
  /** Counted from 1. */
  stage: count,
  /** The candidate's part of the traffic, in per cent. */
  share: z.number(),
  /** Incremented whenever the counts are reset. */
  window: count,
  /** Windows of this stage that decided nothing, as with too few requests. */
  undecided: count,
  /** Set while the rollout is paused. `stalled` means that Idunn paused it, and opened an incident. */
  pause: z.exactOptional(z.strictObject({ because: z.string().max(4_096), stalled: z.boolean() })),
  /**
   * An operator's `advance` that has not passed its checks yet. `to` is a stage, or the last stage plus one for the
   * handover. With `split`, the rollout becomes a split with that share instead.
   */
  advance: z.exactOptional(
    z.strictObject({ to: count, split: z.exactOptional(z.number()), by: nameSchema, operation: nameSchema }),
  ),
  decisions: z.array(decisionSchema).max(DECISION_LIMIT).readonly(),
  begunAt: momentSchema,
});
export type RolloutRecord = z.infer<typeof rolloutSchema>;

export const steerRequestSchema = z.strictObject({
  kind: z.literal('rollout'),
  verb: z.enum(['pause', 'resume', 'advance', 'abort']),
  all: z.exactOptional(z.literal(true)),
  split: z.exactOptional(z.number()),
  revision: z.exactOptional(count),
});
export type SteerRequest = z.infer<typeof steerRequestSchema>;
