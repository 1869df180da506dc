import { useSyncExternalStore } from 'react';

const TICK_MS = 1_000;
let aheadMs = 0;

export const browserNow = (): number => Date.now();

/** The daemon's time in milliseconds, as far as it is known. The browser's own clock may be wrong by minutes. */
export const now = (): number => Date.now() + aheadMs;

export function setDaemonTime(at: string): void {
  aheadMs = Date.parse(at) - Date.now();
}

/** Calls `act` once after a time. Answers what cancels that. */
export function after(delayMs: number, act: () => void): () => void {
  const timer = setTimeout(act, delayMs);
  return () => clearTimeout(timer);
}

const readers = new Set<() => void>();
let ticker: ReturnType<typeof setInterval> | undefined;
let ticked = now();

function subscribe(reader: () => void): () => void {
  if (readers.size === 0) {
    ticked = now();
    ticker = setInterval(() => {
      ticked = now();
      for (const each of readers) each();
    }, TICK_MS);
  }
  readers.add(reader);
  return () => {
    readers.delete(reader);
    if (readers.size === 0) clearInterval(ticker);
  };
}

/** The daemon's time, renewed each second. */
export const useNow = (): number => useSyncExternalStore(subscribe, () => ticked);
