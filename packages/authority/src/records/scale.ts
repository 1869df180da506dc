import { z } from 'zod';
import { deployableSchema } from './replica.ts';

const count = z.int().positive();

export const scaleRequestSchema = z.strictObject({ kind: z.literal('scale'), replicas: count });

/** Asks a further replica to run the first replica's release. `subject` has the replica's own incarnation. */
export const replicateRequestSchema = z.strictObject({ kind: z.literal('replicate'), subject: deployableSchema });

export const scaleSchema = z.strictObject({
  /** How many replicas are wanted. */
  count,
  /** The binding's replica count at the last deployment. `count` follows it only when it changes. */
  bound: count,
  /**
   * No replica above this number has a record. It rises before a replica is created, and falls after replicas are gone
   * (I6).
   */
  highest: count,
});
export type ReplicaCount = z.infer<typeof scaleSchema>;

/** The outcome that a command will have once every replica has followed. */
export const heldOutcomeSchema = z.enum(['admitted', 'restored', 'unchanged', 'done']);

export const SINGLE: ReplicaCount = { count: 1, bound: 1, highest: 1 };

export const scaleOf = (target: { readonly scale?: ReplicaCount } | undefined): ReplicaCount => target?.scale ?? SINGLE;
