import type { Client } from '@idunn/client';
import type { Timers } from '@idunn/kernel';
import type { RolloutEnd, RolloutProgress } from '@idunn/ladder';

/** Follows one deployment to its outcome. A deployment that the fleet rolled back counts as failed. */
export async function followRollout(
  { client, timers }: { readonly client: Client; readonly timers: Timers },
  {
    workload,
    transaction,
    deadlineMs,
  }: {
    readonly workload: string;
    readonly transaction: string;
    readonly deadlineMs: number;
  },
  progress: (step: RolloutProgress) => void,
): Promise<RolloutEnd> {
  const stop = new AbortController();
  const cancelDeadline = timers.after(deadlineMs, () => stop.abort());
  let last: RolloutProgress | null = null;
  const reportWaiting = (waitingOn: string): void => {
    last = { workload, updated: 0, ready: 0, wanted: 1, waitingOn };
    progress(last);
  };
  try {
    for await (const received of client.events({ transaction, signal: stop.signal })) {
      if (received.kind === 'lost') reportWaiting(`the daemon: ${received.refusal.reason}`);
      // The result is in the snapshot if the deployment has already ended. Otherwise it arrives as an event.
      const result =
        received.kind === 'snapshot'
          ? received.transaction.result
          : received.kind === 'event' && received.event.event === 'outcome'
            ? received.event
            : null;
      if (result !== null) return endOf(result);
      if (received.kind !== 'event') continue;
      if (received.event.event === 'phase' && received.event.tookMs === null) reportWaiting(received.event.phase);
      if (received.event.event === 'wait' && received.event.wait !== null) reportWaiting(received.event.wait.what);
    }
    return { kind: 'deadline', last };
  } finally {
    cancelDeadline();
    stop.abort();
  }
}

function endOf(result: { readonly outcome: string; readonly refusal: { readonly reason: string } | null }): RolloutEnd {
  if (['admitted', 'unchanged', 'done'].includes(result.outcome)) return { kind: 'ready' };
  const why = result.refusal === null ? '' : `: ${result.refusal.reason}`;
  return { kind: 'failed', because: `the command ended ${result.outcome}${why}` };
}
