// The API's shapes for the lifecycle of a build: whether it is admitted, retired or revoked, and which targets use it.

import { z } from 'zod';
import { expectShape, reasonShape } from './command.ts';
import { digest, instant, refusal } from './common.ts';

/** The longest that the daemon delays a response while it waits for a revoked build to be gone. */
export const RELEASE_WAIT_LIMIT_MS = 600_000;

export const lifeState = z.enum(['admitted', 'retired', 'revoked']);

const fact = z.exactOptional(z.string());
/** In a region: the machine that this is about. */
const member = z.exactOptional(z.string());
/** In a region: for each machine whose builds are missing from the answer, the reason. */
const unanswered = z.exactOptional(z.array(z.string()));

/** The current verdict of a target's policy on a build. A fact is absent if no rule verified it. */
const trustVerdict = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('trusted'),
    policy: z.string(),
    facts: z.object({ publisher: fact, builder: fact, source: fact, ref: fact, sbom: fact }),
  }),
  z.object({ kind: z.literal('refused'), why: refusal, stops: z.boolean() }),
  z.object({ kind: z.literal('unknown'), why: refusal }),
]);

/** The lifecycle of one build. */
export const buildLife = z.object({
  build: digest,
  state: lifeState,
  /** The generation of the build's record, for `--if-generation`. */
  generation: z.int(),
  source: z.object({ commit: z.string(), tree: z.string(), recipe: digest }),
  package: z.exactOptional(digest),
  /** The first target that used the build. `null` if that target belongs to another tenant. */
  sealedFor: z.string().nullable(),
  /** Who set the build's state, why and when. */
  actor: z.string(),
  reason: z.string().nullable(),
  since: instant,
  /** The build is retired now, and is revoked as soon as no target serves it. */
  replacing: z.boolean(),
  /** Why the last `--replace` was given up. */
  failure: refusal.nullable(),
  uses: z.array(
    z.object({
      target: z.string(),
      member,
      role: z.enum(['serves', 'ending', 'candidate', 'retained']),
      /** What `--replace` would promote. */
      replacement: digest.nullable(),
      /** Set only in the response for a single build, and only if a trust rule applies to it. */
      trust: z.exactOptional(trustVerdict),
    }),
  ),
  /** For a build that is revoked or being replaced: each target where it is not yet confirmed gone. */
  unseen: z.array(
    z.object({ target: z.string(), member, waitsOn: z.string(), silent: z.exactOptional(z.literal(true)) }),
  ),
});

export const lifeList = z.object({
  schema: z.literal('idunn.release-list/v1'),
  stateVersion: z.int(),
  builds: z.array(buildLife),
  unanswered,
});

export const lifeAnswer = z.object({
  schema: z.literal('idunn.release-life/v1'),
  stateVersion: z.int(),
  ...buildLife.shape,
  /** Other builds of the same tree and recipe that a target uses and that are not revoked. */
  sameSource: z.array(digest),
  unanswered,
  /** In the response to a command: whether the command changed the record. */
  changed: z.exactOptional(z.boolean()),
});

const withReason = { reason: reasonShape.reason.unwrap(), ...expectShape };

export const revokeRequest = z.strictObject({
  ...withReason,
  /** What to do if a target is serving the build. If omitted, the request is refused in that case. */
  inUse: z.exactOptional(z.enum(['stop', 'replace'])),
  /** How long the response may wait for `unseen` to become empty. Defaults to one minute. */
  waitMs: z.exactOptional(z.int().min(0).max(RELEASE_WAIT_LIMIT_MS)),
});

export const retireRequest = z.strictObject({ ...reasonShape, ...expectShape });

/** `generation` is the value that the caller read, so the caller cannot unknowingly undo a later revocation. */
export const admitRequest = z.strictObject({ ...withReason, generation: z.int().min(1) });

export type BuildLife = z.infer<typeof buildLife>;
export type LifeList = z.infer<typeof lifeList>;
export type LifeAnswer = z.infer<typeof lifeAnswer>;
export interface LifeRequests {
  readonly revoke: z.infer<typeof revokeRequest>;
  readonly retire: z.infer<typeof retireRequest>;
  readonly admit: z.infer<typeof admitRequest>;
}
