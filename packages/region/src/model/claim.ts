import { jobProgressSchema } from '@idunn/authority';
import { z } from 'zod';
import {
  copySchema,
  digestSchema,
  type Needs,
  nameSchema,
  needsSchema,
  runSchema,
  stampSchema,
  wallSchema,
  writeShape,
} from './field-schemas.ts';
import { FORMAT_4 } from './member.ts';

/** Where a home's data comes from (R5). */
export const sourceSchema = z.strictObject({
  /**
   * How the last home lost the claim: it `released` it, was proven `ended`, or is this machine and `rebooted`.
   * Format 3: it was silent, and is `fenced` in the service's database, if there is one, before the next start.
   */
  how: z.enum(['released', 'ended', 'rebooted', 'fenced']),
  /** The machine that was home before. */
  from: nameSchema,
  /** The newest restorable copy before this stamp; `null` only after a reboot that came before any copy was whole. */
  copy: copySchema.nullable(),
  /** A database that carries this marker is the source, on whichever machine it is stored (R7). */
  marker: nameSchema.nullable(),
  /** The boot whose end proof allowed the claim to be taken. */
  proof: runSchema.nullable(),
  /** Format 3. How far the jobs had come with this data. */
  jobs: jobProgressSchema.exactOptional(),
  /** Format 4. The service slept, so its next home does not start it. */
  asleep: z.literal(true).exactOptional(),
  atMs: wallSchema,
});
export type Source = z.infer<typeof sourceSchema>;

/** Writes that the home of `stamp` accepted in this span may be missing (R8). */
export const lossSchema = z.strictObject({
  machine: nameSchema,
  stamp: stampSchema,
  fromMs: wallSchema,
  untilMs: wallSchema,
});
export type Loss = z.infer<typeof lossSchema>;

/** The newest losses stay in the claim; the history of the machine that took it keeps them all. */
export const LOSSES_KEPT = 16;

/** A canary rollout or a split of `revision`, which runs on `machine` until `endedBy` is set. */
const claimedRolloutSchema = z.strictObject({
  revision: nameSchema,
  isSplit: z.boolean(),
  machine: nameSchema,
  endedBy: z.enum(['drain', 'failover']).exactOptional(),
});
export type ClaimedRollout = z.infer<typeof claimedRolloutSchema>;

/** The one record that says which boot may run a service. It is changed only by conditional writes. */
export const claimSchema = z.strictObject({
  schema: z.literal('idunn.claim/v1'),
  ...writeShape,
  service: nameSchema,
  stamp: stampSchema,
  /** `null`: the claim is open, and `source` says what was released. */
  home: runSchema.nullable(),
  /** The member that is to take the service next. */
  next: nameSchema.nullable(),
  /** The service was admitted under this stamp. */
  settled: z.boolean(),
  /** The digest of the package that was last admitted. */
  release: digestSchema,
  needs: needsSchema,
  /**
   * Format 2. A migration may have changed the data, so only this copy is known to fit `release` (R10). `null`: the
   * service is entering the region, and no copy fits yet.
   */
  pinned: copySchema.nullable().exactOptional(),
  /**
   * Format 2. The data's current schema, and the earlier ones that it migrated from. The stores may not record them.
   */
  schemas: z.strictObject({ current: z.string(), left: z.array(z.string()).max(64).readonly() }).exactOptional(),
  /** Format 3. A home ended during a migration of a database server. Only an operator starts the service (R10). */
  halfMigrated: z.literal(true).exactOptional(),
  /** Format 4. It only informs: `release` stays the old version until the promotion (I14). */
  rollout: claimedRolloutSchema.exactOptional(),
  /** `null` while the service still has its first home. */
  source: sourceSchema.nullable(),
  /** Only a service that is wanted `running` is started. One that is `held` stays where it is. */
  wanted: z.enum(['running', 'down', 'held', 'removed']),
  /** Members on which the program did not get ready since the release last changed. */
  avoid: z.array(nameSchema).max(64).readonly(),
  /** How often the claim was taken since the service was last admitted. */
  attempts: z.int().nonnegative(),
  /** How long the program's start took when it last arrived. */
  startMs: z.number().exactOptional(),
  /**
   * The time from the last take to the admission, or `null` if no single daemon saw both. The old home uses it to
   * compute how long the move held requests.
   */
  arrivalMs: z.number().nullable().exactOptional(),
  losses: z.array(lossSchema).max(LOSSES_KEPT).readonly(),
});
export type Claim = z.infer<typeof claimSchema>;

/** A claim before its write has an id. */
export type ClaimDraft = Omit<Claim, 'write'>;

/** A service that was removed leaves a claim without a home, so that its stamps never repeat. */
export const isRemoved = (claim: ClaimDraft): boolean => claim.home === null && claim.wanted === 'removed';

/** Whether the claim is that of a static site that is up, and has been admitted in the region. */
export const isServedEverywhere = ({ needs, wanted, settled, source }: ClaimDraft): boolean =>
  needs.isSite === true && (wanted === 'running' || wanted === 'held') && (settled || source !== null);

/** The needs that a claim may carry. Below format 4, a site is served only by its home. */
export const needsAt = (floor: number, { isSite, ...needs }: Needs): Needs =>
  isSite && floor >= FORMAT_4 ? { ...needs, isSite } : needs;

/** The needs of a release, made strict enough for the `next` one to write beside it. */
export const tightenedNeeds = ({ failsOverOnSilence, isSite, ...needs }: Needs, next: Needs): Needs => ({
  ...needs,
  ...(isSite && next.isSite && { isSite }),
  ...(failsOverOnSilence && next.failsOverOnSilence && next.hasServer === needs.hasServer && { failsOverOnSilence }),
  ...(next.beside && { beside: [...new Set([...(needs.beside ?? []), ...next.beside])] }),
});

/** What was lost when the claim got its present stamp. */
export const lossOfTake = ({ losses, stamp }: ClaimDraft): Loss | undefined =>
  losses.find((loss) => loss.stamp === stamp - 1);

export const isPinned = (claim: ClaimDraft): boolean => claim.pinned !== undefined;

export function unpinned(claim: Claim): Claim {
  const { pinned: _, ...rest } = claim;
  return rest;
}
