import { z } from 'zod';
import { digest, incarnationKey, instant, refusal } from './common.ts';
import { lifeState } from './release.ts';

/** The retained releases of a target, beginning with the one that went live last. */
export const releases = z.object({
  schema: z.literal('idunn.releases/v1'),
  target: z.string(),
  releases: z.array(
    z.object({
      build: digest,
      commit: z.string(),
      /** The name and tag of a ready-made image, whose digest is `commit`. */
      image: z.exactOptional(z.string()),
      release: digest,
      /** For a static release, which has no incarnation, this is `TARGET@RELEASE`. */
      incarnation: incarnationKey,
      /** Set only for a static release. */
      directory: z.exactOptional(z.string()),
      /**
       * A rollback that names no release goes to the `previous` release. The `down` release served until the target was
       * taken down.
       */
      role: z.enum(['admitted', 'down', 'previous', 'earlier']),
      /** Whether the build is retired or revoked. Omitted while the build is admitted. */
      state: z.exactOptional(lifeState),
      /** When the release last went live. */
      admittedAt: instant,
      actor: z.string().nullable(),
      reason: z.string().nullable(),
      transaction: z.string(),
      /** Why a rollback to this release would be refused now. */
      refusal: refusal.nullable(),
    }),
  ),
});

export type Releases = z.infer<typeof releases>;
