import { z } from 'zod';
import { instant } from './common.ts';

/** One value for each step of the last hour, oldest first. A value is `null` if it was not measured. */
const series = z.array(z.number().nullable());

/** A deployment or rollback, in the words of the timeline. */
const lastDeployment = z.object({
  transaction: z.string(),
  title: z.string(),
  tone: z.enum(['good', 'warn', 'bad', 'running', 'plain']),
  at: instant,
  who: z.string(),
  commit: z.string().nullable(),
  commitSubject: z.string().nullable(),
  /** After a failure, the app's own error or else the reason. */
  error: z.string().nullable(),
});

const serviceSummary = z.object({
  target: z.string(),
  requests: series,
  errors: series,
  memoryBytes: series,
  /** The service's last deployment. It is `null` if the service's recent history has none. */
  deployment: lastDeployment.nullable(),
});

export const summaries = z.object({
  schema: z.literal('idunn.summaries/v1'),
  stepMs: z.int(),
  /** A service is left out if the caller may not see it, or if its home does not answer. */
  services: z.array(serviceSummary),
});

export type ServiceSummary = z.infer<typeof serviceSummary>;
export type Summaries = z.infer<typeof summaries>;
