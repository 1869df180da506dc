import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { openRecordStore, type SqliteRecordStore, systemClock } from '@idunn/kernel';
import { SECRET_KINDS, type SecretValue } from '../records.ts';
import { createSecretStore, type SecretStore, type SecretStoreOptions } from '../store.ts';

export const ADA = { actor: 'login:ada', tenant: 'local' } as const;

export const valuesOf = (values: Readonly<Record<string, string>>): readonly SecretValue[] =>
  Object.entries(values).map(([name, text]) => ({ name, bytes: Buffer.from(text) }));

export interface StoreBench extends SecretStoreOptions {
  readonly directory: string;
  readonly records: SqliteRecordStore;
  readonly store: SecretStore;
}

/** A secret store over real records in a directory of its own. */
export async function storeBench(t: TestContext): Promise<StoreBench> {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-secrets-'));
  const clock = systemClock();
  const records = await openRecordStore({ file: join(directory, 'records.sqlite'), kinds: SECRET_KINDS, clock });
  t.after(async () => {
    await records.close();
    rmSync(directory, { recursive: true });
  });
  const options = { records, keyFile: join(directory, 'secrets.key'), clock };
  return { ...options, directory, store: createSecretStore(options) };
}
