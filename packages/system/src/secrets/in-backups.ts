// Encrypts secrets for a service's backup. The backup is of no use for them without the machine's key.

import { randomBytes, scrypt } from 'node:crypto';
import type { RecordKey } from '@idunn/kernel';
import { decrypt, encrypt } from './machine-key.ts';
import type { SecretValue } from './records.ts';
import type { Vault } from './vault.ts';

/**
 * `CIPHERTEXT:SALT:HASH` by name, each part in base64. The hash lets a machine without the key see that it has the same
 * value. The ciphertext is empty for a value that the backup lacks, and a value that is not random has only that.
 */
export type EncryptedSecrets = Readonly<Record<string, string>>;

export interface SecretsInBackups {
  /** Only a value that `isRandom` gets a hash, because a hash would confirm the guess of a weak one. */
  encrypt(target: string, values: readonly (SecretValue & { readonly isRandom: boolean })[]): Promise<EncryptedSecrets>;
  /** Leaves out each value that was not encrypted with this machine's key, for this target and this name. */
  decrypt(target: string, encrypted: EncryptedSecrets): Promise<readonly SecretValue[]>;
  /** Whether the backup has this value under its name. That needs no key. */
  matches(encrypted: EncryptedSecrets, value: SecretValue): Promise<boolean>;
}

/**
 * What all values of one backup may take, because its manifest's size is limited. The smallest come first, so only a
 * large value that an operator has set in place of a generated one can be left out.
 */
const VALUES_LIMIT_BYTES = 70_000;
const SALT_BYTES = 9;
const HASH = { bytes: 4, cost: 2_048 } as const;

const hashOf = (bytes: Buffer, salt: string): Promise<string> =>
  new Promise((resolve, reject) =>
    scrypt(bytes, salt, HASH.bytes, { cost: HASH.cost }, (error, hash) =>
      error ? reject(error) : resolve(hash.toString('base64')),
    ),
  );

/** No record has this kind, so a value from a backup cannot pass for a record's, nor the reverse. */
const placeOf = (target: string, name: string): RecordKey => ({
  space: 'catalogue',
  kind: 'secret-in-backup',
  id: `${target}/${name}`,
});

export const backupSecrets = (vault: Vault): SecretsInBackups => ({
  async encrypt(target, values) {
    const keys = await vault.inTurn(() => vault.keys());
    let leftBytes = VALUES_LIMIT_BYTES;
    const entries = values
      .toSorted((a, b) => a.bytes.length - b.bytes.length)
      .map(async ({ name, bytes, isRandom }) => {
        leftBytes -= bytes.length;
        const isHeld = leftBytes >= 0 && keys.ok && keys.value.length > 0;
        const ciphertext = isHeld ? encrypt(keys.value, placeOf(target, name), bytes) : '';
        if (!isRandom) return [name, ciphertext];
        const salt = randomBytes(SALT_BYTES).toString('base64');
        return [name, `${ciphertext}:${salt}:${await hashOf(bytes, salt)}`];
      });
    return Object.fromEntries(await Promise.all(entries));
  },
  async decrypt(target, encrypted) {
    const keys = await vault.inTurn(() => vault.keys());
    return Object.entries(encrypted).flatMap(([name, text]) => {
      const [ciphertext = ''] = text.split(':');
      const bytes = keys.ok ? decrypt(keys.value, placeOf(target, name), ciphertext) : null;
      return bytes === null ? [] : { name, bytes };
    });
  },
  async matches(encrypted, { name, bytes }) {
    const [, salt, hash] = encrypted[name]?.split(':') ?? [];
    return salt !== undefined && (await hashOf(bytes, salt)) === hash;
  },
});
