import { type HistoryDraft, type Moment, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { JobState, WaitingRun } from '../../records/jobs.ts';
import { askedEntry } from '../../records/requester.ts';

export interface AskedRun {
  readonly target: string;
  readonly job: string;
  readonly run: Omit<WaitingRun, 'attempt' | 'since'>;
}

/** Queues a run that an operator requested. Like a retry, it waits in the record, so it survives a daemon restart. */
export function askRun(
  states: readonly JobState[],
  isAdmitted: boolean,
  { target, job, run }: AskedRun,
  now: Moment,
): Outcome<{ readonly states: readonly JobState[]; readonly history: readonly HistoryDraft[] }> {
  if (!isAdmitted) return refused(refusal('job-target-down', `${target} is not up, so none of its jobs runs.`));
  const state = states.find((entry) => entry.job === job);
  if (state === undefined) {
    const known = states.length === 0 ? 'it has none' : `it has ${states.map((entry) => entry.job).join(', ')}`;
    return refused(refusal('job-unknown', `${target} has no job ${job}; ${known}.`));
  }
  const pending = state.running ?? state.waiting;
  if (pending !== null) return refused(refusal('job-busy', `The run ${pending.run} of ${job} has not ended.`));
  const waiting: WaitingRun = { ...run, attempt: 1, since: now };
  return ok({
    states: states.map((entry) => (entry === state ? { ...state, waiting } : entry)),
    history: [askedEntry(run, { kind: 'job.asked', subject: target, atMs: now.wallMs, body: { job, run: run.run } })],
  });
}
