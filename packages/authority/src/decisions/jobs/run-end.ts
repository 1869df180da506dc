import type { Moment, Refusal } from '@idunn/kernel';
import type { JobEnd } from '../../ports/job-port.ts';
import { type EndedRun, type JobState, RECENT_LIMIT, type RunningRun } from '../../records/jobs.ts';
import { requesterIn } from '../../records/requester.ts';

/** Limits the retries of a run that crashes its service. */
export const ATTEMPT_LIMIT = 5;

/**
 * The result of an attempt, and when Idunn learned it. `isLate`: the attempt ended at an unknown time while the machine
 * was silent.
 */
export type RunEnd = (JobEnd | { readonly refusal: Refusal }) & { readonly at: Moment; readonly isLate?: boolean };

/** The job's state after an attempt has ended. An interrupted run is queued for a retry. */
export function afterEnd(
  state: JobState,
  running: RunningRun,
  end: RunEnd,
  isRemoved = false,
): { readonly state: JobState; readonly ended: EndedRun } {
  const { run, attempt, since } = running;
  const judged = judge(running, end, isRemoved);
  const isDurationKnown = since.bootId === end.at.bootId && judged.outcome !== 'unknown' && end.isLate !== true;
  const ended: EndedRun = {
    run,
    attempt,
    ...requesterIn(running),
    startedAtMs: since.wallMs,
    durationMs: isDurationKnown ? Math.round(end.at.monotonicMs - since.monotonicMs) : null,
    ...judged,
  };
  const needsRetry = isUnfinished(ended) && attempt < ATTEMPT_LIMIT;
  return {
    ended,
    state: {
      ...state,
      running: null,
      waiting: needsRetry ? { run, attempt: attempt + 1, ...requesterIn(running), since: end.at } : null,
      recent: [ended, ...state.recent].slice(0, RECENT_LIMIT),
      failure: needsRetry || ended.outcome === 'replaced' ? state.failure : failureOf(state.job, ended),
    },
  };
}

export const isUnfinished = ({ outcome }: EndedRun): boolean => outcome === 'cut-off' || outcome === 'unknown';

function judge(
  { stopping, since, timeoutMs }: RunningRun,
  end: RunEnd,
  isRemoved: boolean,
): Pick<EndedRun, 'outcome' | 'detail'> {
  if (stopping === 'timed-out')
    return {
      outcome: stopping,
      detail: `it passed its limit of ${timeoutMs} ms (timeout_ms of the job)`,
    };
  if (stopping === 'replaced')
    return { outcome: stopping, detail: isRemoved ? 'the job was removed' : 'its next time came' };
  if ('refusal' in end) {
    const { code, reason } = end.refusal;
    return { outcome: code === 'join-closed' ? 'cut-off' : 'failed', detail: `${code}: ${reason}`.slice(0, 1_024) };
  }
  // A reboot loses the run only if nobody saw it exit. A run on another machine survives a reboot of the daemon's
  // machine, and its agent reports the exit.
  const isLost = since.bootId !== end.at.bootId && end.exit === null;
  if (isLost) return { outcome: 'unknown', detail: 'the machine rebooted' };
  if (end.isCutOff) return { outcome: 'cut-off', detail: 'the service was replaced or has ended' };
  // A missing process does not show whether the job did its work (I10).
  if (end.exit === null) return { outcome: 'unknown', detail: 'the daemon that started it did not see it end' };
  const { code, signal } = end.exit;
  return { outcome: code === 0 ? 'succeeded' : 'failed', detail: code === null ? `signal ${signal}` : `exit ${code}` };
}

function failureOf(job: string, ended: EndedRun): string | null {
  if (ended.outcome === 'succeeded') return null;
  const what = isUnfinished(ended) ? `was left unfinished ${ended.attempt} times` : 'failed';
  return `job ${job} ${what}: ${ended.detail}`;
}
