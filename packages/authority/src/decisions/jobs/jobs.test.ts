import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PlannedJob } from '@idunn/config';
import type { JobState } from '../../records/jobs.ts';
import { at, IDLE, MINUTE_MS, RUNNING, SWEEP } from '../testing/jobs.ts';
import { decideJobs, type JobsEvidence, progressOf } from './jobs.ts';

const BUSY: JobState = { ...IDLE, running: RUNNING };
const hostWith = (job: Partial<PlannedJob> = {}, admittedAtMs = 0) => ({
  host: { activation: 'act-1', admittedAtMs, jobs: [{ ...SWEEP, ...job }] },
});

/** Decides until it rests: the state, the starts on the way, and the wait. */
function settle(state: JobState | null, nowMs: number, more: Partial<JobsEvidence> = {}) {
  let e: JobsEvidence = {
    target: 'shop',
    now: at(nowMs),
    freshRun: 'run-2',
    states: state === null ? [] : [state],
    ends: new Map(),
    ...hostWith(),
    ...more,
  };
  for (let starts = 0; ;) {
    const decision = decideJobs(e);
    if (decision.kind === 'rest') return { state: e.states[0], starts, wakeInMs: decision.wakeInMs };
    if (decision.starts !== null) starts += 1;
    e = { ...e, states: decision.states, ends: new Map() };
  }
}

const ended = (nowMs: number, isCutOff = false) => ({
  ends: new Map([['sweep', { exit: { code: 0, signal: null }, isCutOff, at: at(nowMs) }]]),
});

test('a new job has no past before its admission, and a job that left the recipe is forgotten', () => {
  const { starts, wakeInMs } = settle(null, 10.5 * MINUTE_MS, hostWith({}, 10.2 * MINUTE_MS));
  assert.deepEqual([starts, wakeInMs], [0, MINUTE_MS / 2]);
  assert.equal(settle(IDLE, 0, { host: { ...hostWith().host, jobs: [] } }).state, undefined);
});

test('nothing starts without a host; then one run makes up for every time that was missed', () => {
  assert.deepEqual(settle(IDLE, 9 * MINUTE_MS, { host: null }), { state: IDLE, starts: 0, wakeInMs: null });
  const { state, starts } = settle(IDLE, 9 * MINUTE_MS);
  assert.deepEqual([starts, state?.running?.activation, state?.handledUntilMs], [1, 'act-1', 9 * MINUTE_MS]);
});

test('a time that comes during a run is skipped, waits for its end, or ends it', () => {
  const nowMs = 2.5 * MINUTE_MS;
  const overlaps = ['skip', 'queue', 'replace'] as const;
  const stopping = overlaps.map((overlap) => settle(BUSY, nowMs, hostWith({ overlap })).state?.running?.stopping);
  assert.deepEqual(stopping, [null, null, 'replaced']);
  const starts = overlaps.map((overlap) => settle(BUSY, nowMs, { ...hostWith({ overlap }), ...ended(nowMs) }).starts);
  assert.deepEqual(starts, [0, 1, 1]);
});

test('the time limit holds without a host too', () => {
  assert.equal(settle(BUSY, SWEEP.timeoutMs - 7, { host: null }).wakeInMs, 7);
  assert.equal(settle(BUSY, SWEEP.timeoutMs, { host: null }).state?.running?.stopping, 'timed-out');
});

test('a run that was cut off is made up under its id after a pause', () => {
  const { state, starts, wakeInMs } = settle(BUSY, 500, ended(500, true));
  assert.deepEqual([starts, wakeInMs], [0, 1_000]);
  const running = settle(state ?? null, 1_500).state?.running;
  assert.deepEqual([running?.run, running?.attempt], ['run-1', 2]);
});

test('a new schedule counts from its admission, and runs that the old one missed are made up', () => {
  const hourly = { schedule: { cron: '0 * * * *', timeZone: 'UTC' } };
  assert.equal(settle(IDLE, 2 * MINUTE_MS, hostWith(hourly, 2 * MINUTE_MS)).starts, 1);
  assert.equal(settle({ ...IDLE, ...hourly }, 9.5 * MINUTE_MS, hostWith({}, 9.2 * MINUTE_MS)).starts, 0);
});

test('a clock that is set back a little repeats no time; set back by days, it silences no job', () => {
  const handled = (minutes: number): number | undefined =>
    settle({ ...IDLE, handledUntilMs: minutes * MINUTE_MS }, 0).state?.handledUntilMs;
  assert.deepEqual([handled(60), handled(6_000)], [60 * MINUTE_MS, 0]);
});

test('after an arrival, a time that the last home may not have finished is made up, and an earlier one is not', () => {
  const hourly = { ...SWEEP, schedule: { cron: '0 * * * *', timeZone: 'UTC' } };
  const startsWith = (dataUntilMinute: number, known: readonly JobState[]): boolean => {
    const host = { activation: 'act-1', admittedAtMs: 90 * MINUTE_MS, dataUntilMs: dataUntilMinute * MINUTE_MS };
    const e = { target: 'app', now: at(90 * MINUTE_MS), freshRun: 'run-2', host: { ...host, jobs: [hourly] } };
    const first = decideJobs({ ...e, states: known, ends: new Map() });
    assert.ok(first.kind === 'persist');
    const next = decideJobs({ ...e, states: first.states, ends: new Map() });
    return next.kind === 'persist' && next.starts !== null;
  };
  for (const known of [[], [{ ...IDLE, schedule: hourly.schedule }]]) {
    assert.deepEqual(
      [50, 65, 75].map((minute) => startsWith(minute, known)),
      [true, true, false],
    );
  }
});

/** The service arrives at minute 5 with its data whole. Its hourly job began at minute 0 on the last home. */
function arrivedWith(endedAtMs: number | null, dataUntilMs = 5 * MINUTE_MS): Partial<JobsEvidence> {
  const { host } = hostWith({ schedule: HOURLY }, 5 * MINUTE_MS);
  return { host: { ...host, dataUntilMs, jobsElsewhere: { sweep: { handledUntilMs: 10, endedAtMs } } } };
}
const HOURLY = { cron: '0 * * * *', timeZone: 'UTC' };

test('after an arrival, a run that the last home finished is not repeated, and one that it began is', () => {
  const stale = { ...IDLE, handledUntilMs: -600 * MINUTE_MS };
  for (const known of [null, stale, { ...stale, schedule: HOURLY }]) {
    assert.equal(settle(known, 5 * MINUTE_MS, arrivedWith(20)).starts, 0);
    assert.equal(settle(known, 5 * MINUTE_MS, arrivedWith(null)).starts, 1);
    // A service without stores loses no data, however long its machine was off.
    assert.equal(settle(known, 50 * MINUTE_MS, arrivedWith(null, 50 * MINUTE_MS)).starts, 1);
    assert.equal(settle(known, 110 * MINUTE_MS, arrivedWith(20, 110 * MINUTE_MS)).starts, 1);
  }
});

test('a service that comes back drops the retry that another home has made up, even if that clock is ahead', () => {
  const waiting = { run: 'run-1', attempt: 2, actor: 'schedule', tenant: 'local', since: at(-60_000) };
  const cutOff = { ...IDLE, schedule: HOURLY, handledUntilMs: -60 * MINUTE_MS, waiting };
  for (const nowMs of [5 * MINUTE_MS, -1_000]) {
    const { starts, state } = settle(cutOff, nowMs, arrivedWith(20));
    assert.deepEqual([starts, state?.waiting, state?.handledUntilMs], [0, null, 10]);
  }
  assert.equal(settle({ ...cutOff, handledUntilMs: 10 }, 5 * MINUTE_MS, arrivedWith(20)).starts, 1);
});

test('a job’s progress has no end while a run is open', () => {
  const ended = { ...RUNNING, startedAtMs: 10, durationMs: 5, outcome: 'succeeded', detail: '' } as const;
  const states = [IDLE, { ...IDLE, recent: [ended] }, BUSY, { ...IDLE, waiting: RUNNING }];
  const ends = states.map((state) => progressOf([state])['sweep']?.endedAtMs);
  assert.deepEqual(ends, [0, 15, null, null]);
});
