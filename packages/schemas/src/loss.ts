import { z } from 'zod';
import { instant } from './common.ts';

/** What the loss of a service's machine would cost now. In a target's status, the entry of an app covers its parts. */
export const possibleLoss = z.object({
  kind: z.enum(['since', 'everything', 'unknown']),
  /** For the kind `since`: the bucket contains every write from before this time. */
  since: instant.nullable(),
  /** For the kinds `everything` and `unknown`: why all data would be lost, or why the loss is unknown. */
  reason: z.string().nullable(),
  /** For data that a region copies in rounds: the time between two, and how long the last one froze the service. */
  round: z.exactOptional(z.object({ everyMs: z.number(), frozenMs: z.number() })),
});

export type PossibleLoss = z.infer<typeof possibleLoss>;
