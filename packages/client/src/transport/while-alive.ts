import { pause } from './pause.ts';

/** A working daemon responds to a small request at once, however long another request takes. */
const PULSE_MS = 10_000;

export interface Pulse<T> {
  /** Resolves when the daemon sends any response, or is confirmed gone. */
  readonly beat: (signal: AbortSignal) => Promise<unknown>;
  readonly work: (signal: AbortSignal) => Promise<T>;
  /** The result to return if the daemon exists but has not responded for `silentMs`. */
  readonly silent: (silentMs: number) => T;
  readonly everyMs?: number;
}

/**
 * Waits for a response as long as the daemon is alive. A suspended or hung process keeps its socket open, and the
 * system still accepts connections for it. Only a second request can distinguish it from a busy one.
 */
export async function whileAlive<T>({ beat, work, silent, everyMs = PULSE_MS }: Pulse<T>): Promise<T> {
  const over = new AbortController();
  const { signal } = over;
  const silence = async (): Promise<T> => {
    for (let beats = true; beats && !signal.aborted;) {
      await pause(everyMs, signal);
      if (signal.aborted) break;
      beats = await Promise.race([beat(signal).then(() => true), pause(everyMs, signal).then(() => false)]);
    }
    return silent(2 * everyMs);
  };
  try {
    return await Promise.race([work(signal), silence()]);
  } finally {
    over.abort();
  }
}
