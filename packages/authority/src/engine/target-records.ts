import { type RecordKey, type RecordStore, type StoredRecord, StoreFault } from '@idunn/kernel';

/** Records that are read, or deleted, at once. */
const PAGE = 200;

/** Every record of a kind whose field `target` names this target; with `null`, of any target. It scans. */
export async function recordsOf(
  store: Pick<RecordStore, 'list'>,
  { space, kind }: Pick<RecordKey, 'space' | 'kind'>,
  target: string | null,
): Promise<readonly StoredRecord[]> {
  const found: StoredRecord[] = [];
  for (let after: string | undefined; ; ) {
    const page = await store.list(space, kind, after === undefined ? { limit: PAGE } : { limit: PAGE, after });
    found.push(...page.filter(({ value }) => target === null || value['target'] === target));
    after = page.at(-1)?.key.id;
    if (page.length < PAGE) return found;
  }
}

/** Throws unless each deletion is known to be durable. */
export async function deleteRecords(store: Pick<RecordStore, 'commit'>, keys: readonly RecordKey[]): Promise<void> {
  for (let from = 0; from < keys.length; from += PAGE) {
    const mutations = keys.slice(from, from + PAGE).map((key) => ({ key, expect: 'any' as const, next: null }));
    const { kind } = await store.commit({ mutations, history: [] });
    if (kind !== 'committed') throw new StoreFault('store-write-failed', `the deletion of records: ${kind}`);
  }
}
