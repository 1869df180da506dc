import { z } from 'zod';
import { deployableSchema } from './replica.ts';

const count = z.int().positive();

export const scaleRequestSchema = z.strictObject({ kind: z.literal('scale'), replicas: count });

/** A further replica is to run what the first one does. `subject` has the replica's own incarnation. */
export const replicateRequestSchema = z.strictObject({ kind: z.literal('replicate'), subject: deployableSchema });

export const scaleSchema = z.strictObject({
  /** How many replicas are wanted. */
  count,
  /** What the binding said at the last deployment. `count` follows it only when it changes. */
  bound: count,
  /** No replica above this one has a record. It rises before one is made, and falls after they are gone (I6). */
  highest: count,
});
export type ReplicaCount = z.infer<typeof scaleSchema>;

/** What a command will end with once every replica has followed. */
export const heldOutcomeSchema = z.enum(['admitted', 'restored', 'unchanged', 'done']);

const SINGLE: ReplicaCount = { count: 1, bound: 1, highest: 1 };

export const scaleOf = (target: { readonly scale?: ReplicaCount } | undefined): ReplicaCount => target?.scale ?? SINGLE;
