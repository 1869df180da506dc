import { z } from 'zod';
import { name, reasonShape } from './command.ts';
import { instant } from './common.ts';

const kind = z.enum(['freeze', 'hold']);
const state = z.enum(['engaged', 'clear']);

/**
 * Engages or clears the operator's freeze or hold. A steward's freeze is stored in the steward's file and has no API
 * route.
 */
export const stopRequest = z
  .strictObject({
    ...reasonShape,
    kind,
    /** The target to freeze, hold or release. `null` means the whole fleet. */
    target: name.nullable(),
    state,
    /**
     * The time of the engaged stop that the caller saw, or `null` if it saw none. A stop that was engaged later is not
     * replaced.
     */
    since: z.exactOptional(instant.nullable()),
  })
  .refine((asked) => asked.state === 'clear' || asked.reason !== undefined, 'a stop is engaged with a reason');

/** The record of the freeze or hold after the request. */
export const stopChange = z.object({
  schema: z.literal('idunn.stop-change/v1'),
  kind,
  target: z.string().nullable(),
  state,
  by: z.string(),
  reason: z.string(),
  since: instant,
});

export type StopRequest = z.infer<typeof stopRequest>;
export type StopChangeAnswer = z.infer<typeof stopChange>;
