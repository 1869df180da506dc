// Keeps the value that a secret had while a running version still needs it, so that a wrong value can be taken back.

import type { PreviousSecretsPort } from '@idunn/authority';
import type { Mutation, StoredRecord } from '@idunn/kernel';
import { deletionOf } from './given.ts';
import { encrypt, type MachineKeys } from './machine-key.ts';
import { keyIn, PREVIOUS_SECRET_KIND, type PreviousRecord, previousName, previousSchema } from './records.ts';
import type { Vault } from './vault.ts';

/** The limit on the users of one value. A restart adds one, and the one that has waited longest is dropped. */
const USERS_LIMIT = 256;
/** The limit on the previous values of one secret. */
export const PREVIOUS_LIMIT = 4;

/** Who has the current value of a secret. */
export interface SecretUsers {
  /** The activations that run, or are being restarted. Without one, the value is not kept. */
  readonly live: readonly string[];
  /** The transactions that admitted the versions to which an automatic rollback may go. */
  readonly admissions: readonly string[];
}

export interface PreviousSecrets extends PreviousSecretsPort {
  has(target: string): Promise<boolean>;
  /** Deletes the target's previous values that none of these activations uses. */
  forgetUnused(target: string, live: readonly string[]): Promise<void>;
}

type Previous = PreviousRecord & { readonly record: StoredRecord };

/** The previous values of a target's secrets, the oldest first. */
export const previousValues = async (vault: Vault, target: string): Promise<readonly Previous[]> =>
  (await vault.all(PREVIOUS_SECRET_KIND, target))
    .map((record) => ({ ...previousSchema.parse(record.value), record }))
    .toSorted((a, b) => a.version - b.version);

/**
 * The writes that keep a replaced value. `kept` has the same secret's previous values. Whoever uses one of those stays
 * with it, so a second wrong value never displaces the one that works.
 */
export function keeping(
  keys: MachineKeys,
  { bytes, ...secret }: Pick<PreviousRecord, 'target' | 'name' | 'version'> & { readonly bytes: Buffer },
  { live, admissions }: SecretUsers,
  kept: readonly Previous[],
): readonly Mutation[] {
  const isNew = (user: string): boolean => kept.every(({ users }) => !users.includes(user));
  if (!live.some(isNew)) return [];
  const key = keyIn(PREVIOUS_SECRET_KIND, secret.target, previousName(secret));
  const users = [...admissions, ...live].filter(isNew);
  const next = { schema: 'idunn.previous-secret/v1', ...secret, encrypted: encrypt(keys, key, bytes), users };
  const surplus = kept.toReversed().slice(PREVIOUS_LIMIT - 1);
  return [...surplus.map(({ record }) => deletionOf(record)), { key, expect: 'any', next }];
}

/** `liveOf` returns the activations of a target that run. */
export function previousSecrets(vault: Vault, liveOf: (target: string) => Promise<readonly string[]>): PreviousSecrets {
  const usedBy = async (target: string, user: string): Promise<readonly Previous[]> =>
    (await previousValues(vault, target)).filter(({ users }) => users.includes(user));

  /** A provider accepts only the credentials that it runs with, so its dependents get those. */
  async function acceptedBy(provider: string): Promise<readonly Previous[]> {
    const kept = await previousValues(vault, provider);
    const live = kept.length === 0 ? [] : await liveOf(provider);
    return kept.filter(({ users }) => live.some((activation) => users.includes(activation)));
  }

  return {
    has: async (target) => (await previousValues(vault, target)).length > 0,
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
    forgetUnused: (target, live) =>
      vault.inTurn(async () => {
        const unused = (await previousValues(vault, target)).filter(({ users }) =>
          live.every((activation) => !users.includes(activation)),
        );
        await vault.commit({ mutations: unused.map(({ record }) => deletionOf(record)) });
      }),
  };
}
