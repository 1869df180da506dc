import type { Answer, History } from '@idunn/client';
import { useEffect, useState } from 'react';
import { get } from './api.ts';
import { after } from './clock.ts';

const HEAD_EVERY_MS = 2_000;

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

/** Changes when the history grows. Many entries have no event, so a visible tab polls for the newest one. */
export function useHistoryHead(): string | undefined {
  const [head, setHead] = useState<string>();
  useEffect(() => {
    const gone = new AbortController();
    const look = async (): Promise<void> => {
      if (gone.signal.aborted) return;
      const answer = document.hidden ? null : await get<History>('/v1/history?limit=1', gone.signal);
      if (answer !== null) setHead(answer.ok ? answer.value.entries[0]?.digest : answer.refusal.code);
      after(HEAD_EVERY_MS, () => void look());
    };
    void look();
    return () => gone.abort();
  }, []);
  return head;
}
