import { z } from 'zod';
import { epochSchema, momentSchema, nameSchema } from './fields.ts';
import { heldReceiptSchema } from './proof.ts';
import { deployableSchema, launchSchema, replicaSchema } from './replica.ts';

/** The holder and the epoch in the lease row. */
export const leasePositionSchema = z.strictObject({ epoch: epochSchema, activation: nameSchema.nullable() });
export type LeasePosition = z.infer<typeof leasePositionSchema>;

/** One intended move of the lease row; durable before the first store is touched. */
export const moveSchema = z.strictObject({ from: leasePositionSchema, to: leasePositionSchema });
export type LeaseMove = z.infer<typeof moveSchema>;

/**
 * The handover intent: one durable record that covers fence, grant and publication. Progress is never written here,
 * because the lease row shows it. A rollback is the same handover in the other direction.
 */
export const handoverSchema = z.strictObject({
  direction: z.enum(['forward', 'back']),
  /** The id of the request that the incumbent stop writing, so that Idunn can withdraw it after a crash. */
  requestId: nameSchema,
  successor: z.strictObject({ subject: deployableSchema, launch: launchSchema }),
  /** Launches of the successor that ended inside this handover. */
  spent: z.array(nameSchema).max(64).readonly(),
  relaunches: z.int().nonnegative(),
  /** When the current launch became current during this handover. The wait for its first presence starts then. */
  launchedAt: momentSchema.exactOptional(),
  /** The last ended launch that the lease row named. It keeps the lease while the next launch starts. */
  held: replicaSchema.exactOptional(),
  /** The replicas that the handover displaces. The writer comes first. */
  predecessors: z.array(replicaSchema).max(8).readonly(),
  /** `null` for a target without state. */
  move: moveSchema.nullable(),
  /** The row at the time of the intent. Nothing is fenced while the row is unchanged. */
  origin: leasePositionSchema.nullable(),
  /** Activations that read the nonce back through their own connections and signed it. */
  echoed: z.array(nameSchema).max(64).readonly(),
  /** A migration runs between fence and grant. The predecessors exit before it, and the successor starts after it. */
  migrates: z.literal(true).exactOptional(),
  /**
   * Copied from the transaction: the predecessors exit before the successor starts, even if their plans allow overlap.
   */
  stopsFirst: z.literal(true).exactOptional(),
  /**
   * Only with the trait `keepsUnchanged`: the predecessor's routed process serves until the route has moved. The grant
   * gives the successor all other processes.
   */
  overlaps: z.literal(true).exactOptional(),
  /** The Ready receipt that allowed the route's publication, once that is recorded. */
  receipt: heldReceiptSchema.nullable().exactOptional(),
});
export type Handover = z.infer<typeof handoverSchema>;
