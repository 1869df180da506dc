import { type KeyFile, ok, refusal, refused } from '@idunn/kernel';
import type { SecretsPort } from '@idunn/machine';
import { currentName, notSet, openBox, type StoredSecrets } from '@idunn/system';

/**
 * Keeps the stored secrets that the daemon sends. Memory is enough, because the daemon resends them before each use.
 */
export function receiveSecrets({ record, signingKey }: KeyFile) {
  const byTarget = new Map<string, Map<string, Buffer>>();
  const store: StoredSecrets = {
    async read(target, name) {
      const values = byTarget.get(target);
      // A new agent recalls what its projects run with under the secrets' own names, even if those are previous values.
      const value = values?.get(name) ?? values?.get(currentName(name));
      return value === undefined ? notSet(target, [name]) : ok(value);
    },
    list: async (target) => [...(byTarget.get(target)?.keys() ?? [])].map((name) => ({ name })),
  };
  const port: SecretsPort = {
    async give(_target, secrets) {
      for (const { storedFor, name, box } of secrets) {
        const values = byTarget.get(storedFor) ?? new Map<string, Buffer>();
        byTarget.set(storedFor, values);
        values.delete(name);
        if (box === null) continue;
        const opened = openBox(record.publicKey, signingKey.privateKey, box);
        if (opened === null) {
          return refused(refusal('secret-key-unusable', `The secret ${name} was not encrypted to this machine’s key.`));
        }
        values.set(name, Buffer.from(opened, 'base64'));
      }
      return ok('kept');
    },
  };
  return {
    store,
    port,
    /** Takes over the values that the last agent had received. */
    recall: (target: string, values: Map<string, Buffer>): void => void byTarget.set(target, values),
    forget: (target: string): void => void byTarget.delete(target),
  };
}
