import { z } from 'zod';

export const deadlines = z.object({
  materializeMs: z.number(),
  sealMs: z.number(),
  startMs: z.number(),
  warmingMs: z.number(),
  handoverMs: z.number(),
  /** Term of a `relinquish`: how long the incumbent waits for its answer's consequence. */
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
  /** By which the documents of two builds are paired. */
  id: z.string(),
  /** Names the fleet's checker. */
  kind: z.string(),
  artifact: z.string(),
  path: z.string(),
});
