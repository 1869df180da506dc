import type { Digest } from '@idunn/kernel';
import { z } from 'zod';
import { digestSchema, momentSchema, nameSchema, refusalSchema, requesterShape } from './words.ts';

/** The life of one build. It has no field `target`, so the removal of a target leaves it. */
export const releaseSchema = z.strictObject({
  schema: z.literal('idunn.release/v1'),
  build: digestSchema,
  state: z.enum(['admitted', 'retired', 'revoked']),
  source: z.strictObject({ commit: nameSchema, tree: nameSchema, recipe: digestSchema }),
  package: digestSchema.exactOptional(),
  /** The target that had it first. */
  sealedFor: nameSchema,
  /** Who gave it its state, and when. */
  ...requesterShape,
  at: momentSchema,
  /**
   * Of a retired build: it is revoked once no target serves it. The ids of the rollbacks follow from `operation`.
   * `failure`: one of them failed, and Idunn has given up.
   */
  replacing: z.strictObject({ operation: nameSchema, failure: refusalSchema.exactOptional() }).exactOptional(),
});
export type ReleaseRecord = z.infer<typeof releaseSchema>;

/** The builds that are retired or revoked. Every other build is admitted. */
export type BarredBuilds = Readonly<Record<Digest, ReleaseRecord>>;
