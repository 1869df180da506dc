import { z } from 'zod';
import { digest, instant, refusal } from './common.ts';

/** An authorizer's signed statement that a commit may be deployed to a target, as the daemon accepted it. */
export const authorization = z.object({
  schema: z.literal('idunn.authorization/v1'),
  /** SHA-256 over the exact signed bytes. */
  digest,
  target: z.string(),
  keyId: z.string(),
  /** Increases with each authorization that one key signs for one target. */
  sequence: z.int(),
  commit: z.string(),
  /** The only build that sealing may produce. `null` allows any build. */
  build: digest.nullable(),
  notBefore: instant,
  notAfter: instant,
  acceptedAt: instant,
  actor: z.string(),
  /** True if exactly these bytes were accepted before. */
  repeated: z.boolean(),
  /** The DSSE envelope itself. */
  envelope: z.json(),
});

export const authorizations = z.object({
  schema: z.literal('idunn.authorizations/v1'),
  fleet: z.string(),
  target: z.string(),
  /** The keys that the binding names. */
  authorizers: z.array(z.object({ keyId: z.string(), publicKey: z.string() })),
  /**
   * The digest of the authorization that a deployment would use now. If there is none, it is `null` and `refusal` says
   * why.
   */
  current: digest.nullable(),
  refusal: refusal.omit({ detail: true }).nullable(),
  /** The newest authorization of each key, most recently accepted first. */
  authorizations: z.array(authorization),
});

export type AuthorizationAnswer = z.infer<typeof authorization>;
export type Authorizations = z.infer<typeof authorizations>;
