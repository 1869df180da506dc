import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type Clock,
  createKeyFile,
  type Evidence,
  type KeyFile,
  type KeyPurpose,
  type KeyRecord,
  keyRecordPath,
  loadKeyFile,
  loadKeyRecord,
  type Outcome,
  ok,
  type Refusal,
  refusal,
  refused,
  seen,
  unknown,
} from '@idunn/kernel';
import { MAX_ANCHOR_KEYS } from '@idunn/readiness';
import { signerFiles } from './signer-files.ts';

/**
 * The validity of a new key. It is long, because the operator decides when to rotate and an expiry must not cause an
 * outage.
 */
const VALIDITY_MS = 10 * 365 * 24 * 60 * 60 * 1_000;

/**
 * The fleet's keys, as 0600 files under `<state>/keys`: the authority's, and each target's service signers. A new plan
 * uses the target's newest signer. Older signers keep signing for the plans that name them.
 */
export interface Keyring {
  /** The authority's key; made when there is none. */
  authority(): Promise<Outcome<KeyFile>>;
  /**
   * A target's service signer: the one that an Expected names as `keyId`, else the newest. Refused as `key-missing`
   * when its binding was never admitted.
   */
  signer(target: string, keyId?: string): Promise<Outcome<KeyFile>>;
  /** Returns the target's signer, creating it if needed. Called when a binding is admitted. */
  admit(target: string): Promise<Outcome<KeyFile>>;
  /** Makes a signer ahead of the first plan; refused as `key-exists` when there is one. */
  create(target: string): Promise<Outcome<KeyFile>>;
  /** Creates the successor of the newest signer, or finishes an interrupted creation. */
  succeed(target: string): Promise<Outcome<KeyFile>>;
  /** Deletes all of a target's signers, except the newest and the one whose key id is `inUse`. */
  retire(target: string, inUse: string): Promise<void>;
  /** Deletes every signer of a target. */
  remove(target: string): Promise<void>;
  /** The cached public signers of a target, for callers that need them synchronously. */
  anchors(target: string): readonly { readonly keyId: string; readonly publicKey: string }[];
  /** Lists every key, including unreadable ones (I10). */
  list(): Promise<{ keys: ListedKey[]; unreadable: { name: string; refusal: Refusal }[] }>;
}

export interface ListedKey extends Pick<KeyRecord, 'purpose' | 'keyId' | 'publicKey'> {
  readonly name: string;
  readonly createdAt: string;
}

export function openKeyring(state: string, clock: Clock): Keyring {
  const directory = join(state, 'keys');
  const authorityFile = join(directory, 'authority');
  const signers = signerFiles(join(directory, 'signers'), clock);

  const anchorsByTarget = new Map<string, readonly { readonly keyId: string; readonly publicKey: string }[]>();
  /** Reloads the public keys. The observer receives the newest of them. */
  const refreshAnchors = async (target: string, key: Outcome<KeyFile>): Promise<Outcome<KeyFile>> => {
    if (!key.ok) return key;
    const records = await Promise.all((await signers.of(target)).map((file) => loadKeyRecord(keyRecordPath(file))));
    const anchors = records.flatMap((loadedRecord) =>
      loadedRecord.ok ? [{ keyId: loadedRecord.value.keyId, publicKey: loadedRecord.value.publicKey }] : [],
    );
    anchorsByTarget.set(target, anchors.slice(0, MAX_ANCHOR_KEYS));
    return key;
  };

  /**
   * Loads a key, and ignores its validity period: a machine may boot with a wrong clock, and that must not keep a
   * service down (I9).
   */
  const load = (file: string, purpose: KeyPurpose) => loadKeyFile(file, { purpose });

  const make = async (file: string, purpose: KeyPurpose): Promise<Outcome<KeyFile>> => {
    await mkdir(signers.directory, { recursive: true, mode: 0o700 });
    const now = clock.wallMs();
    return createKeyFile(file, { purpose, notBeforeMs: now, notAfterMs: now + VALIDITY_MS });
  };

  /** Create only a missing key. An existing key that is unusable is refused, never replaced. */
  const ensure = async (file: string, purpose: KeyPurpose): Promise<Outcome<KeyFile>> => {
    const loaded = await load(file, purpose);
    return loaded.ok || loaded.refusal.code !== 'key-missing' ? loaded : make(file, purpose);
  };
  const newest = async (target: string): Promise<string> => (await signers.of(target))[0] ?? signers.first(target);

  return {
    authority: () => ensure(authorityFile, 'authority'),
    async signer(target, keyId) {
      for (const file of keyId === undefined ? [] : await signers.of(target)) {
        const record = await loadKeyRecord(keyRecordPath(file));
        if (record.ok && record.value.keyId === keyId) return load(file, 'service-signer');
      }
      return refreshAnchors(target, await load(await newest(target), 'service-signer'));
    },
    admit: async (target) => refreshAnchors(target, await ensure(await newest(target), 'service-signer')),
    anchors: (target) => anchorsByTarget.get(target) ?? [],
    async create(target) {
      const isThere = (await signers.of(target)).length > 0;
      const made = isThere ? null : await make(signers.first(target), 'service-signer');
      if (made !== null && (made.ok || made.refusal.code !== 'key-exists')) return made;
      return refused(refusal('key-exists', `The target ${target} already has a service signer.`));
    },
    succeed: async (target) => refreshAnchors(target, await make(await signers.next(target), 'service-signer')),
    async retire(target, inUse) {
      const [current, ...olderFiles] = await signers.of(target);
      if (current === undefined) return;
      for (const file of olderFiles) {
        const record = await loadKeyRecord(keyRecordPath(file));
        // Keep an unreadable key, because it may be the one in use (I10).
        if (record.ok && record.value.keyId !== inUse) await signers.remove(file);
      }
      await refreshAnchors(target, await load(current, 'service-signer'));
    },
    async remove(target) {
      for (const file of new Set([...(await signers.of(target)), signers.first(target)])) await signers.remove(file);
      anchorsByTarget.delete(target);
    },
    async list() {
      const namedFiles: [string, string][] = [['authority', authorityFile], ...(await signers.all())];
      const keys: ListedKey[] = [];
      const unreadable: { name: string; refusal: Refusal }[] = [];
      for (const [name, file] of namedFiles) {
        const record = await loadKeyRecord(keyRecordPath(file));
        if (record.ok) keys.push(keyAnswerOf(name, record.value));
        else unreadable.push({ name, refusal: record.refusal });
      }
      return { keys, unreadable };
    },
  };
}

const keyAnswerOf = (name: string, { purpose, keyId, publicKey, notBefore }: KeyRecord): ListedKey => ({
  name,
  purpose,
  keyId,
  publicKey,
  createdAt: notBefore,
});

export const keyAnswer = (name: string, made: Outcome<KeyFile>): Outcome<ListedKey> =>
  made.ok ? ok(keyAnswerOf(name, made.value.record)) : made;

/** The public half of a target's newest signer, as planning asks for it. */
export async function publicSigner(
  keyring: Pick<Keyring, 'signer'>,
  target: string,
): Promise<Evidence<Pick<KeyRecord, 'keyId' | 'publicKey'>>> {
  const key = await keyring.signer(target);
  if (!key.ok) return unknown(key.refusal.reason);
  return seen({ keyId: key.value.record.keyId, publicKey: key.value.record.publicKey });
}
