import { z } from 'zod';
import { instant, outcomeName, refusal } from './common.ts';

const names = z.array(z.string());
const place = {
  target: z.string(),
  /** The targets of the batch that must succeed first. */
  after: names,
  /** The targets that depend on this one, if the command did not name it. */
  neededBy: names,
};
/** Admitted providers that keep serving unchanged. */
const reused = z.array(z.object({ target: z.string(), neededBy: names }));

/** One command over several targets. */
export const batchAnswer = z.object({
  schema: z.literal('idunn.batch-view/v1'),
  id: z.string(),
  /** Increases with each change. */
  version: z.int(),
  operationId: z.string(),
  title: z.string(),
  actor: z.string(),
  reason: z.exactOptional(z.string()),
  state: z.enum(['scheduled', 'running', 'ended']),
  parallel: z.int(),
  acceptedAt: instant,
  /** No handover begins after `latestAt`. */
  schedule: z.exactOptional(z.object({ dueAt: instant, timeZone: z.string(), latestAt: instant })),
  cancelledBy: z.exactOptional(z.string()),
  /** The batch's total duration. `null` until it ends. */
  durationMs: z.number().nullable(),
  targets: z.array(
    z.object({
      ...place,
      kind: z.enum(['up', 'restart', 'down', 'remove']),
      ref: z.string().nullable(),
      state: z.enum(['waiting', 'running', 'ended']),
      transaction: z.string().nullable(),
      outcome: z.enum([...outcomeName.options, 'skipped']).nullable(),
      refusal: refusal.nullable(),
    }),
  ),
  reused,
});

/** The order in which `up` would deploy several targets now. */
export const batchPlan = z.object({
  schema: z.literal('idunn.batch-plan/v1'),
  parallel: z.int(),
  targets: z.array(z.object({ ...place, commit: z.string() })),
  reused,
});

export type BatchAnswer = z.infer<typeof batchAnswer>;
export type BatchTarget = BatchAnswer['targets'][number];
export type BatchPlan = z.infer<typeof batchPlan>;
