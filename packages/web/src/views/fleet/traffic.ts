import { useEffect, useState } from 'react';
import { get } from '../../api.ts';
import { after, browserNow } from '../../clock.ts';
import type { TrafficSample } from './cells.ts';

const EVERY_MS = 5_000;
const WINDOW_MS = 60_000;

/** The router's counts of the last minute, oldest first. Only a visible tab asks, so this costs nothing at rest. */
export function useTraffic(): readonly TrafficSample[] {
  const [samples, setSamples] = useState<readonly TrafficSample[]>([]);
  useEffect(() => {
    const gone = new AbortController();
    const look = async (): Promise<void> => {
      if (gone.signal.aborted) return;
      const answer = document.hidden
        ? null
        : await get<{ requests: Record<string, number> }>('/v1/traffic', gone.signal);
      if (answer?.ok) {
        const sample = { atMs: browserNow(), requests: new Map(Object.entries(answer.value.requests)) };
        setSamples((earlier) => [...earlier.filter(({ atMs }) => sample.atMs - atMs <= WINDOW_MS), sample]);
      } else setSamples([]);
      after(EVERY_MS, () => void look());
    };
    void look();
    return () => gone.abort();
  }, []);
  return samples;
}
