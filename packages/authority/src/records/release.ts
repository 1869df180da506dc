import type { Digest } from '@idunn/kernel';
import { z } from 'zod';
import { digestSchema, momentSchema, nameSchema, refusalSchema, requesterShape } from './fields.ts';

/** The lifecycle of one build. It has no `target` field, so removing a target does not delete it. */
export const releaseSchema = z.strictObject({
  schema: z.literal('idunn.release/v1'),
  build: digestSchema,
  state: z.enum(['admitted', 'retired', 'revoked']),
  source: z.strictObject({ commit: nameSchema, tree: nameSchema, recipe: digestSchema }),
  package: digestSchema.exactOptional(),
  /** The first target for which the build was sealed. */
  sealedFor: nameSchema,
  /** Who set its state, and when. */
  ...requesterShape,
  at: momentSchema,
  /**
   * Set on a retired build that will be revoked once no target serves it. The rollbacks' ids are derived from
   * `operation`. `failure`: one rollback failed, and Idunn has given up.
   */
  replacing: z.strictObject({ operation: nameSchema, failure: refusalSchema.exactOptional() }).exactOptional(),
});
export type ReleaseRecord = z.infer<typeof releaseSchema>;

/** The builds that are retired or revoked. Every other build is admitted. */
export type BarredBuilds = Readonly<Record<Digest, ReleaseRecord>>;
