import { type Mutation, type Outcome, ok, type StoredRecord } from '@idunn/kernel';
import { encrypt } from './machine-key.ts';
import { GIVEN_SECRET_KIND, givenSchema, keyIn, type SecretValue } from './records.ts';
import type { Vault } from './vault.ts';

export const deletionOf = ({ key }: StoredRecord): Mutation => ({ key, expect: 'any', next: null });

/** The secrets given to activations, stored encrypted until their logs are redacted (F30). */
export interface GivenSecrets {
  keep(target: string, activation: string, values: readonly SecretValue[]): Promise<Outcome<'kept'>>;
  of(activation: string): Promise<Outcome<readonly SecretValue[]>>;
  forget(activation: string): Promise<void>;
}

export const givenSecrets = (vault: Vault): GivenSecrets => ({
  keep: (target, activation, values) =>
    vault.inTurn(async () => {
      const keys = await vault.keysToWrite();
      if (!keys.ok) return keys;
      const mutations = values.map(({ name, bytes }): Mutation => {
        const key = keyIn(GIVEN_SECRET_KIND, activation, name);
        const encrypted = encrypt(keys.value, key, bytes);
        return { key, expect: 'any', next: { schema: 'idunn.given-secret/v1', target, name, encrypted } };
      });
      await vault.commit({ mutations });
      return ok('kept');
    }),
  of: (activation) =>
    vault.inTurn(async () => {
      const values: SecretValue[] = [];
      const records = await vault.all(GIVEN_SECRET_KIND, activation);
      const keys = records.length === 0 ? ok([]) : await vault.keys();
      for (const record of records) {
        const bytes = vault.open(keys, record);
        if (!bytes.ok) return bytes;
        values.push({ name: givenSchema.parse(record.value).name, bytes: bytes.value });
      }
      return ok(values);
    }),
  forget: (activation) =>
    vault.inTurn(async () => {
      await vault.commit({ mutations: (await vault.all(GIVEN_SECRET_KIND, activation)).map(deletionOf) });
    }),
});
