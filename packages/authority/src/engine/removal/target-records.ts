import { type RecordKey, type RecordStore, type StoredRecord, StoreFault } from '@idunn/kernel';
import { targetOf } from '../../model/replica-name.ts';

/** Records that are read, or deleted, at once. */
const PAGE = 200;

/**
 * Scans for all records of a kind that belong to this target or its replicas. If `target` is `null`, returns all of
 * that kind.
 */
export async function recordsOf(
  store: Pick<RecordStore, 'list'>,
  { space, kind }: Pick<RecordKey, 'space' | 'kind'>,
  target: string | null,
): Promise<readonly StoredRecord[]> {
  const records: StoredRecord[] = [];
  for (let after: string | undefined; ;) {
    const page = await store.list(space, kind, after === undefined ? { limit: PAGE } : { limit: PAGE, after });
    records.push(...page.filter(({ value }) => target === null || belongsTo(value['target'], target)));
    after = page.at(-1)?.key.id;
    if (page.length < PAGE) return records;
  }
}

const belongsTo = (name: unknown, target: string): boolean =>
  name === target || (typeof name === 'string' && targetOf(name) === target);

/** Throws unless each deletion is known to be durable. */
export async function deleteRecords(store: Pick<RecordStore, 'commit'>, keys: readonly RecordKey[]): Promise<void> {
  for (let from = 0; from < keys.length; from += PAGE) {
    const mutations = keys.slice(from, from + PAGE).map((key) => ({ key, expect: 'any' as const, next: null }));
    const { kind } = await store.commit({ mutations, history: [] });
    if (kind !== 'committed') throw new StoreFault('store-write-failed', `the deletion of records: ${kind}`);
  }
}
