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
  type StoredRecord,
} from '@idunn/kernel';
import { deletionOf, type GivenSecrets, givenSecrets } from './given.ts';
import { backupSecrets, type SecretsInBackups } from './in-backups.ts';
import { type KeptSecrets, keptSecrets } from './kept.ts';
import { decrypt, encrypt } from './machine-key.ts';
import { keeping, type PreviousSecrets, previousSecrets, previousValues, type SecretUsers } from './previous.ts';
import {
  currentName,
  GIVEN_SECRET_KIND,
  keyIn,
  PREVIOUS_SECRET_KIND,
  SECRET_KIND,
  type SecretRecord,
  type SecretValue,
  secretSchema,
} from './records.ts';
import { Vault, type VaultRecords } from './vault.ts';

/** The limit on stored secrets per target. */
export const SECRETS_LIMIT = 256;

const NO_USERS: SecretUsers = { live: [], admissions: [] };

export interface SecretChange {
  readonly name: string;
  readonly change: 'created' | 'changed' | 'unchanged' | 'removed';
  readonly version: number;
}

/** The secrets of each target, encrypted under the machine's key. A change and its history entry are one commit. */
export interface SecretStore {
  /** Also reads a previous value by its name. If that is no longer kept, returns the current one. */
  read(target: string, name: string): Promise<Outcome<Buffer>>;
  /** Lists the secrets of one target, or of all. */
  list(target?: string): Promise<readonly Omit<SecretRecord, 'schema' | 'encrypted'>[]>;
  /** Stores all of the values or none. A running version keeps the values that it has. */
  set(target: string, values: readonly SecretValue[], by: Requester): Promise<Outcome<readonly SecretChange[]>>;
  /** Like `set`, but no earlier value of these secrets is ever read again. */
  rotate(target: string, values: readonly SecretValue[], by: Requester): Promise<Outcome<readonly SecretChange[]>>;
  /** Like `set`, for a target that has not run on this machine. Each replaced value stays as a previous one. */
  carryOver(target: string, values: readonly SecretValue[], by: Requester): Promise<Outcome<readonly SecretChange[]>>;
  /** Stores only the values whose names are not set yet. */
  add(target: string, values: readonly SecretValue[], by: Requester): Promise<Outcome<readonly SecretChange[]>>;
  remove(target: string, name: string, by: Requester): Promise<Outcome<SecretChange>>;
  /**
   * Removes all secrets of a target whose processes are gone, and returns their names. Those in `except` stay, with
   * their previous values. Safe to repeat.
   */
  removeAll(target: string, by: Requester, except?: readonly string[]): Promise<readonly string[]>;
  /** Replaces the machine's key, and returns how many secrets were re-encrypted. */
  rotateKey(by: Requester): Promise<Outcome<number>>;
  readonly given: GivenSecrets;
  readonly inBackups: SecretsInBackups;
  readonly kept: KeptSecrets;
  readonly previous: PreviousSecrets;
}

export interface SecretStoreOptions {
  /** Opened with `SECRET_KINDS`. */
  readonly records: VaultRecords;
  readonly keyFile: string;
  readonly clock: Clock;
  /** Who runs with a target's secrets, and which of them. If omitted, no previous value is kept. */
  readonly usersOf?: (target: string) => Promise<SecretUsers & { readonly names: readonly string[] }>;
}

export function createSecretStore({ records, keyFile, clock, usersOf }: SecretStoreOptions): SecretStore {
  const vault = new Vault(records, keyFile);
  const stored = async (target?: string): Promise<readonly SecretRecord[]> =>
    (await vault.all(SECRET_KIND, target)).map(({ value }) => secretSchema.parse(value));
  const entry = (kind: string, subject: string, by: Requester, body: Record<string, Json>): HistoryDraft =>
    askedEntry(by, { kind, subject, atMs: clock.wallMs(), body });

  async function set(
    target: string,
    values: readonly SecretValue[],
    by: Requester,
    mode: 'set' | 'rotate' | 'carry-over' = 'set',
  ): Promise<Outcome<SecretChange[]>> {
    const before = await stored(target);
    const count = new Set([...before, ...values].map(({ name }) => name)).size;
    if (count > SECRETS_LIMIT) {
      return refused(
        refusal('secrets-too-many', `${target} would have ${count} secrets; ${SECRETS_LIMIT} are allowed.`),
      );
    }
    const keys = await vault.keysToWrite();
    if (!keys.ok) return keys;
    const users = mode === 'set' ? await usersOf?.(target) : undefined;
    const previous = await previousValues(vault, target);
    const mutations: Mutation[] = [];
    const history: HistoryDraft[] = [];
    const changes = values.map(({ name, bytes }): SecretChange => {
      const key = keyIn(SECRET_KIND, target, name);
      const old = before.find((one) => one.name === name);
      const oldBytes = old === undefined ? null : decrypt(keys.value, key, old.encrypted);
      const kept = previous.filter((one) => one.name === name);
      if (mode === 'rotate') mutations.push(...kept.map(({ record }) => deletionOf(record)));
      if (old !== undefined && oldBytes !== null) {
        const { version } = old;
        if (oldBytes.equals(bytes)) return { name, change: 'unchanged', version };
        const replaced = { target, name, version, bytes: oldBytes };
        if (mode === 'carry-over' || users?.names.includes(name))
          mutations.push(...keeping(keys.value, replaced, users ?? NO_USERS, kept));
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

  const remove = (secrets: readonly SecretRecord[], copies: readonly StoredRecord[], by: Requester): Promise<void> =>
    vault.commit({
      mutations: [
        ...copies.map(deletionOf),
        ...secrets.map(
          ({ target, name }): Mutation => ({ key: keyIn(SECRET_KIND, target, name), expect: 'any', next: null }),
        ),
      ],
      history: secrets.map(({ target, name, version }) => entry('secret.removed', target, by, { name, version })),
    });

  return {
    read: (target, name) =>
      vault.inTurn(async () => {
        const own = currentName(name);
        const previous = own === name ? null : await records.get(keyIn(PREVIOUS_SECRET_KIND, target, name));
        const opened = previous && vault.open(await vault.keys(), previous);
        if (opened?.ok === true) return opened;
        const record = await records.get(keyIn(SECRET_KIND, target, own));
        return record === null ? notSet(target, [own]) : vault.open(await vault.keys(), record);
      }),
    list: stored,
    set: (target, values, by) => vault.inTurn(() => set(target, values, by)),
    rotate: (target, values, by) => vault.inTurn(() => set(target, values, by, 'rotate')),
    carryOver: (target, values, by) => vault.inTurn(() => set(target, values, by, 'carry-over')),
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
        const previous = (await vault.all(PREVIOUS_SECRET_KIND, target)).filter(({ value }) => value['name'] === name);
        await remove([secret], previous, by);
        return ok({ name, change: 'removed', version: secret.version });
      }),
    removeAll: (target, by, except = []) =>
      vault.inTurn(async () => {
        const given = (await vault.all(GIVEN_SECRET_KIND)).filter(({ value }) => value['target'] === target);
        const secrets = (await stored(target)).filter(({ name }) => !except.includes(name));
        const previous = (await previousValues(vault, target)).filter(({ name }) => !except.includes(name));
        await remove(secrets, [...given, ...previous.map(({ record }) => record)], by);
        return secrets.map(({ name }) => name);
      }),
    rotateKey: (by) => vault.inTurn(() => vault.rotateKey(entry('secret.key-rotated', WHOLE_FLEET, by, {}))),
    given: givenSecrets(vault),
    previous: previousSecrets(vault, async (target) => (await usersOf?.(target)) ?? NO_USERS),
    inBackups: backupSecrets(vault),
    kept: keptSecrets(vault),
  };
}

export function notSet(target: string, names: readonly string[]): Outcome<never> {
  const remedy = `Run ${names.map((name) => `idunn secret set ${target} ${name}`).join(' && ')}.`;
  return refused(refusal('secret-not-set', `${target} has no stored value for ${names.join(', ')}.`, { remedy }));
}
