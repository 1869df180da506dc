import { z } from 'zod';
import { momentSchema, nameSchema, requesterShape } from './words.ts';

/** Ended attempts that are kept for each job. The history has them all. */
export const RECENT_LIMIT = 5;

/** A run keeps its id when it is made up. */
const runShape = { run: nameSchema, attempt: z.int().min(1), ...requesterShape };

const waitingSchema = z.strictObject({
  ...runShape,
  /** When it was asked for, or when the attempt before it ended. */
  since: momentSchema,
});
export type WaitingRun = z.infer<typeof waitingSchema>;

/** The intent, written before the start (I6). */
const runningSchema = z.strictObject({
  ...runShape,
  activation: nameSchema,
  since: momentSchema,
  timeoutMs: z.int(),
  /** Why Idunn ends it; written before the stop. */
  stopping: z.enum(['timed-out', 'replaced']).nullable(),
});
export type RunningRun = z.infer<typeof runningSchema>;

const endedSchema = z.strictObject({
  ...runShape,
  startedAtMs: z.number(),
  /** `null`: nobody saw it end. */
  durationMs: z.number().nullable(),
  outcome: z.enum(['succeeded', 'failed', 'timed-out', 'replaced', 'cut-off', 'unknown']),
  detail: z.string().max(1_024),
});
export type EndedRun = z.infer<typeof endedSchema>;

const jobSchema = z.strictObject({
  job: nameSchema,
  schedule: z.strictObject({ cron: nameSchema, timeZone: nameSchema }),
  /** Times of the schedule up to here, by the wall clock, need no further run. */
  handledUntilMs: z.number(),
  waiting: waitingSchema.nullable(),
  running: runningSchema.nullable(),
  /** The newest first. */
  recent: z.array(endedSchema).max(RECENT_LIMIT).readonly(),
  /** What went wrong last; it stays until a run succeeds. */
  failure: z.string().max(2_048).nullable(),
});
export type JobState = z.infer<typeof jobSchema>;

export const jobsSchema = z.strictObject({
  schema: z.literal('idunn.jobs/v1'),
  target: nameSchema,
  jobs: z.array(jobSchema).readonly(),
});
export type JobsRecord = z.infer<typeof jobsSchema>;
