import type { ServiceSummary, Summaries, TargetStatus } from '@idunn/client';
import { startTransition, useEffect, useRef, useState } from 'react';
import { get } from '../../api.ts';
import { useReadingTurn } from '../../asking.ts';
import { after } from '../../clock.ts';
import { useIsStale } from '../../live/index.ts';

/** The pause between two requests. Without it, scrolling or typing a filter would send requests in quick succession. */
const PAUSE_MS = 250;

/** Changes when a deployment of the service begins, moves on or ends. */
const versionOf = ({ transaction, admitted, static: site, asked, failed }: TargetStatus): string =>
  [transaction?.phase, admitted?.admittedAt, site?.flippedAt, asked?.since, failed?.at].join();

/**
 * Fetches the charts and last deployments of these services, one request at a time. A service maps to `null` if its
 * summary could not be read, and has no entry until an answer for it arrives.
 */
export function useSummaries(services: readonly TargetStatus[]): ReadonlyMap<string, ServiceSummary | null> {
  const [summaries, setSummaries] = useState<ReadonlyMap<string, ServiceSummary | null>>(new Map());
  const [answeredKey, setAnsweredKey] = useState('');
  const isAsking = useRef(false);
  const isStale = useIsStale();
  const targets = services.map(({ target }) => target).join();
  const requestKey = [useReadingTurn(), targets, ...services.map(versionOf)].join();
  useEffect(() => {
    if (isAsking.current || isStale || requestKey === answeredKey || targets === '') return;
    isAsking.current = true;
    void (async () => {
      const answer = await get<Summaries>(`/v1/summaries?targets=${targets}`);
      const received = answer.ok ? answer.value.services : [];
      const byTarget = new Map(
        services.map(({ target }) => [target, received.find((summary) => summary.target === target) ?? null]),
      );
      // Every visible card changes. In a transition, React spreads that work over several tasks.
      startTransition(() => setSummaries(byTarget));
      after(PAUSE_MS, () => {
        isAsking.current = false;
        // This runs the effect again, which asks once more if the key has changed meanwhile.
        setAnsweredKey(requestKey);
      });
    })();
  }, [requestKey, answeredKey, isStale]);
  return summaries;
}
