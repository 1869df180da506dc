import { z } from 'zod';
import { durationMs, HOUR_MS, positive } from '../document/fields.ts';
import { trustSchema } from './trust.ts';

const STAGES_LIMIT = 16;
const WINDOW_LEAST_MS = 1_000;

const part = z.number().min(0).max(1, 'a part of the whole, from 0 to 1: write 0.995 for 99.5 %');

const stage = z.strictObject({
  /** A percentage. At 100, the incumbent would have no traffic to compare with. */
  share: z
    .number()
    .gt(0)
    .lt(100, 'less than 100: the handover after the last stage gives the new version all traffic')
    .refine((share) => Math.round(share * 100) / 100 === share, 'at most two decimals'),
  window_ms: z
    .int()
    .min(WINDOW_LEAST_MS)
    .max(24 * HOUR_MS),
});

const pass = z
  .strictObject({
    success: part.optional(),
    success_drop: part.optional(),
    client_errors_rise: part.optional(),
    p95_ratio: z.number().min(1).max(1_000).optional(),
  })
  .refine((rules) => Object.keys(rules).length > 0, 'at least one rule; to advance by hand, leave the table out');

const rollout = z.strictObject({
  by: z
    .string()
    .regex(/^(?:client|request|cookie:[\w!#$%&'*+.^`|~-]{1,128})$/, '"client", "request" or "cookie:NAME"')
    .default('client'),
  stages: z
    .array(stage)
    .min(1)
    .max(STAGES_LIMIT)
    .superRefine((stages, context) => {
      const at = stages.findIndex(({ share }, index) => share <= (stages[index - 1]?.share ?? 0));
      if (at > 0) context.addIssue({ code: 'custom', path: [at, 'share'], message: 'more than the share before it' });
    }),
  min_requests: positive(1_000_000_000).default(200),
  settle_ms: durationMs(HOUR_MS).default(30_000),
  pass: pass.optional(),
});

/** The schema of a policy, by top-level field. */
export const policyShape = {
  schema: z.literal('idunn.policy/v1'),
  trust: trustSchema.optional(),
  rollout: rollout.optional(),
} as const;

export type PolicyFile = { readonly [K in keyof typeof policyShape]: z.infer<(typeof policyShape)[K]> };
