import { z } from 'zod';
import { instant } from './common.ts';

const measured = z.number().nullable();

/** What a service did and used in a span of time. A figure is `null` if it was not measured. */
export const usageFigures = z.object({
  requests: measured,
  /** Answers with a status of 500 or more, the router's own included, but not those of maintenance mode. */
  errors: measured,
  /** The time to the head of the answer. The percentiles are estimated from a histogram. */
  meanMs: measured,
  p50Ms: measured,
  p95Ms: measured,
  p99Ms: measured,
  /** The mean CPU use of all the service's processes together. 100 means one full core. */
  cpuPercent: measured,
  /** The highest memory use that was measured. */
  memoryBytes: measured,
  /** The largest measured size of the service's files and database together. */
  dataBytes: measured,
});

export const usage = z.object({
  schema: z.literal('idunn.usage/v1'),
  target: z.string(),
  /** The step that was used. It may be longer than the one asked for. */
  stepMs: z.int(),
  /** Oldest first, and without gaps. `at` is the start of the step. */
  points: z.array(usageFigures.extend({ at: instant })),
  total: usageFigures,
});

export type UsageFigures = z.infer<typeof usageFigures>;
export type Usage = z.infer<typeof usage>;
