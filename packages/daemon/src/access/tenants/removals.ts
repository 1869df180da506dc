import type { HistoryEntry, RecordStore } from '@idunn/kernel';

const PAGE_ENTRIES = 500;

/** A subject's history after a sequence number, the oldest first. */
export async function* entriesAfter(
  store: Pick<RecordStore, 'history'>,
  subject: string,
  sequence: number,
): AsyncGenerator<HistoryEntry> {
  for (let after = sequence; ;) {
    const page = await store.history({ subject, after, limit: PAGE_ENTRIES });
    yield* page;
    if (page.length < PAGE_ENTRIES) return;
    after = page.at(-1)?.sequence ?? after;
  }
}

/**
 * Finds the last entry of a target's last removal; `null` if it had none. Earlier entries may belong to another tenant
 * who used the name. Each entry is read once.
 */
export function lastRemovals(store: Pick<RecordStore, 'history'>): (target: string) => Promise<HistoryEntry | null> {
  const known = new Map<string, { after: number; removal?: unknown; last: HistoryEntry | null }>();
  return async (subject) => {
    const seen = { after: 0, last: null, ...known.get(subject) };
    for await (const entry of entriesAfter(store, subject, seen.after)) {
      const { phase, transaction } = { ...(entry.body as { phase?: unknown; transaction?: unknown }) };
      if (phase === 'removing') seen.removal = transaction;
      if (transaction !== undefined && transaction === seen.removal) seen.last = entry;
      seen.after = entry.sequence;
    }
    known.set(subject, seen);
    return seen.last;
  };
}
