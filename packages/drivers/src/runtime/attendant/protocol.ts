import { z } from 'zod';

/** Increment it when a message changes its meaning. An attendant of another version is replaced. */
export const PROTOCOL = 2;

/** The driver's requests, by operation. */
export interface Asks {
  readonly hello: { readonly fleet: string };
  readonly attend: {
    readonly activation: string;
    readonly directory: string;
    readonly pid: number;
    readonly startTime: string;
  };
  readonly forget: { readonly activation: string };
  readonly grant: { readonly activation: string; readonly epoch: number };
  readonly view: { readonly activation: string };
  readonly list: { readonly after: string };
  readonly metrics: object;
  readonly stop: object;
}

const count = z.int().nonnegative();

export const helloSchema = z.looseObject({ protocol: z.int(), pid: z.int().positive(), build: z.string() });

/** The last probe result of one program, with secrets redacted (F30). */
const readingSchema = z.looseObject({
  /** Whether the probe succeeded. */
  good: z.boolean(),
  /** A readable summary of the probe and its result. */
  said: z.string(),
  status: z.int().nullable(),
  /** The start of the response body or of the command's output. */
  body: z.string().nullable(),
  tookMs: z.number(),
  ageMs: z.number(),
});

export const attendedSchema = z.looseObject({
  target: z.string(),
  activation: z.string(),
  /** The state that the attendant signs for the program; `null` before the first report. */
  state: z.enum(['warming', 'active', 'degraded', 'failed']).nullable(),
  epoch: z.int().nullable(),
  verdict: z.enum(['unproven', 'good', 'bad']),
  /** How many consecutive probes had the latest result. */
  inARow: count,
  reading: readingSchema.nullable(),
});

export const listSchema = z.array(attendedSchema);

export const metricsSchema = z.looseObject({
  targets: count,
  probes: count,
  badReadings: count,
  inFlight: count,
  cpuSeconds: z.number(),
  residentBytes: count,
});

/** The attendant pushes this message. The reply to `attend` has the same shape, with the newest presence or `null`. */
export const heardSchema = z.object({
  presence: z.object({ activation: z.string(), envelope: z.unknown(), ageMs: z.number() }).nullable(),
});

export type AttendantHello = z.infer<typeof helloSchema>;
export type Attended = z.infer<typeof attendedSchema>;
export type AttendantMetrics = z.infer<typeof metricsSchema>;

/** Replies are validated with the schemas above before use. */
export interface AttendantProtocol {
  readonly asks: Asks;
  readonly answers: { readonly [O in Exclude<keyof Asks, 'hello'>]: unknown } & { readonly hello: AttendantHello };
  readonly notice: object;
}
