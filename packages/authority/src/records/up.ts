import { z } from 'zod';
import { acceptShape, digestSchema, nameSchema } from './fields.ts';

/** `allowBreaking` is the digest of the one pair of contract documents between which a breaking change is allowed. */
const allowance = { allowBreaking: z.exactOptional(digestSchema) };

export const upRequestSchema = z.strictObject({
  kind: z.literal('up'),
  ref: nameSchema.nullable(),
  /** Artifacts that were built outside Idunn. `url` is `null` for an uploaded artifact. */
  artifacts: z.exactOptional(
    z.array(z.strictObject({ id: nameSchema, sha256: digestSchema, url: z.string().max(2_048).nullable() })).max(256),
  ),
  /** Dependents that are deployed next, so that this release may drop what their admitted releases need. */
  movesWith: z.exactOptional(z.array(nameSchema).max(1_024).readonly()),
  /** By an image's name: the `REPOSITORY@DIGEST` of a followed tag's update, or the id that a moved tag names. */
  images: z.exactOptional(z.record(z.string(), z.string())),
  /** The build of a staging service, which is deployed in place of a new one. */
  promoted: z.exactOptional(z.strictObject({ from: nameSchema, build: digestSchema })),
  /** Cached steps run again. */
  noCache: z.exactOptional(z.literal(true)),
  /** Gives up the target's previous state, and uses whatever its root holds now. */
  newState: z.exactOptional(z.literal(true)),
  /** The migration runs although Idunn could not undo it. */
  withoutUndo: z.exactOptional(z.literal(true)),
  /** The PostgreSQL in a container of the service may be dumped, and loaded into a newer major version. */
  upgradeDatabase: z.exactOptional(z.literal(true)),
  /** What the inspection of the copy finds only warns. */
  deployAnyway: z.exactOptional(z.literal(true)),
  /** The deployment ends after its rehearsal, and its release waits for a look. */
  look: z.exactOptional(z.literal(true)),
  /** Deploys this waiting release, but only in place of the release that was live at its rehearsal. */
  goLive: z.exactOptional(z.strictObject({ release: digestSchema, replaces: digestSchema })),
  /** The release serves this percentage of the traffic beside the live one, until an operator ends that. */
  split: z.exactOptional(z.number()),
  ...allowance,
  ...acceptShape,
});
export type UpRequest = z.infer<typeof upRequestSchema>;

export const rollbackRequestSchema = z.strictObject({
  kind: z.literal('rollback'),
  to: nameSchema.nullable(),
  ...allowance,
  ...acceptShape,
});
