import { z } from 'zod';

/** ISO 8601 with milliseconds, in UTC. For display only, never for ordering (F29). */
export const instant = z.iso.datetime();

/** `target@sha256:…`. */
export const incarnationKey = z.string().regex(/^[^@]+@sha256:[0-9a-f]{64}$/);

export const digest = z.string().regex(/^sha256:[0-9a-f]{64}$/);

/** One error in a user's file, with the text of the line. */
export const fault = z.object({
  file: z.string(),
  line: z.int().positive(),
  column: z.int().positive(),
  message: z.string(),
  /** The faulty line's text. */
  text: z.string(),
});

export const refusal = z.object({
  code: z.string(),
  reason: z.string(),
  remedy: z.string(),
  /** Faults, last presence, last probe, last log lines: whatever the person needs to see. */
  detail: z.json().optional(),
});

/** Every wait is reported: what it waits on, since when, until when, and what ends it (F2). */
export const waitNote = z.object({
  what: z.string(),
  since: instant,
  /** `null` if the wait has no deadline and only the remedy ends it. */
  until: instant.nullable(),
  remedy: z.string(),
  /** Names the usual waits, such as `seal` or `rehearsal`. Later versions may add codes. */
  code: z.exactOptional(z.string()),
  /** Whether the remedy only says that the wait ends without an operator. Versions up to 0.2.0 omit it. */
  endsAlone: z.exactOptional(z.boolean()),
  /** A refusal or a full disk prolongs the wait. */
  hasFault: z.exactOptional(z.boolean()),
});

export const outcomeName = z.enum([
  'admitted',
  /** Idunn automatically restarted the admitted release. */
  'restored',
  'unchanged',
  /** A command that makes no release live has completed. */
  'done',
  'rejected',
  'aborted',
  'cancelled',
  'expired',
  'rolled-back',
  'operator-required',
  'waiting',
]);

export const problem = z.object({ schema: z.literal('idunn.refusal/v1'), refusal });

export type Fault = z.infer<typeof fault>;
export type RefusalAnswer = z.infer<typeof refusal>;
export type Problem = z.infer<typeof problem>;
export type WaitNoteAnswer = z.infer<typeof waitNote>;
export type OutcomeNameAnswer = z.infer<typeof outcomeName>;

/** How a target switches to its next build. A strategy with planned downtime gives the reason. */
export const rollout = z.discriminatedUnion('strategy', [
  z.object({ strategy: z.literal('candidate-then-promote') }),
  z.object({ strategy: z.literal('stop-then-start'), reason: z.string() }),
]);
