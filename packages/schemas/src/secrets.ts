import { SECRET_LIMIT_BYTES, SECRET_NAME, SECRET_NAME_RULE } from '@idunn/kernel/text';
import { z } from 'zod';
import { reasonShape } from './command.ts';

const name = z.string().regex(SECRET_NAME, `the name of a secret ${SECRET_NAME_RULE}`);
const value = z
  .base64()
  .refine((text) => Buffer.byteLength(text, 'base64') <= SECRET_LIMIT_BYTES, `at most ${SECRET_LIMIT_BYTES} bytes`);

/** The only document that contains secret values. No response does (F30). */
export const setSecretsRequest = z.strictObject({
  ...reasonShape,
  secrets: z
    // With `previous`, the secret gets its previous value again.
    .array(z.union([z.strictObject({ name, value }), z.strictObject({ name, previous: z.literal(true) })]))
    .min(1)
    .refine((all) => new Set(all.map((one) => one.name)).size === all.length, 'a name is given twice'),
  /** If true, only existing secrets may be set, and a name without a stored value is refused. */
  existing: z.boolean().optional(),
});
export type SetSecretsRequest = z.infer<typeof setSecretsRequest>;

export const removeSecretRequest = z.strictObject({ ...reasonShape, name });
export type RemoveSecretRequest = z.infer<typeof removeSecretRequest>;

export const rotateSecretKeyRequest = z.strictObject(reasonShape);
export type RotateSecretKeyRequest = z.infer<typeof rotateSecretKeyRequest>;

export const secretList = z.object({
  schema: z.literal('idunn.secrets/v1'),
  secrets: z.array(
    z.object({
      target: z.string(),
      name: z.string(),
      source: z.enum(['stored', 'file', 'command']),
      /** The binding takes the secret from this source. */
      bound: z.boolean(),
      /** This field and the next two are `null` if no value is stored. */
      version: z.int().nullable(),
      changedAt: z.string().nullable(),
      changedBy: z.string().nullable(),
    }),
  ),
});
export type SecretList = z.infer<typeof secretList>;

export const secretChanges = z.object({
  schema: z.literal('idunn.secret-changes/v1'),
  target: z.string(),
  changes: z.array(
    z.object({
      name: z.string(),
      change: z.enum(['created', 'changed', 'unchanged', 'removed']),
      version: z.int(),
      bound: z.boolean(),
      /** The admitted release reads the secret when it starts. */
      inUse: z.boolean(),
      /** The admitted targets that receive the secret as a credential. Omitted if there are none. */
      dependents: z.exactOptional(z.array(z.string())),
    }),
  ),
  /** Only for a live Compose project. An `up` of this ref replaces just the containers that use the new values. */
  ref: z.exactOptional(z.string()),
});
export type SecretChanges = z.infer<typeof secretChanges>;

export const secretKeyRotated = z.object({ schema: z.literal('idunn.secret-key/v1'), reencrypted: z.int() });
export type SecretKeyRotated = z.infer<typeof secretKeyRotated>;

/** What `idunn secret keygen` prints. `bound`: the binding names the secret already. */
export const deployKey = z.object({
  schema: z.literal('idunn.deploy-key/v1'),
  target: z.string(),
  name: z.string(),
  publicKey: z.string(),
  bound: z.boolean(),
});
export type DeployKey = z.infer<typeof deployKey>;
