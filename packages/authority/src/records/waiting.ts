import { z } from 'zod';
import { digestSchema, momentSchema, nameSchema, requesterShape } from './fields.ts';
import { deployableSchema } from './replica.ts';
import { upRequestSchema } from './up.ts';

export const FINDING_CHARACTERS = 4_000;

/** A release that was sealed and rehearsed, and now waits for a look. It holds no lock, and nothing of it runs. */
export const waitingSchema = z.strictObject({
  subject: deployableSchema,
  /** The release that was live at the rehearsal. The wait ends when another one goes live. */
  replaces: digestSchema,
  /** The deployment that built it. Going live plans with the same choices, and must get the same plan. */
  transaction: nameSchema,
  request: upRequestSchema,
  ...requesterShape,
  since: momentSchema,
  /** What a copy of the state needs before the release starts on it. */
  migration: z.strictObject({ from: z.string(), migrations: z.array(z.int()).readonly() }).exactOptional(),
  /** The finding that would have stopped an ordinary deployment. */
  stoppedBy: z.string().max(FINDING_CHARACTERS).exactOptional(),
  /** The consents without which it does not go live. `stoppedBy` has their questions. */
  needs: z.array(z.string()).readonly().exactOptional(),
});
export type WaitingVersion = z.infer<typeof waitingSchema>;
