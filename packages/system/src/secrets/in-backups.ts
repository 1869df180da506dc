// Encrypts secrets for a service's backup. The backup is of no use for them without the machine's key.

import { type Outcome, ok, type RecordKey } from '@idunn/kernel';
import { decrypt, encrypt } from './machine-key.ts';
import type { SecretValue } from './records.ts';
import type { Vault } from './vault.ts';

/** Encrypted values by their names. */
export type EncryptedSecrets = Readonly<Record<string, string>>;

export interface BackupSecrets {
  encrypt(target: string, values: readonly SecretValue[]): Promise<Outcome<EncryptedSecrets>>;
  /** Leaves out each value that was not encrypted with this machine's key, for this target and this name. */
  decrypt(target: string, encrypted: EncryptedSecrets): Promise<readonly SecretValue[]>;
}

/** No record has this kind, so a value from a backup cannot pass for a record's, nor the reverse. */
const placeOf = (target: string, name: string): RecordKey => ({
  space: 'catalogue',
  kind: 'secret-in-backup',
  id: `${target}/${name}`,
});

export const backupSecrets = (vault: Vault): BackupSecrets => ({
  encrypt: (target, values) =>
    vault.inTurn(async () => {
      const keys = await vault.keysToWrite();
      if (!keys.ok) return keys;
      const entries = values.map(({ name, bytes }) => [name, encrypt(keys.value, placeOf(target, name), bytes)]);
      return ok(Object.fromEntries(entries));
    }),
  decrypt: (target, encrypted) =>
    vault.inTurn(async () => {
      const keys = await vault.keys();
      return Object.entries(encrypted).flatMap(([name, text]) => {
        const bytes = keys.ok ? decrypt(keys.value, placeOf(target, name), text) : null;
        return bytes === null ? [] : { name, bytes };
      });
    }),
});
