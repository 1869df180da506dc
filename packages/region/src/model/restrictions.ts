import type { RecordKind } from '@idunn/kernel';
import { z } from 'zod';
import { digestSchema, nameSchema, writeShape } from './field-schemas.ts';

/** The state of one build, freeze or policy. One that is lifted stays, so that a member that was away learns of it. */
const restrictionSchema = z.strictObject({
  text: z.string(),
  /** Of two independent changes, the stricter wins. `null`: they cannot be compared, so an operator must choose. */
  strictness: z.int().nullable(),
});
export type RestrictionState = z.infer<typeof restrictionSchema>;

/** What holds on every member. It is one record, so that a taker reads all of it with one request. */
export const restrictionsSchema = z.strictObject({
  schema: z.literal('idunn.restrictions/v1'),
  ...writeShape,
  /** The write that created the record. A record that was deleted and sent again has another. */
  origin: z.exactOptional(nameSchema),
  /** By `KIND/ID`. A member keeps the entries of kinds that it does not know. */
  entries: z.record(nameSchema, restrictionSchema),
});
export type SharedRestrictions = Readonly<Record<string, RestrictionState>>;

const agreedSchema = z.strictObject({
  schema: z.literal('idunn.restriction-agreed/v1'),
  origin: z.exactOptional(nameSchema),
  digest: digestSchema,
});
export type AgreedRestriction = z.infer<typeof agreedSchema>;

/**
 * The text of a restriction that this machine and the bucket last had in common. A fleet's backup holds this record
 * with the restriction, so a restored text does not look like a new change.
 */
export const AGREED_KIND: RecordKind = {
  space: 'journal',
  kind: 'restriction-agreed',
  versions: { 'idunn.restriction-agreed/v1': agreedSchema },
};
