import { z } from 'zod';
import { digest, incarnationKey, instant, refusal } from './common.ts';
import { lifeState } from './release.ts';

/** The retained releases of a target, the latest admission first. */
export const releases = z.object({
  schema: z.literal('idunn.releases/v1'),
  target: z.string(),
  releases: z.array(
    z.object({
      build: digest,
      commit: z.string(),
      release: digest,
      /** Of a static release, which has no incarnation: `TARGET@RELEASE`. */
      incarnation: incarnationKey,
      /** Of a static release. */
      directory: z.exactOptional(z.string()),
      /** A rollback that names no release goes to `previous`. `down` served until the target was taken down. */
      role: z.enum(['admitted', 'down', 'previous', 'earlier']),
      /** Left out while the build is admitted. */
      state: z.exactOptional(lifeState),
      /** Of its latest admission. */
      admittedAt: instant,
      actor: z.string().nullable(),
      reason: z.string().nullable(),
      transaction: z.string(),
      /** Why a rollback to it would be refused now. */
      refusal: refusal.nullable(),
    }),
  ),
});

export type Releases = z.infer<typeof releases>;
