import type { PlannedJob } from '@idunn/config';
import type { Moment } from '@idunn/kernel';
import type { JobState, RunningRun } from '../../records/jobs.ts';

export const MINUTE_MS = 60_000;

export const at = (ms: number, bootId = 'boot-1'): Moment => ({ wallMs: ms, monotonicMs: ms, bootId });

export const SWEEP: PlannedJob = {
  id: 'sweep',
  program: { kind: 'artifact', artifact: 'app', path: 'sweep' },
  args: [],
  schedule: { cron: '* * * * *', timeZone: 'UTC' },
  overlap: 'skip',
  timeoutMs: 10 * MINUTE_MS,
};

export const IDLE: JobState = {
  job: 'sweep',
  schedule: SWEEP.schedule,
  handledUntilMs: 0,
  waiting: null,
  running: null,
  recent: [],
  failure: null,
};

export const RUNNING: RunningRun = {
  run: 'run-1',
  attempt: 1,
  actor: 'schedule',
  tenant: 'local',
  activation: 'act-1',
  since: at(0),
  timeoutMs: SWEEP.timeoutMs,
  stopping: null,
};
