import { pause, type Timers } from '@idunn/kernel';
import type { CommitStatus, SendResult } from './status-api.ts';

/** GitHub asks for a second between two writes. Each failure doubles the wait, so the tries span four minutes. */
export const GAP_MS = 1_000;
export const ATTEMPTS_LIMIT = 8;
/** The most statuses that wait to be sent. Beyond that, the oldest are dropped. */
export const WAITING_LIMIT = 256;

/** Returns a function that queues a status. They go out one at a time, and only the newest of a commit and context. */
export function outbox(
  send: (status: CommitStatus) => Promise<SendResult>,
  timers: Pick<Timers, 'after'>,
  stopped: AbortSignal,
): (status: CommitStatus) => void {
  const waiting = new Map<string, { readonly status: CommitStatus; attempts: number }>();
  let isSending = false;

  async function drain(): Promise<void> {
    isSending = true;
    for (let [first] = waiting; first !== undefined && !stopped.aborted; [first] = waiting) {
      const [key, entry] = first;
      const { outcome, waitMs } = await send(entry.status);
      const retries = outcome === 'failed' && ++entry.attempts < ATTEMPTS_LIMIT;
      // A newer state may have taken the entry's place meanwhile.
      if (!retries && waiting.get(key) === entry) waiting.delete(key);
      await pause(timers, Math.max(waitMs, GAP_MS * 2 ** (retries ? entry.attempts : 0)), stopped);
    }
    isSending = false;
  }

  return (status) => {
    const [oldest = ''] = waiting.set(`${status.commit} ${status.context}`, { status, attempts: 0 }).keys();
    if (waiting.size > WAITING_LIMIT) waiting.delete(oldest);
    if (!isSending) void drain();
  };
}
