import { jobProgressSchema } from '@idunn/authority';
import { z } from 'zod';
import { nameSchema, positionsSchema, stampSchema, wallSchema, writeShape } from './field-schemas.ts';

/** The progress of copying a home's data to the bucket. */
export const sendingSchema = z.strictObject({
  /** The bucket holds a restorable copy under this stamp. */
  whole: z.boolean(),
  /** The progress of a full copy in progress, if known. */
  percent: z.number().nullable(),
  positions: positionsSchema,
  /** `positions` cover everything committed before this time. It keeps rising while nothing is written. */
  untilMs: wallSchema.nullable(),
  /** For files that are copied at intervals: no store is overdue before this time. */
  dueMs: wallSchema.optional(),
  /** Format 3. `untilMs` for each kind of store, if the service has both. */
  byKind: z.strictObject({ databasesUntilMs: wallSchema, filesUntilMs: wallSchema }).exactOptional(),
  /** Format 4. For data that is copied in rounds: the time between two, and how long the last froze the service. */
  round: z.strictObject({ everyMs: z.number(), frozenMs: z.number() }).exactOptional(),
  /** Why the copying is stalled or must restart. */
  problem: z.string().max(4_096).nullable(),
});
export type Sending = z.infer<typeof sendingSchema>;

/** A service whose claim names this machine's current boot. */
export const hostedSchema = z.strictObject({
  service: nameSchema,
  stamp: stampSchema,
  /** The `write` of the claim as this member knows it. A member that knows a different one rereads the claim. */
  claim: nameSchema,
  state: z.enum(['arriving', 'serving', 'leaving', 'down', 'failing']),
  sending: sendingSchema.nullable(),
  /** The last move that arrived at this member, for `drain` and `status`. */
  arrival: z.strictObject({ startMs: z.number(), bytes: z.number() }).nullable(),
  /** Format 3. The progress of the service's jobs. */
  jobs: jobProgressSchema.exactOptional(),
  /** Format 4. The service sleeps. */
  asleep: z.literal(true).exactOptional(),
});
export type Hosted = z.infer<typeof hostedSchema>;

/** A copy that the member keeps of another member's service. */
export const followedSchema = z.strictObject({
  service: nameSchema,
  stamp: stampSchema,
  /** `ready`: the member is `next`, has this package installed, and its checked copy is at most 1 s behind. */
  state: z.enum(['fetching', 'warm', 'ready', 'unable']),
  release: nameSchema,
  /** The reason for `unable`. */
  problem: z.string().max(4_096).nullable(),
});
export type FollowedCopy = z.infer<typeof followedSchema>;

/** How far the member has come with the release of another member's static site. */
export const servedSiteSchema = z.strictObject({
  service: nameSchema,
  release: nameSchema,
  isServed: z.boolean(),
  problem: z.string().max(4_096).nullable(),
});
export type ServedSite = z.infer<typeof servedSiteSchema>;

/** What a service's clients experienced when it last left this member. */
export const cutSchema = z.strictObject({
  service: nameSchema,
  /** The stamp that was released. */
  stamp: stampSchema,
  cutMs: z.number(),
  /** Both are `null` if the router gave no count. */
  held: z.int().nonnegative().nullable(),
  failed: z.int().nonnegative().nullable(),
});
export type Cut = z.infer<typeof cutSchema>;

/** Data of a former home that holds writes which no copy has. It stays until a person dismisses it (R8). */
export const keptSchema = z.strictObject({
  service: nameSchema,
  stamp: stampSchema,
  path: z.string().max(4_096),
  /** The time of the data's last write. */
  lastWriteMs: wallSchema.nullable(),
});
export type Kept = z.infer<typeof keptSchema>;

/** What a member reports about its services. */
export const reportShape = {
  services: z.array(hostedSchema).max(1_000).readonly(),
  copies: z.array(followedSchema).max(1_000).readonly(),
  cuts: z.array(cutSchema).max(1_000).readonly(),
  kept: z.array(keptSchema).max(1_000).readonly(),
  /** Format 4. */
  sites: z.array(servedSiteSchema).max(1_000).readonly().exactOptional(),
};
export type BeatReport = z.infer<z.ZodObject<typeof reportShape>>;

/** The memory and disk that are really free now. `freeDiskBytes` is `null` if no disk has been read. */
const measuredSchema = z.strictObject({
  freeMemoryBytes: z.number(),
  freeDiskBytes: z.number().nullable(),
  /** Format 4. The memory that the region's services use on this machine. Absent while one is not measured. */
  servicesBytes: z.number().exactOptional(),
});
export type Measured = z.infer<typeof measuredSchema>;

/** The resources that a machine offers to the region. */
export const offerSchema = z.strictObject({
  memoryBytes: z.int().nonnegative(),
  /** The memory reserved by the machine's services outside the region. */
  reservedBytes: z.int().nonnegative(),
  /**
   * How many services the machine has outside the region, or with data that no move takes along. Scaling removes only a
   * machine that reports 0.
   */
  ownServices: z.int().nonnegative().exactOptional(),
  /** Only in a region of format 2. */
  measured: measuredSchema.exactOptional(),
  /** The interpreters and users that some claim needs and this machine lacks. */
  lacks: z.array(nameSchema).max(1_000).readonly(),
  /** An update of Idunn is in progress, so the member takes part in no move. */
  updating: z.boolean(),
});
export type Offer = z.infer<typeof offerSchema>;

/** A member's heartbeat. It only informs, and never grants anything (R4). */
export const beatSchema = z.strictObject({
  schema: z.literal('idunn.beat/v1'),
  ...writeShape,
  member: nameSchema,
  run: nameSchema,
  number: z.int().min(1),
  atMs: wallSchema,
  /** The region formats that the machine's daemon reads. */
  formats: z.array(z.int().min(1)).max(16).readonly(),
  offer: offerSchema,
  ...reportShape,
});
export type Beat = z.infer<typeof beatSchema>;
