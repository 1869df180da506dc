import { type EngineApi, WHOLE_FLEET } from '@idunn/authority';
import type { HistoryEntry, RecordStore } from '@idunn/kernel';

/** The page size for searching the history for one transaction's entries. */
const PAGE_ENTRIES = 500;

/** Reads the history of the fleet, a subject or a transaction, newest first. `only` names the visible services. */
export async function readHistory(
  store: Pick<RecordStore, 'history'>,
  engine: Pick<EngineApi, 'transaction'>,
  { subject, limit, before }: { subject?: string; limit: number; before?: number },
  only?: readonly string[],
): Promise<readonly HistoryEntry[]> {
  const newest = { limit, newestFirst: true, ...(before === undefined ? {} : { after: before }) };
  if (subject === undefined && only === undefined) return store.history(newest);
  const transaction = subject === undefined ? null : await engine.transaction(subject);
  if (transaction === null) {
    // A fleet-wide freeze or hold also applies to this target, so it belongs in the target's history.
    const subjects = subject === undefined ? only : [subject, ...(only ? [] : [WHOLE_FLEET])];
    const both = await Promise.all([...new Set(subjects)].map((one) => store.history({ ...newest, subject: one })));
    return both
      .flat()
      .toSorted((a, b) => b.sequence - a.sequence)
      .slice(0, limit);
  }
  const found: HistoryEntry[] = [];
  let after = before;
  for (;;) {
    const page = await store.history({
      subject: transaction.target,
      limit: PAGE_ENTRIES,
      newestFirst: true,
      ...(after === undefined ? {} : { after }),
    });
    const own = page.filter(({ body }) => isOf(body, transaction.id));
    found.push(...own);
    after = page.at(-1)?.sequence;
    const begun = own.some(({ kind }) => kind === 'command.accepted');
    if (begun || found.length >= limit || page.length < PAGE_ENTRIES) return found.slice(0, limit);
  }
}

const isOf = (body: HistoryEntry['body'], id: string): boolean => {
  if (typeof body !== 'object' || body === null) return false;
  const { transaction } = body as { transaction?: unknown };
  return transaction === id;
};
