import type { RecordKey, RecordKind } from '@idunn/kernel';
import { z } from 'zod';

export interface SecretValue {
  readonly name: string;
  readonly bytes: Buffer;
}

const common = {
  target: z.string(),
  name: z.string(),
  /** Nonce, tag and ciphertext of AES-256-GCM, in base64. */
  encrypted: z.string(),
};

export const secretSchema = z.strictObject({
  schema: z.literal('idunn.secret/v1'),
  ...common,
  /** Starts at 1 and rises with each new value. */
  version: z.int().positive(),
  changedAtMs: z.number(),
  changedBy: z.string(),
});
export type SecretRecord = z.infer<typeof secretSchema>;

/** A value that an activation was given. It outlives the runtime directory, as the activation's log does. */
export const givenSchema = z.strictObject({ schema: z.literal('idunn.given-secret/v1'), ...common });

/** A value that was replaced by one that has yet to prove itself. */
export const previousSchema = z.strictObject({
  schema: z.literal('idunn.previous-secret/v1'),
  ...common,
  version: z.int().positive(),
  /** The activations, transactions and operations that get this value, the latest last. */
  users: z.array(z.string()),
});
export type PreviousRecord = z.infer<typeof previousSchema>;

/** The name under which a launch reads a previous value. No secret has `@` in its name. */
export const previousName = ({ name, version }: Pick<PreviousRecord, 'name' | 'version'>): string =>
  `${name}@${version}`;

/** The secret's own name, if given the name of one of its previous values. */
export const currentName = (name: string): string => name.replace(/@\d+$/, '');

/** Ids are `TARGET/NAME`. */
export const SECRET_KIND: RecordKind = {
  space: 'catalogue',
  kind: 'secret',
  versions: { 'idunn.secret/v1': secretSchema },
};

/** Ids are `ACTIVATION/NAME`. */
export const GIVEN_SECRET_KIND: RecordKind = {
  space: 'journal',
  kind: 'given-secret',
  versions: { 'idunn.given-secret/v1': givenSchema },
};

/** Ids are `TARGET/NAME@VERSION`. */
export const PREVIOUS_SECRET_KIND: RecordKind = {
  space: 'catalogue',
  kind: 'previous-secret',
  versions: { 'idunn.previous-secret/v1': previousSchema },
};

export const SECRET_KINDS: readonly RecordKind[] = [SECRET_KIND, GIVEN_SECRET_KIND, PREVIOUS_SECRET_KIND];

export const keyIn = ({ space, kind }: RecordKind, owner: string, name: string): RecordKey => ({
  space,
  kind,
  id: `${owner}/${name}`,
});
