import { z } from 'zod';
import { nameSchema, writeShape } from './field-schemas.ts';

/** Adds calls between members, restrictions, measured room, and `pinned` and `schemas` in a claim. */
export const FORMAT_2 = 2;
/**
 * Adds the progress of jobs, the age of a copy for each kind of store, services with a database server, static sites,
 * maintenance mode, and dependencies between services.
 */
export const FORMAT_3 = 3;
/**
 * Adds Compose projects, added servers, copies of blocks, sleep, sites that every member serves, rollouts, and the
 * memory that services use.
 */
export const FORMAT_4 = 4;
/** The newest format of the bucket's records. A new region starts with it. */
export const REGION_FORMAT: number = FORMAT_4;
/** The formats in which this version can take part. */
export const REGION_FORMATS: readonly number[] = [1, FORMAT_2, FORMAT_3, REGION_FORMAT];

export const sharesFormat = (formats: readonly number[]): boolean => formats.some((f) => REGION_FORMATS.includes(f));

export const regionSchema = z.strictObject({
  schema: z.literal('idunn.region/v1'),
  ...writeShape,
  name: nameSchema,
  /** The version floor: a daemon that lacks this format takes no part, and nobody writes a newer one. It only rises. */
  format: z.int().min(1),
});
export type RegionRecord = z.infer<typeof regionSchema>;

export const memberSchema = z.strictObject({
  schema: z.literal('idunn.member/v1'),
  ...writeShape,
  name: nameSchema,
  /** The raw public key, in base64, with which the machine signs the builds that it exports. */
  key: nameSchema,
  /** Identifies the hardware or the cloud instance. A copied disk has the same key but a different identity. */
  identity: nameSchema,
  /** Where the other members reach its router, as `HOST:PORT`. */
  address: nameSchema,
  run: nameSchema,
  wanted: z.enum(['active', 'draining', 'left']),
  /** Scaling started this member's drain, and removes the machine afterwards. */
  isSpare: z.literal(true).exactOptional(),
  /** Requested moves away from this member. `to` is the destination, or `null` for the best member. */
  moves: z
    .array(z.strictObject({ service: nameSchema, stamp: z.int().min(1), to: nameSchema.nullable() }))
    .max(1_000)
    .readonly(),
});
export type RegionMember = z.infer<typeof memberSchema>;
