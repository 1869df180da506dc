import type { RecordKey, RecordStore, StoredRecord } from '@idunn/kernel';

/** The record kinds that a full status reads for every target. A target has one of each, which bounds the cache. */
const CACHED_KINDS = ['target', 'desired', 'data-version'];

/**
 * Adds `getCached`. The store's lock admits one writer, so every change is a commit that passes here. A commit drops
 * its records whatever its result, and the store answers later reads after it.
 */
export function withCachedRecords<Store extends RecordStore>(store: Store): Store {
  const kinds = new Map(CACHED_KINDS.map((kind) => [kind, new Map<string, Promise<StoredRecord | null>>()]));
  function getCached(key: RecordKey): Promise<StoredRecord | null> {
    const cached = kinds.get(key.kind);
    const known = cached?.get(key.id);
    if (known !== undefined) return known;
    const read = store.get(key);
    cached?.set(key.id, read);
    const drop = (): boolean => cached?.get(key.id) === read && cached.delete(key.id);
    read.then((record) => record === null && drop(), drop);
    return read;
  }
  const commit: RecordStore['commit'] = (batch) => {
    for (const { key } of batch.mutations) kinds.get(key.kind)?.delete(key.id);
    return store.commit(batch);
  };
  return { ...store, getCached, commit };
}
