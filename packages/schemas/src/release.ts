import { z } from 'zod';
import { expectShape, reasonShape } from './command.ts';
import { digest, instant, refusal } from './common.ts';

/** The longest that the daemon holds an answer back until a revoked build is gone. */
export const RELEASE_WAIT_LIMIT_MS = 600_000;

export const lifeState = z.enum(['admitted', 'retired', 'revoked']);

const fact = z.exactOptional(z.string());

/** What a target's policy says of a build now. A fact is absent where no rule verified it. */
const trustVerdict = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('trusted'),
    policy: z.string(),
    facts: z.object({ publisher: fact, builder: fact, source: fact, ref: fact, sbom: fact }),
  }),
  z.object({ kind: z.literal('refused'), why: refusal, stops: z.boolean() }),
  z.object({ kind: z.literal('unknown'), why: refusal }),
]);

/** The life of one build. */
export const buildLife = z.object({
  build: digest,
  state: lifeState,
  /** Of its record, for `--if-generation`. */
  generation: z.int(),
  source: z.object({ commit: z.string(), tree: z.string(), recipe: digest }),
  package: z.exactOptional(digest),
  /** The target that had it first; `null` if that is another tenant's. */
  sealedFor: z.string().nullable(),
  /** Who gave it its state, why and when. */
  actor: z.string(),
  reason: z.string().nullable(),
  since: instant,
  /** It is retired now, and revoked as soon as no target serves it. */
  replacing: z.boolean(),
  /** Why the last `--replace` was given up. */
  failure: refusal.nullable(),
  uses: z.array(
    z.object({
      target: z.string(),
      role: z.enum(['serves', 'ending', 'candidate', 'retained']),
      /** What `--replace` would promote. */
      replacement: digest.nullable(),
      /** Only in the answer about one build, and only where a rule of trust concerns it. */
      trust: z.exactOptional(trustVerdict),
    }),
  ),
  /** Of a build that is revoked or being replaced: each target where it is not yet seen to be gone. */
  unseen: z.array(z.object({ target: z.string(), waitsOn: z.string(), silent: z.exactOptional(z.literal(true)) })),
});

export const lifeList = z.object({
  schema: z.literal('idunn.release-list/v1'),
  stateVersion: z.int(),
  builds: z.array(buildLife),
});

export const lifeAnswer = z.object({
  schema: z.literal('idunn.release-life/v1'),
  stateVersion: z.int(),
  ...buildLife.shape,
  /** Other builds of the same tree and recipe that a target uses and that are not revoked. */
  sameSource: z.array(digest),
  /** In the answer to a command: whether it changed the record. */
  changed: z.exactOptional(z.boolean()),
});

const withReason = { reason: reasonShape.reason.unwrap(), ...expectShape };

export const revokeRequest = z.strictObject({
  ...withReason,
  /** What happens where a target serves the build. Without it the request is then refused. */
  inUse: z.exactOptional(z.enum(['stop', 'replace'])),
  /** How long the answer may wait for `unseen` to become empty; a minute by default. */
  waitMs: z.exactOptional(z.int().min(0).max(RELEASE_WAIT_LIMIT_MS)),
});

export const retireRequest = z.strictObject({ ...reasonShape, ...expectShape });

/** `generation`: as the requester has read it, so that no later revocation is taken back unseen. */
export const admitRequest = z.strictObject({ ...withReason, generation: z.int().min(1) });

export type BuildLife = z.infer<typeof buildLife>;
export type LifeList = z.infer<typeof lifeList>;
export type LifeAnswer = z.infer<typeof lifeAnswer>;
export interface LifeRequests {
  readonly revoke: z.infer<typeof revokeRequest>;
  readonly retire: z.infer<typeof retireRequest>;
  readonly admit: z.infer<typeof admitRequest>;
}
