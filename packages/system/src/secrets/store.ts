import { askedEntry, type Requester, WHOLE_FLEET } from '@idunn/authority';
import {
  type Clock,
  type HistoryDraft,
  type Json,
  type Mutation,
  type Outcome,
  ok,
  refusal,
  refused,
} from '@idunn/kernel';
import { deletionOf, type GivenSecrets, givenSecrets } from './given.ts';
import { decrypt, encrypt } from './machine-key.ts';
import { GIVEN_SECRET_KIND, keyIn, SECRET_KIND, type SecretRecord, type SecretValue, secretSchema } from './records.ts';
import { Vault, type VaultRecords } from './vault.ts';

/** The limit on stored secrets per target. */
export const SECRETS_LIMIT = 256;

export interface SecretChange {
  readonly name: string;
  readonly change: 'created' | 'changed' | 'unchanged' | 'removed';
  readonly version: number;
}

/** The secrets of each target, encrypted under the machine's key. A change and its history entry are one commit. */
export interface SecretStore {
  read(target: string, name: string): Promise<Outcome<Buffer>>;
  /** Lists the secrets of one target, or of all. */
  list(target?: string): Promise<readonly Omit<SecretRecord, 'schema' | 'encrypted'>[]>;
  /** Stores all of the values or none. */
  set(target: string, values: readonly SecretValue[], by: Requester): Promise<Outcome<readonly SecretChange[]>>;
  /** Stores only the values whose names are not set yet. */
  add(target: string, values: readonly SecretValue[], by: Requester): Promise<Outcome<readonly SecretChange[]>>;
  remove(target: string, name: string, by: Requester): Promise<Outcome<SecretChange>>;
  /** Removes all secrets of a target whose processes are gone, and returns their names. Safe to repeat. */
  removeAll(target: string, by: Requester, except?: readonly string[]): Promise<readonly string[]>;
  /** Replaces the machine's key, and returns how many secrets were re-encrypted. */
  rotateKey(by: Requester): Promise<Outcome<number>>;
  readonly given: GivenSecrets;
}

export interface SecretStoreOptions {
  /** Opened with `SECRET_KINDS`. */
  readonly records: VaultRecords;
  readonly keyFile: string;
  readonly clock: Clock;
}

export function createSecretStore({ records, keyFile, clock }: SecretStoreOptions): SecretStore {
  const vault = new Vault(records, keyFile);
  const stored = async (target?: string): Promise<readonly SecretRecord[]> =>
    (await vault.all(SECRET_KIND, target)).map(({ value }) => secretSchema.parse(value));
  const entry = (kind: string, subject: string, by: Requester, body: Record<string, Json>): HistoryDraft =>
    askedEntry(by, { kind, subject, atMs: clock.wallMs(), body });

  async function set(target: string, values: readonly SecretValue[], by: Requester): Promise<Outcome<SecretChange[]>> {
    const before = await stored(target);
    const count = new Set([...before, ...values].map(({ name }) => name)).size;
    if (count > SECRETS_LIMIT) {
      return refused(
        refusal('secrets-too-many', `${target} would have ${count} secrets; ${SECRETS_LIMIT} are allowed.`),
      );
    }
    const keys = await vault.keysToWrite();
    if (!keys.ok) return keys;
    const mutations: Mutation[] = [];
    const history: HistoryDraft[] = [];
    const changes = values.map(({ name, bytes }): SecretChange => {
      const key = keyIn(SECRET_KIND, target, name);
      const old = before.find((one) => one.name === name);
      if (old !== undefined && decrypt(keys.value, key, old.encrypted)?.equals(bytes) === true) {
        return { name, change: 'unchanged', version: old.version };
      }
      const version = (old?.version ?? 0) + 1;
      const changed = { version, changedAtMs: clock.wallMs(), changedBy: by.actor };
      const encrypted = encrypt(keys.value, key, bytes);
      mutations.push({ key, expect: 'any', next: { schema: 'idunn.secret/v1', target, name, encrypted, ...changed } });
      history.push(entry('secret.set', target, by, { name, version }));
      return { name, change: old === undefined ? 'created' : 'changed', version };
    });
    await vault.commit({ mutations, history });
    return ok(changes);
  }

  const remove = (secrets: readonly SecretRecord[], by: Requester): Promise<void> =>
    vault.commit({
      mutations: secrets.map(({ target, name }) => ({
        key: keyIn(SECRET_KIND, target, name),
        expect: 'any',
        next: null,
      })),
      history: secrets.map(({ target, name, version }) => entry('secret.removed', target, by, { name, version })),
    });

  return {
    read: (target, name) =>
      vault.inTurn(async () => {
        const record = await records.get(keyIn(SECRET_KIND, target, name));
        return record === null ? notSet(target, [name]) : vault.open(await vault.keys(), record);
      }),
    list: stored,
    set: (target, values, by) => vault.inTurn(() => set(target, values, by)),
    add: (target, values, by) =>
      vault.inTurn(async () => {
        const before = await stored(target);
        const fresh = values.filter(({ name }) => before.every((one) => one.name !== name));
        return fresh.length === 0 ? ok([]) : set(target, fresh, by);
      }),
    remove: (target, name, by) =>
      vault.inTurn(async () => {
        const secret = (await stored(target)).find((one) => one.name === name);
        if (secret === undefined) {
          const remedy = `Run idunn secret list ${target}.`;
          return refused(refusal('secret-not-set', `${target} has no stored secret ${name}.`, { remedy }));
        }
        await remove([secret], by);
        return ok({ name, change: 'removed', version: secret.version });
      }),
    removeAll: (target, by, except = []) =>
      vault.inTurn(async () => {
        const given = (await vault.all(GIVEN_SECRET_KIND)).filter(({ value }) => value['target'] === target);
        await vault.commit({ mutations: given.map(deletionOf) });
        const secrets = (await stored(target)).filter(({ name }) => !except.includes(name));
        await remove(secrets, by);
        return secrets.map(({ name }) => name);
      }),
    rotateKey: (by) => vault.inTurn(() => vault.rotateKey(entry('secret.key-rotated', WHOLE_FLEET, by, {}))),
    given: givenSecrets(vault),
  };
}

export function notSet(target: string, names: readonly string[]): Outcome<never> {
  const remedy = `Run ${names.map((name) => `idunn secret set ${target} ${name}`).join(' && ')}.`;
  return refused(refusal('secret-not-set', `${target} has no stored value for ${names.join(', ')}.`, { remedy }));
}
