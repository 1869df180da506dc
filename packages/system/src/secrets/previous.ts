// Keeps the value that a secret had until the new one has proven itself, so that a wrong value can be taken back.

import type { PreviousSecretsPort } from '@idunn/authority';
import type { Mutation, StoredRecord } from '@idunn/kernel';
import { deletionOf } from './given.ts';
import { decrypt, encrypt, type MachineKeys } from './machine-key.ts';
import {
  keyIn,
  PREVIOUS_SECRET_KIND,
  type PreviousRecord,
  previousName,
  previousSchema,
  SECRET_KIND,
  type SecretValue,
} from './records.ts';
import type { Vault } from './vault.ts';

/** The limit on the users of one value. A restart adds one, and the one that has waited longest is dropped. */
const USERS_LIMIT = 256;
/** The limit on the previous values of one secret. */
export const PREVIOUS_LIMIT = 4;

/** Who has the current value of a secret. */
export interface SecretUsers {
  /** The activations that run, or are being restarted. */
  readonly live: readonly string[];
  /** The transactions that admitted the versions to which an automatic rollback may go, the latest first. */
  readonly admissions: readonly string[];
}

export interface PreviousValue extends SecretValue {
  /** The live version runs with it, or the last version did. */
  readonly isInUse: boolean;
}

/** `unsettled`: it is not known which values the service will go on with. */
export type SecretsStanding = 'unsettled' | 'unproven' | 'proven';

export interface PreviousSecrets extends PreviousSecretsPort {
  has(target: string): Promise<boolean>;
  /** Whether the secret has gone back to the previous value that the service runs with. */
  hasGoneBack(target: string, name: string): Promise<boolean>;
  /**
   * The previous values that differ from the current ones. A secret's first is the one to go back to: the one in use,
   * or else the oldest, which is the last that has passed a watch.
   */
  values(target: string): Promise<readonly PreviousValue[]>;
  /**
   * Deletes the previous values that no activation uses, if the live version is proven. Returns whether any of them
   * has to wait for that.
   */
  forgetUnused(target: string, standing: () => Promise<SecretsStanding>): Promise<boolean>;
  forgetAll(target: string): Promise<void>;
}

type Previous = PreviousRecord & { readonly record: StoredRecord };

/** The previous values of a target's secrets, the oldest first. */
export const previousValues = async (vault: Vault, target: string): Promise<readonly Previous[]> =>
  (await vault.all(PREVIOUS_SECRET_KIND, target))
    .map((record) => ({ ...previousSchema.parse(record.value), record }))
    .toSorted((a, b) => a.version - b.version);

/** The activations that run, or else the version that ran last. After a removal or on a new server, none is known. */
const lastUsers = ({ live, admissions }: SecretUsers): readonly string[] =>
  live.length > 0 ? live : admissions.slice(0, 1);

const isUsedBy = ({ users }: Previous, some: readonly string[]): boolean => some.some((one) => users.includes(one));

/**
 * The writes that keep a replaced value. `kept` has the same secret's previous values. Whoever uses one of those stays
 * with it, and the oldest is never dropped, so further wrong values do not displace the one that works.
 */
export function keeping(
  keys: MachineKeys,
  { bytes, ...secret }: Pick<PreviousRecord, 'target' | 'name' | 'version'> & { readonly bytes: Buffer },
  { live, admissions }: SecretUsers,
  kept: readonly Previous[],
): readonly Mutation[] {
  const isNew = (user: string): boolean => kept.every(({ users }) => !users.includes(user));
  const last = lastUsers({ live, admissions });
  if (last.length > 0 && !last.some(isNew)) return [];
  const key = keyIn(PREVIOUS_SECRET_KIND, secret.target, previousName(secret));
  const users = [...admissions, ...live].filter(isNew);
  const next = { schema: 'idunn.previous-secret/v1', ...secret, encrypted: encrypt(keys, key, bytes), users };
  const surplus = kept
    .slice(1)
    .toReversed()
    .slice(PREVIOUS_LIMIT - 2);
  return [...surplus.map(({ record }) => deletionOf(record)), { key, expect: 'any', next }];
}

export function previousSecrets(vault: Vault, usersOf: (target: string) => Promise<SecretUsers>): PreviousSecrets {
  const usedBy = async (target: string, user: string): Promise<readonly Previous[]> =>
    (await previousValues(vault, target)).filter(({ users }) => users.includes(user));

  /** A provider accepts only the credentials that it runs with, so its dependents get those. */
  async function acceptedBy(provider: string): Promise<readonly Previous[]> {
    const kept = await previousValues(vault, provider);
    const live = kept.length === 0 ? [] : (await usersOf(provider)).live;
    return kept.filter((one) => isUsedBy(one, live));
  }

  async function values(target: string): Promise<readonly (PreviousValue & { isCurrent: boolean })[]> {
    const kept = await previousValues(vault, target);
    const keys = kept.length === 0 ? null : await vault.keys();
    if (!keys?.ok) return [];
    const last = lastUsers(await usersOf(target));
    const found: (PreviousValue & { isCurrent: boolean })[] = [];
    for (const one of kept) {
      const record = await vault.records.get(keyIn(SECRET_KIND, target, one.name));
      const [current, bytes] = [record && vault.open(keys, record), decrypt(keys.value, one.record.key, one.encrypted)];
      if (bytes === null) continue;
      const isCurrent = current?.ok === true && current.value.equals(bytes);
      found.push({ name: one.name, bytes, isInUse: isUsedBy(one, last), isCurrent });
    }
    return found.toSorted((a, b) => Number(b.isInUse) - Number(a.isInUse));
  }

  async function forgetUnused(target: string, readStanding: () => Promise<SecretsStanding>): Promise<boolean> {
    // Read the activations first. A deployment that is admitted afterwards then shows as unproven.
    const { live, admissions } = await usersOf(target);
    const unused = (await previousValues(vault, target)).filter((one) => !isUsedBy(one, live));
    if (live.length === 0 || unused.length === 0) return false;
    const standing = await readStanding();
    if (standing === 'proven') await vault.commit({ mutations: unused.map(({ record }) => deletionOf(record)) });
    if (standing !== 'unproven') return standing === 'unsettled';
    // A restart has given the live version the new value. The old one may be revoked, so no rollback gets it again.
    const replaced = unused.filter((one) => isUsedBy(one, admissions.slice(0, 1)));
    await vault.commit({
      mutations: replaced.map(({ record: { key, value } }) => ({ key, expect: 'any', next: { ...value, users: [] } })),
    });
    return true;
  }

  return {
    values: (target) =>
      vault.inTurn(async () => (await values(target)).flatMap(({ isCurrent, ...one }) => (isCurrent ? [] : one))),
    has: async (target) => (await previousValues(vault, target)).length > 0,
    hasGoneBack: (target, name) =>
      vault.inTurn(async () => (await values(target)).some((one) => one.name === name && one.isInUse && one.isCurrent)),
    async planFor(plan, user) {
      const owners = new Set(plan.launch.secrets.flatMap((secret) => ('storedFor' in secret ? secret.storedFor : [])));
      const reads = [...owners].map((owner) => (owner === plan.target ? usedBy(owner, user) : acceptedBy(owner)));
      const used = (await Promise.all(reads)).flat();
      const secrets = plan.launch.secrets.map((secret) => {
        if (!('storedFor' in secret)) return secret;
        const { storedFor, storedAs = secret.name } = secret;
        const previous = used.find(({ target, name }) => target === storedFor && name === storedAs);
        return previous === undefined ? secret : { ...secret, storedAs: previousName(previous) };
      });
      const isSame = secrets.every((secret, at) => secret === plan.launch.secrets[at]);
      return isSame ? plan : { ...plan, launch: { ...plan.launch, secrets } };
    },
    passOn: (target, user, successors) =>
      vault.inTurn(async () => {
        const latest = [user, ...successors];
        const mutations = (await usedBy(target, user)).map(({ record: { key, value }, users }): Mutation => {
          const all = [...users.filter((one) => !latest.includes(one)), ...latest];
          return { key, expect: 'any', next: { ...value, users: all.slice(-USERS_LIMIT) } };
        });
        await vault.commit({ mutations });
      }),
    forgetUnused: (target, standing) => vault.inTurn(() => forgetUnused(target, standing)),
    forgetAll: (target) =>
      vault.inTurn(async () => {
        await vault.commit({ mutations: (await vault.all(PREVIOUS_SECRET_KIND, target)).map(deletionOf) });
      }),
  };
}
