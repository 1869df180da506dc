// Hooks that decide when a view fetches its data again.
import type { Answer, History, HistoryEntryAnswer } from '@idunn/client';
import { useEffect, useState } from 'react';
import { get } from './api.ts';
import { after } from './clock.ts';

const HEAD_EVERY_MS = 2_000;
/** How often charts are fetched again. The daemon takes its readings at the same interval. */
const READ_EVERY_MS = 10_000;

interface Asking<T> {
  readonly answer: Answer<T> | null;
  readonly isAsking: boolean;
  readonly ask: () => void;
}

/** A GET that is expensive for the daemon, so only `ask` repeats it. The old result stays meanwhile. */
export function useAsked<T>(path: string, atOnce: boolean): Asking<T> {
  const [isAsking, setAsking] = useState(atOnce);
  const [answer, setAnswer] = useState<Answer<T> | null>(null);
  useEffect(() => {
    if (!isAsking) return undefined;
    const gone = new AbortController();
    void (async () => {
      const got = await get<T>(path, gone.signal);
      if (gone.signal.aborted) return;
      setAnswer(got);
      setAsking(false);
    })();
    return () => gone.abort();
  }, [path, isAsking]);
  return { answer, isAsking, ask: () => setAsking(true) };
}

/**
 * Returns a refresh key that changes when the history gains an entry that `matters` accepts. Many entries cause no live
 * event, so the hook polls while the tab is visible.
 */
export function useHistoryHead(matters: (entry: HistoryEntryAnswer) => boolean = () => true): string | undefined {
  const [head, setHead] = useState<string>();
  useEffect(() => {
    const gone = new AbortController();
    let seen: string | undefined;
    const look = async (): Promise<void> => {
      if (gone.signal.aborted) return;
      const answer = document.hidden ? null : await get<History>('/v1/history?limit=8', gone.signal);
      if (answer !== null) {
        const entries = answer.ok ? answer.value.entries : [];
        const added = entries.findIndex(({ digest }) => digest === seen);
        seen = answer.ok ? entries[0]?.digest : answer.refusal.code;
        if (added === -1 || entries.slice(0, added).some((entry) => matters(entry))) setHead(seen);
      }
      after(HEAD_EVERY_MS, () => void look());
    };
    void look();
    return () => gone.abort();
  }, []);
  return head;
}

/** A number that rises whenever charts are due to be read again. It stands still while the tab is hidden. */
export function useReadingTurn(): number {
  const [turn, setTurn] = useState(0);
  useEffect(() => {
    const next = (): void => {
      if (!document.hidden) setTurn(turn + 1);
    };
    const cancel = after(READ_EVERY_MS, next);
    document.addEventListener('visibilitychange', next);
    return () => {
      cancel();
      document.removeEventListener('visibilitychange', next);
    };
  }, [turn]);
  return turn;
}
