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

export const SECRET_KINDS: readonly RecordKind[] = [SECRET_KIND, GIVEN_SECRET_KIND];

export const keyIn = ({ space, kind }: RecordKind, owner: string, name: string): RecordKey => ({
  space,
  kind,
  id: `${owner}/${name}`,
});
