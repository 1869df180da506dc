import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isStopped, releaseUp, sleepingArrivalOf } from '../../records/target.ts';
import { OLD } from '../../testing/samples.ts';
import { newJobState, type ScheduledJob } from '../jobs/jobs.ts';
import { servedBefore } from '../testing/admissions.ts';
import { jobsWhileAsleep, withSleepingArrival } from './asleep.ts';

const NOW = { wallMs: 900_000, monotonicMs: 5, bootId: 'boot' };
const RUNNING = { ...servedBefore(), queue: [] };
const IDLE = { ...RUNNING, admitted: null };
const job = (id: string) =>
  ({ id, schedule: { cron: '* * * * *', timeZone: 'UTC' }, timeoutMs: 1_000 }) as ScheduledJob;
const ARRIVAL = {
  subject: OLD.subject,
  stamp: 3,
  dataUntilMs: 800_000,
  jobs: { mail: { handledUntilMs: 600_000, endedAtMs: 0 }, sweep: { handledUntilMs: 600_000, endedAtMs: null } },
};

test('a service that has arrived asleep is up with its release, unless something of it runs', () => {
  const asleep = withSleepingArrival(IDLE, ARRIVAL, [], NOW) ?? assert.fail();
  assert.deepEqual([releaseUp(asleep)?.release, isStopped(asleep)], [OLD.subject.release, false]);
  assert.equal(withSleepingArrival(RUNNING, ARRIVAL, [], NOW), null);
  assert.equal(withSleepingArrival({ ...IDLE, queue: ['tx-1'] }, ARRIVAL, [], NOW), null);
});

test('its jobs are due from where any machine has got, and a run that was cut off is due again', () => {
  const asleep = withSleepingArrival(IDLE, ARRIVAL, [newJobState(job('mail'), 700_000)], NOW) ?? assert.fail();
  const states = jobsWhileAsleep(sleepingArrivalOf(asleep) ?? assert.fail(), ['mail', 'sweep', 'new'].map(job), 0);
  assert.deepEqual(
    states.map(({ handledUntilMs }) => handledUntilMs),
    [700_000, 599_000, 799_000],
  );
});
