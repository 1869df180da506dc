import {
  type Batch,
  type HistoryDraft,
  type Outcome,
  ok,
  type RecordKind,
  type RecordStore,
  refusal,
  refused,
  type StoredRecord,
} from '@idunn/kernel';
import { decrypt, encrypt, freshKey, type MachineKeys, readKeys, writeKeys } from './machine-key.ts';
import { GIVEN_SECRET_KIND, PREVIOUS_SECRET_KIND, SECRET_KIND } from './records.ts';

/** Records that are read or written at once. */
const PAGE = 500;

export type VaultRecords = Pick<RecordStore, 'get' | 'list' | 'commit'>;

/** Encrypted records and their key. Operations are serialized, so that none runs during a key rotation. */
export class Vault {
  readonly records: VaultRecords;
  readonly #keyFile: string;
  #last: Promise<unknown> = Promise.resolve();

  constructor(records: VaultRecords, keyFile: string) {
    this.records = records;
    this.#keyFile = keyFile;
  }

  inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#last.then(work);
    this.#last = done.catch(() => null);
    return done;
  }

  /** Returns the keys for a write, and creates the first key if there is none yet. */
  async keysToWrite(): Promise<Outcome<MachineKeys>> {
    const keys = await readKeys(this.#keyFile);
    return keys.ok && keys.value.length === 0 ? writeKeys(this.#keyFile, [freshKey()]) : keys;
  }

  keys(): Promise<Outcome<MachineKeys>> {
    return readKeys(this.#keyFile);
  }

  open(keys: Outcome<MachineKeys>, record: StoredRecord): Outcome<Buffer> {
    if (!keys.ok) return keys;
    const bytes = decryptRecord(keys.value, record);
    if (bytes !== null) return ok(bytes);
    const why = keys.value.length === 0 ? 'is missing' : 'is not the key that encrypted it';
    return refused(
      refusal('secret-key-unusable', `The secret ${record.key.id} cannot be read: ${this.#keyFile} ${why}.`),
    );
  }

  /** The records of one owner, or all of the kind. */
  async all({ space, kind }: RecordKind, owner?: string): Promise<readonly StoredRecord[]> {
    const records: StoredRecord[] = [];
    for (;;) {
      const after = records.at(-1)?.key.id;
      const page = await this.records.list(space, kind, {
        limit: PAGE,
        ...(owner === undefined ? {} : { prefix: `${owner}/` }),
        ...(after === undefined ? {} : { after }),
      });
      records.push(...page);
      if (page.length < PAGE) return records;
    }
  }

  /** A batch of up to a page is atomic; the history goes with the last page. */
  async commit({ mutations, history = [] }: Batch): Promise<void> {
    for (let from = 0; from === 0 || from < mutations.length; from += PAGE) {
      const isLast = from + PAGE >= mutations.length;
      const batch = { mutations: mutations.slice(from, from + PAGE), history: isLast ? history : [] };
      if (batch.mutations.length + batch.history.length === 0) return;
      const result = await this.records.commit(batch);
      if (result.kind !== 'committed') throw new Error('it is not known whether the secrets were written');
    }
  }

  /**
   * Re-encrypts everything under a new key. The old keys stay in the file until the last record is rewritten, so a
   * crash loses nothing (I6). Refuses while a stored secret is unreadable, because its key may yet be found.
   */
  async rotateKey(entry: HistoryDraft): Promise<Outcome<number>> {
    const oldKeys = await readKeys(this.#keyFile);
    if (!oldKeys.ok) return oldKeys;
    const stored = await this.all(SECRET_KIND);
    const unreadable = stored.find((record) => decryptRecord(oldKeys.value, record) === null);
    const opened = unreadable === undefined ? null : this.open(oldKeys, unreadable);
    if (opened?.ok === false) return opened;

    const keys = await writeKeys(this.#keyFile, [freshKey(), ...oldKeys.value]);
    if (!keys.ok) return keys;
    const copies = [...(await this.all(GIVEN_SECRET_KIND)), ...(await this.all(PREVIOUS_SECRET_KIND))];
    const mutations = [...stored, ...copies].flatMap((record) => {
      const { key, generation, value } = record;
      const bytes = decryptRecord(oldKeys.value, record);
      if (bytes === null) return [];
      return [{ key, expect: generation, next: { ...value, encrypted: encrypt(keys.value, key, bytes) } }];
    });
    await this.commit({ mutations, history: [entry] });

    const newKeyOnly = await writeKeys(this.#keyFile, keys.value.slice(0, 1));
    return newKeyOnly.ok ? ok(stored.length) : newKeyOnly;
  }
}

const decryptRecord = (keys: MachineKeys, { key, value: { encrypted } }: StoredRecord): Buffer | null =>
  typeof encrypted === 'string' ? decrypt(keys, key, encrypted) : null;
