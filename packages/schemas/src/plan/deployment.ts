import { z } from 'zod';

export const deadlines = z.object({
  materializeMs: z.number(),
  sealMs: z.number(),
  startMs: z.number(),
  warmingMs: z.number(),
  handoverMs: z.number(),
  /** The term of a `relinquish`: how long the incumbent waits for the follow-up to its response. */
  relinquishMs: z.number(),
  readyMs: z.number(),
  routeMs: z.number(),
  stopMs: z.number(),
});

export const steward = z.object({
  /** A login; never root. */
  user: z.string(),
  /** The freeze record, an absolute path. */
  store: z.string(),
});

export const capability = z.object({ name: z.string(), schema: z.string(), compatible: z.array(z.string()) });

export const contract = z.object({
  /** The id that pairs the documents of two builds. */
  id: z.string(),
  /** Selects one of the fleet's checkers. */
  kind: z.string(),
  artifact: z.string(),
  path: z.string(),
});
