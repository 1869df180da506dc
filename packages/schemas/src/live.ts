import { z } from 'zod';
import { instant } from './common.ts';
import { status, targetStatus } from './status.ts';

/** A status without its targets. */
export const fleetStatus = status.omit({ targets: true });

/**
 * One message of `GET /v1/live`. A client that applies the messages in order holds what `GET /v1/status` would return.
 * Its copy is complete only after a message with `complete`, which carries the id to resume from.
 */
export const liveMessage = z.object({
  schema: z.literal('idunn.live/v1'),
  /** When the daemon last read a part of the status. If nothing changes, a message is still sent about every 2 s. */
  at: instant,
  /** The client must discard all its targets. They are all sent again. */
  reset: z.exactOptional(z.literal(true)),
  fleet: z.exactOptional(fleetStatus),
  /** New or changed targets, at most 100 per message. */
  targets: z.array(targetStatus),
  removed: z.array(z.string()),
  /** With this message, the client's copy of the status is whole. */
  complete: z.boolean(),
});

export type FleetStatus = z.infer<typeof fleetStatus>;
export type LiveMessage = z.infer<typeof liveMessage>;
