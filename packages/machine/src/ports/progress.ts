import type { Timers } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';

type Note = Parameters<ReleaseProgress>[0];

/**
 * Rate limit for progress output. A build can print more than the link carries, which would delay every reply and
 * heartbeat.
 */
export const PROGRESS_SHARE = { gapMs: 500, bytes: 12_288 } as const;

const bytesOf = (note: Note): number => Buffer.byteLength(JSON.stringify(note));

/** Sends one call's progress notes in batches, at most one per `gapMs`. An oversized batch keeps its newest notes. */
export function batchProgress(timers: Timers, send: (notes: readonly Note[]) => void) {
  const notes: Note[] = [];
  let [bytes, leftOut, waitedMs] = [0, 0, 0];
  let withdraw: (() => void) | null = null;

  function flush(): void {
    withdraw = null;
    const [first] = notes;
    if (first === undefined) return;
    const text = `(the agent left out ${leftOut} lines)`;
    if (leftOut > 0) notes.unshift({ step: first.step, text, ...(waitedMs > 0 && { waitedMs }) });
    send(notes.splice(0));
    [bytes, leftOut, waitedMs] = [0, 0, 0];
    withdraw = timers.after(PROGRESS_SHARE.gapMs, flush);
  }

  return {
    add: (note: Note): void => {
      notes.push(note);
      for (bytes += bytesOf(note); bytes > PROGRESS_SHARE.bytes && notes.length > 1; leftOut += 1) {
        const oldest = notes.shift() ?? note;
        bytes -= bytesOf(oldest);
        waitedMs += oldest.waitedMs ?? 0;
      }
      if (withdraw === null) flush();
    },
    end: (): void => {
      withdraw?.();
      flush();
      withdraw?.();
    },
  };
}
