import type { EventAnswer, RefusalAnswer, TransactionAnswer } from '@idunn/client';
import { useEffect, useState, useSyncExternalStore } from 'react';
import { stream } from '../../api.ts';
import { after } from '../../clock.ts';
import { withEvent } from './progress.ts';

const EVENTS_LIMIT = 2_000;
const DRAW_EVERY_MS = 100;

function onVisibility(tell: () => void): () => void {
  document.addEventListener('visibilitychange', tell);
  return () => document.removeEventListener('visibilitychange', tell);
}

export const useIsVisible = (): boolean => useSyncExternalStore(onVisibility, () => !document.hidden);

/** Follows one transaction to its end. */
export function useTransaction(id: string) {
  const [shown, show] = useState<{ tx: TransactionAnswer | null; log: EventAnswer[] }>({ tx: null, log: [] });
  const [refusal, setRefusal] = useState<RefusalAnswer | null>(null);
  const outcome = shown.tx?.result?.outcome;
  // A browser allows six connections across all tabs, so a hidden tab opens no stream.
  const isVisible = useIsVisible();
  const follows = isVisible && (outcome === undefined || outcome === 'operator-required');
  useEffect(() => {
    if (!follows) return undefined;
    const following = new AbortController();
    let { tx, log } = shown;
    let isDue = false;
    const draw = (): void => {
      isDue = false;
      log = log.slice(-EVENTS_LIMIT);
      show({ tx, log: [...log] });
    };
    const hear = (data: unknown, name: string): void => {
      if (name === 'output') log = data as EventAnswer[];
      else if (name === 'snapshot') tx = data as TransactionAnswer;
      else {
        log.push(data as EventAnswer);
        tx &&= withEvent(tx, data as EventAnswer);
      }
      // Batch the redraws, because a build may print thousands of lines a second.
      if (!isDue) after(name === 'output' ? 0 : DRAW_EVERY_MS, draw);
      isDue = true;
    };
    void stream(`/v1/events?transaction=${encodeURIComponent(id)}&output=steps`, hear, following.signal).then(
      setRefusal,
    );
    return () => following.abort();
  }, [id, follows]);
  return { ...shown, refusal };
}
