// Carries the services' secrets from a removed fleet to its next daemon, because the data that they open stays.
// The file holds their records as they are, so it is of no use without the machine's key.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { WHOLE_FLEET } from '@idunn/authority';
import { type Mutation, type Outcome, ok, refusal, refused, replaceFile } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { z } from 'zod';
import { decrypt } from './machine-key.ts';
import { previousValues } from './previous.ts';
import { keyIn, PREVIOUS_SECRET_KIND, previousName, previousSchema, SECRET_KIND, secretSchema } from './records.ts';
import type { Vault } from './vault.ts';

const fileSchema = z.object({
  schema: z.literal('idunn.kept-secrets/v1'),
  secrets: z.array(secretSchema),
  previous: z.array(previousSchema),
});

export interface KeptSecrets {
  /** Writes the secrets of all services to the file, if there are any. Returns their names by service. */
  save(file: string): Promise<Outcome<Record<string, string[]>>>;
  /** Stores the file's secrets that are not set, and deletes the file. Safe to repeat. A refusal leaves the file. */
  load(file: string): Promise<Outcome<null>>;
}

async function save(vault: Vault, file: string): ReturnType<KeptSecrets['save']> {
  const all = (await vault.all(SECRET_KIND)).map(({ value }) => secretSchema.parse(value));
  const secrets = all.filter(({ target }) => target !== WHOLE_FLEET);
  if (secrets.length === 0) return ok({});
  const names: Record<string, string[]> = {};
  const previous: unknown[] = [];
  for (const [target, own] of Map.groupBy(secrets, (secret) => secret.target)) {
    names[target] = own.map(({ name }) => name);
    previous.push(...(await previousValues(vault, target)).map(({ record }) => record.value));
  }
  const written = await replaceFile(file, JSON.stringify({ schema: 'idunn.kept-secrets/v1', secrets, previous }));
  return written.kind === 'durable' ? ok(names) : refused(refusal('files-unusable', `${file}: ${written.because}`));
}

async function load(vault: Vault, file: string): ReturnType<KeptSecrets['load']> {
  if (!existsSync(file)) return ok(null);
  const kept = await readFile(file, 'utf8')
    .then((text) => fileSchema.parse(JSON.parse(text)))
    .catch(() => null);
  if (kept === null) return refused(refusal('files-unusable', `${file} is unreadable or damaged.`));
  const keys = await vault.keys();
  if (!keys.ok) return keys;

  const mutations: Mutation[] = [];
  for (const secret of kept.secrets) {
    const { target, name } = secret;
    const key = keyIn(SECRET_KIND, target, name);
    if ((await vault.records.get(key)) !== null) continue;
    if (decrypt(keys.value, key, secret.encrypted) === null)
      return refused(refusal('secret-key-unusable', `${file} was encrypted with another key.`));
    // The secret comes last, because a repeat skips it together with its previous values.
    for (const next of kept.previous.filter((one) => one.target === target && one.name === name))
      mutations.push({ key: keyIn(PREVIOUS_SECRET_KIND, target, previousName(next)), expect: 'any', next });
    mutations.push({ key, expect: 'any', next: secret });
  }
  await vault.commit({ mutations });
  await removeTree(file);
  return ok(null);
}

export const keptSecrets = (vault: Vault): KeptSecrets => ({
  save: (file) => vault.inTurn(() => save(vault, file)),
  load: (file) => vault.inTurn(() => load(vault, file)),
});
