import type { Outcome } from '@idunn/kernel';
import { type Keyring, keyAnswer, type ListedKey } from '@idunn/system';

/** The service signers of the targets on one machine. Only their public halves leave it. */
export interface HostKeys {
  /** Makes a target's first signer. Refused as `key-exists` if it has one. */
  create(target: string): Promise<Outcome<ListedKey>>;
  newest(target: string): Promise<Outcome<ListedKey>>;
  /** Makes a signer that follows `keyId`. If a newer one exists already, it answers that one, so it can be repeated. */
  rotate(target: string, keyId: string): Promise<Outcome<ListedKey>>;
  /** Deletes all signers but the newest and `inUse`. Returns the ids of those that remain. */
  retire(target: string, inUse: string): Promise<readonly string[]>;
}

export const createKeys = (keyring: Keyring): HostKeys => ({
  create: async (target) => keyAnswer(target, await keyring.create(target)),
  newest: async (target) => keyAnswer(target, await keyring.signer(target)),
  async rotate(target, keyId) {
    const newest = await keyring.signer(target);
    return keyAnswer(target, newest.ok && newest.value.record.keyId === keyId ? await keyring.succeed(target) : newest);
  },
  async retire(target, inUse) {
    await keyring.retire(target, inUse);
    return keyring.anchors(target).map(({ keyId }) => keyId);
  },
});
