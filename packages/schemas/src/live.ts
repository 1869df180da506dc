import { z } from 'zod';
import { instant } from './common.ts';
import { status, targetStatus } from './status.ts';

/** A status without its targets. */
export const fleetStatus = status.omit({ targets: true });

/**
 * One message of `GET /v1/live`. A reader that applies each in order holds what `GET /v1/status` would answer. Its copy
 * is whole only after a message with `complete`; that one carries the id to resume from.
 */
export const liveMessage = z.object({
  schema: z.literal('idunn.live/v1'),
  /** When the daemon last read a part of the status. A message without a change comes every 2 s or so. */
  at: instant,
  /** The reader forgets every target that it holds: all follow again. */
  reset: z.exactOptional(z.literal(true)),
  fleet: z.exactOptional(fleetStatus),
  /** Those that are new or have changed, at most 100 in one message. */
  targets: z.array(targetStatus),
  removed: z.array(z.string()),
  complete: z.boolean(),
});

export type FleetStatus = z.infer<typeof fleetStatus>;
export type LiveMessage = z.infer<typeof liveMessage>;
