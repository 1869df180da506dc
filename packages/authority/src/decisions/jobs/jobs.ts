import { dueTime, nextTime, type PlannedJob } from '@idunn/config';
import type { HistoryDraft, Moment } from '@idunn/kernel';
import type { JobProgress, JobState, RunningRun, WaitingRun } from '../../records/jobs.ts';
import { askedEntry, requesterIn } from '../../records/requester.ts';
import { sinceMs } from '../steps/deadline.ts';
import { afterEnd, isUnfinished, type RunEnd } from './run-end.ts';

/**
 * The longest pause between two decisions. Timers are monotonic, so only waking up notices that the wall clock, which
 * schedules use, was set or has jumped after a sleep.
 */
const WAKE_LIMIT_MS = 60_000;
/** As in cron, setting the clock back by more than this is a correction, and the scheduled times run again. */
const CORRECTION_MS = 3 * 3_600_000;
/** Delay before the second attempt. It doubles with each further attempt. */
const RETRY_DELAY_MS = 1_000;
const SCHEDULE = { actor: 'schedule', tenant: 'local' } as const;

/** A job of the plan, or with `processType` one of the binding. */
export type ScheduledJob = PlannedJob & { readonly processType?: string };

/** The admitted launch, while it runs and no transaction owns its target. */
export interface JobHost {
  readonly activation: string;
  readonly admittedAtMs: number;
  /** A run may have begun under an earlier activation, in a container that has stayed. */
  readonly keepsRuns?: true;
  /** Set if the service arrived from another machine. Its data is complete up to this time. */
  readonly dataUntilMs?: number | undefined;
  readonly jobsElsewhere?: JobProgress | undefined;
  readonly jobs: readonly ScheduledJob[];
}

export interface JobsEvidence {
  readonly target: string;
  readonly now: Moment;
  readonly freshRun: string;
  readonly states: readonly JobState[];
  readonly host: JobHost | null;
  /** For each job, the end of the attempt that the job's state lists as running. */
  readonly ends: ReadonlyMap<string, RunEnd>;
}

export type JobsDecision =
  /** `starts`: the job to run once this change is durable. */
  | {
      readonly kind: 'persist';
      readonly states: readonly JobState[];
      readonly history: readonly HistoryDraft[];
      readonly starts: ScheduledJob | null;
    }
  | { readonly kind: 'rest'; readonly wakeInMs: number | null };

/** A change to one job. A `next` of `null` removes the job from the record. */
type Step = { readonly next: JobState | null; readonly entry?: HistoryDraft; readonly starts?: ScheduledJob };

export const newJobState = (
  { id, schedule }: Pick<PlannedJob, 'id' | 'schedule'>,
  handledUntilMs: number,
): JobState => ({ job: id, schedule, handledUntilMs, waiting: null, running: null, recent: [], failure: null });

/** The next change to one target's jobs, or the time until the next change is due. */
export function decideJobs(e: JobsEvidence): JobsDecision {
  const added = (e.host?.jobs ?? []).filter(({ id }) => e.states.every(({ job }) => job !== id));
  const { host } = e;
  if (host !== null && added.length > 0) {
    const initialState = (job: ScheduledJob): JobState =>
      newJobState(job, handledElsewhereMs(host, job) ?? definedAtMs(host, job, e.now));
    return { kind: 'persist', states: [...e.states, ...added.map(initialState)], history: [], starts: null };
  }

  let wakeInMs = Number.POSITIVE_INFINITY;
  for (const state of e.states) {
    const planned = e.host?.jobs.find(({ id }) => id === state.job);
    const step =
      state.running === null ? decideIdleJob(state, planned, e) : decideRunningJob(state, state.running, planned, e);
    if (typeof step === 'number') {
      wakeInMs = Math.min(wakeInMs, step);
      continue;
    }
    const states = e.states.flatMap((other) => (other === state ? (step.next ?? []) : other));
    return { kind: 'persist', states, history: step.entry ? [step.entry] : [], starts: step.starts ?? null };
  }
  return { kind: 'rest', wakeInMs: Number.isFinite(wakeInMs) ? Math.min(wakeInMs, WAKE_LIMIT_MS) : null };
}

/** Returns the change to a running job, or the milliseconds until a change is due. */
function decideRunningJob(
  state: JobState,
  running: RunningRun,
  planned: PlannedJob | undefined,
  e: JobsEvidence,
): Step | number {
  const end = e.ends.get(state.job);
  if (end !== undefined) return conclude(state, running, end, planned, e);
  if (running.stopping !== null) return Number.POSITIVE_INFINITY;
  if (isRemoved(running, planned, e)) return { next: { ...state, running: { ...running, stopping: 'replaced' } } };
  const leftMs = running.timeoutMs - (sinceMs(running.since, e.now) ?? e.now.wallMs - running.since.wallMs);
  const dueInMs = planned?.overlap === 'replace' ? untilDue(state, e.now) : Number.POSITIVE_INFINITY;
  if (leftMs > 0 && dueInMs > 0) return Math.min(leftMs, dueInMs);
  return { next: { ...state, running: { ...running, stopping: leftMs > 0 ? 'replaced' : 'timed-out' } } };
}

/** Whether the job was removed from the binding during this run. A plan's job goes only with its activation. */
const isRemoved = ({ activation }: RunningRun, planned: PlannedJob | undefined, { host }: JobsEvidence): boolean =>
  planned === undefined && (host?.activation === activation || host?.keepsRuns === true);

/** From when a new or changed job counts: from its plan's admission, or from now if the binding defines it. */
const definedAtMs = ({ admittedAtMs }: JobHost, { processType }: ScheduledJob, now: Moment): number =>
  processType === undefined ? admittedAtMs : now.wallMs;

function conclude(
  before: JobState,
  running: RunningRun,
  end: RunEnd,
  planned: PlannedJob | undefined,
  e: JobsEvidence,
): Step {
  const { target, now } = e;
  const { state, ended } = afterEnd(before, running, end, isRemoved(running, planned, e));
  // A scheduled time that passed during the run is dropped only with `overlap = "skip"`, and only if the run finished.
  // Otherwise it stays due.
  const skipped = planned?.overlap === 'skip' && !isUnfinished(ended) && untilDue(state, end.at) <= 0;
  const { run, attempt, outcome, detail, durationMs, startedAtMs } = ended;
  const { activation } = running;
  const startedAt = new Date(startedAtMs).toISOString();
  const body = { job: state.job, run, attempt, outcome, detail, durationMs, startedAt, activation, skipped };
  return {
    next: skipped ? { ...state, handledUntilMs: end.at.wallMs } : state,
    entry: askedEntry(running, { kind: 'job.ended', subject: target, atMs: now.wallMs, body }),
  };
}

/** Returns the change to a job that is not running, or the milliseconds until a change is due. */
function decideIdleJob(
  state: JobState,
  planned: ScheduledJob | undefined,
  { host, now, freshRun }: JobsEvidence,
): Step | number {
  if (host === null) return Number.POSITIVE_INFINITY;
  if (planned === undefined) return { next: null };
  const scheduled: WaitingRun = { run: freshRun, attempt: 1, ...SCHEDULE, since: now };
  const { schedule } = planned;

  const elsewhereMs = handledElsewhereMs(host, planned) ?? state.handledUntilMs;
  if (state.handledUntilMs < elsewhereMs && elsewhereMs <= now.wallMs + CORRECTION_MS) {
    // Drop a run that was left waiting here, if another machine has finished a later run of the job.
    const isMadeUp = typeof host.jobsElsewhere?.[state.job]?.endedAtMs === 'number';
    return { next: { ...state, schedule, handledUntilMs: elsewhereMs, waiting: isMadeUp ? null : state.waiting } };
  }

  if (schedule.cron !== state.schedule.cron || schedule.timeZone !== state.schedule.timeZone) {
    // The old schedule applies until the change. The new schedule does not apply retroactively.
    const changedAtMs = definedAtMs(host, planned, now);
    const missed = dueTime(state.schedule, state.handledUntilMs, changedAtMs) === null ? null : scheduled;
    const handledUntilMs = Math.max(state.handledUntilMs, changedAtMs);
    return { next: { ...state, schedule, handledUntilMs, waiting: state.waiting ?? missed } };
  }
  if (state.handledUntilMs > now.wallMs + CORRECTION_MS) return { next: { ...state, handledUntilMs: now.wallMs } };

  const inMs = state.waiting === null ? untilDue(state, now) : untilRetry(state.waiting, now);
  if (inMs > 0) return inMs;
  const nextRun = state.waiting ?? scheduled;
  const running: RunningRun = {
    run: nextRun.run,
    attempt: nextRun.attempt,
    ...requesterIn(nextRun),
    activation: host.activation,
    since: now,
    timeoutMs: planned.timeoutMs,
    stopping: null,
  };
  // One run covers all the scheduled times that have passed.
  const handledUntilMs = Math.max(state.handledUntilMs, now.wallMs);
  return { next: { ...state, handledUntilMs, waiting: null, running }, starts: planned };
}

/**
 * Up to when the previous home has handled a job. Unless it reported that the last run had ended, a run that began
 * within the job's time limit may have been interrupted. So every scheduled time from then on is still due.
 */
export function handledElsewhereMs(
  { dataUntilMs, jobsElsewhere }: Pick<JobHost, 'dataUntilMs' | 'jobsElsewhere'>,
  { id, timeoutMs }: PlannedJob,
): number | null {
  if (dataUntilMs === undefined) return null;
  const { handledUntilMs = dataUntilMs, endedAtMs = null } = jobsElsewhere?.[id] ?? {};
  return endedAtMs === null ? Math.min(handledUntilMs, dataUntilMs) - timeoutMs : handledUntilMs;
}

export const progressOf = (states: readonly JobState[]): JobProgress =>
  Object.fromEntries(
    states.map(({ job, handledUntilMs, running, waiting, recent: [last] }) => {
      const endedAtMs = (last?.startedAtMs ?? 0) + (last?.durationMs ?? 0);
      return [job, { handledUntilMs, endedAtMs: running === null && waiting === null ? endedAtMs : null }];
    }),
  );

const untilDue = ({ schedule, handledUntilMs }: JobState, now: Moment): number =>
  (nextTime(schedule, handledUntilMs) ?? Number.POSITIVE_INFINITY) - now.wallMs;

const untilRetry = ({ attempt, since }: WaitingRun, now: Moment): number =>
  attempt === 1 ? 0 : RETRY_DELAY_MS * 2 ** (attempt - 2) - (sinceMs(since, now) ?? Number.POSITIVE_INFINITY);
