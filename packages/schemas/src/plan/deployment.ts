import { z } from 'zod';

export const deadlines = z.object({
  materializeMs: z.number(),
  sealMs: z.number(),
  startMs: z.number(),
  warmingMs: z.number(),
  handoverMs: z.number(),
  /**
   * How long the old version waits for the next order after it has paused its writes for a `relinquish`. This also
   * limits a move of the lease.
   */
  relinquishMs: z.number(),
  readyMs: z.number(),
  routeMs: z.number(),
  stopMs: z.number(),
});

export const steward = z.object({
  /** The steward's Unix login. It is never root. */
  user: z.string(),
  /** The absolute path of the file in which the steward records a freeze. */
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
