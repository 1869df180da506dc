import { useSyncExternalStore } from 'react';

const TICK_MS = 1_000;
let aheadMs = 0;

export const browserNow = (): number => Date.now();

/** The daemon's time in milliseconds, as far as it is known. The browser's own clock may be wrong by minutes. */
export const now = (): number => Date.now() + aheadMs;

export function setDaemonTime(at: string): void {
  aheadMs = Date.parse(at) - Date.now();
}

/** Calls `act` once after a delay. Returns a function that cancels the call. */
export function after(delayMs: number, act: () => void): () => void {
  const timer = setTimeout(act, delayMs);
  return () => clearTimeout(timer);
}

/** Lets the browser draw and take input. A timer would do that too, but a hidden tab's timers run late. */
export function nextTask(): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  port2.postMessage(null);
  port1.start();
  return new Promise((resolve) => port1.addEventListener('message', () => resolve(port1.close())));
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

/** The daemon's time, updated each second. */
export const useNow = (): number => useSyncExternalStore(subscribe, () => ticked);
