import { z } from 'zod';
import { heldReceiptSchema } from './proof.ts';
import { deployableSchema, launchSchema, replicaSchema } from './replica.ts';
import { epochSchema, momentSchema, nameSchema } from './words.ts';

/** Who the lease row names, under which epoch. */
export const leasePositionSchema = z.strictObject({ epoch: epochSchema, activation: nameSchema.nullable() });
export type LeasePosition = z.infer<typeof leasePositionSchema>;

/** One intended move of the lease row; durable before the first store is touched. */
export const moveSchema = z.strictObject({ from: leasePositionSchema, to: leasePositionSchema });
export type LeaseMove = z.infer<typeof moveSchema>;

/**
 * The handover intent: one durable record that covers fence, grant and publication. Where the handover stands is never
 * written here; the lease row says it. The way back is the same handover in the other direction.
 */
export const handoverSchema = z.strictObject({
  direction: z.enum(['forward', 'back']),
  /** Names the `relinquish`, so that it can be withdrawn after a crash. */
  requestId: nameSchema,
  successor: z.strictObject({ subject: deployableSchema, launch: launchSchema }),
  /** Launches of the successor that ended inside this handover. */
  spent: z.array(nameSchema).max(64).readonly(),
  relaunches: z.int().nonnegative(),
  /** When the launch at hand was made current inside this handover: from then on its first word is waited for. */
  launchedAt: momentSchema.exactOptional(),
  /** The last of those that the row named: while the next one is launched, it is what holds the lease. */
  held: replicaSchema.exactOptional(),
  /** What the handover displaces, the one that writes first. */
  predecessors: z.array(replicaSchema).max(8).readonly(),
  /** `null` for a target without state. */
  move: moveSchema.nullable(),
  /** The row as it stood at the intent; while it still reads so, nothing is fenced. */
  origin: leasePositionSchema.nullable(),
  /** Activations that read the nonce back through their own connections and signed it. */
  echoed: z.array(nameSchema).max(64).readonly(),
  /** A migration lies between fence and grant: the predecessors end before it, and the successor starts after it. */
  migrates: z.literal(true).exactOptional(),
  /** As the transaction's: the predecessors end before the successor starts, whatever their plans allow. */
  stopsFirst: z.literal(true).exactOptional(),
  /** The Ready receipt that the route was published on, once that is recorded. */
  receipt: heldReceiptSchema.nullable().exactOptional(),
});
export type Handover = z.infer<typeof handoverSchema>;
