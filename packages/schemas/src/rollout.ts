import { z } from 'zod';
import { expectShape, operationId, reasonShape } from './command.ts';
import { digest, incarnationKey, instant, refusal, waitNote } from './common.ts';
import { splitShare } from './split.ts';

const part = z.number().nullable();

/** The `[rollout]` of a policy. Shares are per cent; a rule that is `null` is not set. */
const rules = z.object({
  by: z.string(),
  stages: z.array(z.object({ share: z.number(), windowMs: z.number() })),
  minRequests: z.int(),
  settleMs: z.number(),
  pass: z.object({ success: part, successDrop: part, clientErrorsRise: part, p95Ratio: part }).nullable(),
});

const shareOf = z.enum(['clients', 'connections', 'reads', 'none']);

/** One side's request counts in a window. `success` and `p95Ms` are `null` if there was no response. */
const counts = z.object({
  requests: z.int(),
  good: z.int(),
  clientErrors: z.int(),
  serverErrors: z.int(),
  failed: z.int(),
  open: z.int(),
  clients: z.int(),
  success: part,
  p95Ms: part,
});

const sides = { candidate: counts, incumbent: counts };
const build = z.object({ incarnation: incarnationKey, build: digest, revision: z.string() });

/** The stages of one deployment. Stages are counted from 1. */
export const staged = z.object({
  target: z.string(),
  transaction: z.string(),
  /** The version of the rollout's record, which changes with every write. */
  revision: z.int(),
  state: z.enum(['observing', 'draining', 'paused', 'promoting', 'promoted', 'aborting', 'aborted']),
  base: build,
  candidate: build.extend({ activation: z.string() }),
  policy: z.object({ name: z.string(), digest }),
  /** A split has one stage in `rules`, whose share the router keeps without the daemon. */
  isSplit: z.exactOptional(z.literal(true)),
  rules,
  shareOf,
  stage: z.int(),
  /** The candidate's share of the traffic in percent, as last observed at the router. */
  share: z.number(),
  /** The present period in which requests are counted. It is `null` while nothing is counted. */
  window: z.object({ elapsedMs: z.number(), lengthMs: z.number(), ...sides }).nullable(),
  waitingOn: waitNote.nullable(),
  decisions: z.array(
    z.object({
      stage: z.int(),
      verdict: z.enum(['pass', 'broken', 'too-few', 'void', 'advanced', 'paused', 'resumed']),
      because: z.string(),
      window: z.int(),
      counts: z.exactOptional(z.object(sides)),
      /** Who made the decision. Omitted if Idunn made the decision. */
      by: z.exactOptional(z.string()),
      operation: z.exactOptional(z.string()),
      at: instant,
    }),
  ),
  /** Why the rollout is `aborting` or `aborted`. */
  refusal: refusal.nullable(),
  since: instant,
});

export const rolloutAnswer = z.object({ schema: z.literal('idunn.rollout-view/v1'), ...staged.shape });

/** A line of `idunn up --json` while its rollout runs. */
export const rolloutLine = z.object({ event: z.literal('rollout'), at: instant, ...staged.shape });

/** The policy in a plan preview. `shareOf` is `null` if there is no incumbent to compare with. */
export const plannedPolicy = z.object({
  name: z.string(),
  digest,
  /** Whether the policy has a `[trust]` table. */
  trust: z.boolean(),
  rollout: rules.extend({ shareOf: shareOf.nullable() }).nullable(),
});

export const steerVerb = z.enum(['pause', 'resume', 'advance', 'abort']);

/** If `revision` is set, the request is accepted only while the rollout is still at that revision. */
export const steerRequest = z.strictObject({
  ...reasonShape,
  ...expectShape,
  operationId,
  revision: z.exactOptional(z.int().min(0)),
});

/** `all` skips every remaining stage and goes to the handover. `split` fixes the share at that percentage instead. */
export const advanceRequest = steerRequest
  .extend({ all: z.exactOptional(z.boolean()), split: z.exactOptional(splitShare) })
  .refine(({ all, split }) => all !== true || split === undefined, 'all and split exclude each other');

export const steerReceipt = z.object({
  schema: z.literal('idunn.rollout-receipt/v1'),
  operationId: z.string(),
  target: z.string(),
  verb: steerVerb,
  transaction: z.string(),
  /** True if a request with this operation id was received before. */
  repeated: z.boolean(),
  stateVersion: z.int(),
});

export type StagedStatus = z.infer<typeof staged>;
export type RolloutAnswer = z.infer<typeof rolloutAnswer>;
export type RolloutLine = z.infer<typeof rolloutLine>;
export type PlannedPolicy = z.infer<typeof plannedPolicy>;
export type SteerVerb = z.infer<typeof steerVerb>;
export type RolloutRequest = z.infer<typeof advanceRequest>;
export type RolloutReceipt = z.infer<typeof steerReceipt>;
