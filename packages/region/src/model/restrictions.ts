import type { RecordKind } from '@idunn/kernel';
import { z } from 'zod';
import { digestSchema, nameSchema, writeShape } from './field-schemas.ts';

/** One revocation, freeze or policy. A lifted one keeps its entry, so that a member that was away learns of that. */
const restrictionSchema = z.strictObject({
  text: z.string(),
  /** Of two independent changes, the stricter wins. `null`: they cannot be compared, so an operator must choose. */
  strictness: z.int().nullable(),
});
export type RestrictionState = z.infer<typeof restrictionSchema>;

/** The restrictions that apply to every member. They are one record, so that one request reads them all. */
export const restrictionsSchema = z.strictObject({
  schema: z.literal('idunn.restrictions/v1'),
  ...writeShape,
  /** The id of the write that created the record. It changes if the record is deleted and created again. */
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
