import {
  type BatchConditions,
  type CommitResult,
  canonicalJson,
  type HistoryDraft,
  type Json,
  type Mutation,
  type RecordKey,
  type RecordStore,
  type RecordValue,
  type RequiredRecord,
} from '@idunn/kernel';
import { isFurther, replicaIn, targetOf } from '../model/replica-name.ts';
import { type KindName, keyOf, type RecordOf } from '../records/kinds.ts';

/** A record as read, with the generation that a compare-and-swap must match. */
export interface Versioned<T> {
  readonly value: T;
  readonly generation: number;
}

/** Typed access to the record store. Store faults propagate to the caller, and no action follows one. */
export class Journal {
  readonly #store: RecordStore;

  constructor(store: RecordStore) {
    this.#store = store;
  }

  async read<K extends KindName>(kind: K, id: string): Promise<Versioned<RecordOf<K>> | null> {
    const stored = await this.#store.get(keyOf(kind, id));
    return stored === null ? null : { value: stored.value as unknown as RecordOf<K>, generation: stored.generation };
  }

  /** A read for views. The value may come from a cache, and be shared with other callers. */
  readCached<K extends KindName>(kind: K, id: string): Promise<Versioned<RecordOf<K>> | null> {
    const stored = this.#store.getCached?.(keyOf(kind, id)) as Promise<Versioned<RecordOf<K>> | null> | undefined;
    return stored ?? this.read(kind, id);
  }

  /** The only record whose id begins with `prefix`; `null` if there are none or several. */
  async readByPrefix<K extends KindName>(kind: K, prefix: string): Promise<Versioned<RecordOf<K>> | null> {
    const [only, other] = await this.#store.list(keyOf(kind, '').space, kind, { prefix, limit: 2 });
    return only === undefined || other !== undefined ? null : this.read(kind, only.key.id);
  }

  stateVersion(): Promise<number> {
    return this.#store.stateVersion();
  }

  /** Every record of a kind, read in pages. */
  async all<K extends KindName>(kind: K): Promise<readonly Versioned<RecordOf<K>>[]> {
    const { space } = keyOf(kind, '');
    const records: Versioned<RecordOf<K>>[] = [];
    for (let after: string | undefined; ;) {
      const page = await this.#store.list(space, kind, after === undefined ? { limit: PAGE } : { limit: PAGE, after });
      records.push(...page.map(({ value, generation }) => ({ value: value as unknown as RecordOf<K>, generation })));
      const last = page.at(-1);
      if (last === undefined || page.length < PAGE) return records;
      after = last.key.id;
    }
  }

  /** One compare-and-swap. If the outcome is unknown, reads the first record back to resolve it before returning. */
  async commit(
    mutations: readonly Mutation[],
    history: readonly HistoryDraft[],
    conditions?: BatchConditions,
  ): Promise<CommitResult> {
    const result = await this.#store.commit({ ...conditions, mutations, history: history.map(underTarget) });
    if (result.kind !== 'unknown') return result;
    const first = mutations[0];
    if (first === undefined) return result;
    const stored = await this.#store.get(first.key);
    const written = canonicalJson(stored?.value ?? null) === canonicalJson(first.next);
    if (!written) return { kind: 'conflict', key: first.key, actual: stored?.generation ?? 'absent' };
    const generations = await Promise.all(
      mutations.map(async ({ key }) => (await this.#store.get(key))?.generation ?? 0),
    );
    return { kind: 'committed', stateVersion: await this.#store.stateVersion(), generations };
  }
}

const PAGE = 1_000;

/** Files the history entries of an additional replica under its target. */
function underTarget(entry: HistoryDraft): HistoryDraft {
  if (!isFurther(entry.subject)) return entry;
  const [subject, body] = [targetOf(entry.subject), entry.body as { readonly [name: string]: Json }];
  const named = 'target' in body ? { target: subject } : {};
  return { ...entry, subject, body: { ...body, ...named, replica: replicaIn(entry.subject) } };
}

export function put<K extends KindName>(
  kind: K,
  id: string,
  value: RecordOf<K> | null,
  expect: Mutation['expect'] = 'any',
): Mutation {
  const key: RecordKey = keyOf(kind, id);
  return { key, expect, next: value as unknown as RecordValue | null };
}

/** For a commit's `requires`: the record is still as it was read, or still absent. */
export const unchanged = (kind: KindName, id: string, read: Versioned<unknown> | null): RequiredRecord => ({
  key: keyOf(kind, id),
  generation: read?.generation ?? 'absent',
});
