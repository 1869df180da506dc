import type { History, HistoryEntryAnswer, RefusalAnswer } from '@idunn/client';
import { useEffect, useState } from 'react';
import { get, useAnswer } from '../../api.ts';
import { useHistoryHead } from '../../asking.ts';
import { withNewest } from './chain.ts';

const HELD_LIMIT = 3_000;

/**
 * Loads the history backwards from its newest entry, or from `before`. The returned `older` loads one more page, and is
 * `null` if that would exceed `HELD_LIMIT`.
 */
export function useEntries(subject: string | null, before: string | null, size: number) {
  const query = new URLSearchParams({ limit: `${size}`, ...(subject && { subject }) });
  const pageUrl = (from: string | null): string =>
    `/v1/history?${query}${from ? `&before=${encodeURIComponent(from)}` : ''}`;
  const newest = useAnswer<History>(pageUrl(before), useHistoryHead());
  const [entries, setEntries] = useState<readonly HistoryEntryAnswer[] | null>(null);
  const [historyStart, setHistoryStart] = useState(1);
  const [refusal, setRefusal] = useState<RefusalAnswer | null>(null);

  useEffect(() => {
    if (!newest?.ok) return;
    const page = newest.value.entries;
    if (page.length < size) setHistoryStart(page.at(-1)?.sequence ?? 1);
    setEntries((loaded) => withNewest(loaded ?? [], page).slice(0, HELD_LIMIT));
  }, [newest]);

  const oldestLoaded = entries?.at(-1)?.sequence ?? 0;
  async function older(): Promise<void> {
    const answer = await get<History>(pageUrl(`${oldestLoaded}`));
    setRefusal(answer.ok ? null : answer.refusal);
    if (!answer.ok) return;
    const page = answer.value.entries;
    if (page.length < size) setHistoryStart(page.at(-1)?.sequence ?? oldestLoaded);
    // Append the page only if the list still ends where it did when the request was sent.
    setEntries((loaded) => (loaded?.at(-1)?.sequence === oldestLoaded ? [...loaded, ...page] : loaded));
  }
  return {
    entries,
    refusal: newest?.ok === false ? newest.refusal : refusal,
    /** The sequence number before which there may be more entries. */
    more: oldestLoaded > historyStart ? oldestLoaded : null,
    older: (entries?.length ?? 0) + size > HELD_LIMIT ? null : older,
  };
}
