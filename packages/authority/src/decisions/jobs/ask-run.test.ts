import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobState } from '../../records/jobs.ts';
import { at, IDLE, RUNNING } from '../testing/jobs.ts';
import { askRun } from './ask-run.ts';

const run = { run: 'run-9', actor: 'login:ada', tenant: 'local', reason: 'a test' };
const ask = (state: JobState, isAdmitted = true, job = 'sweep') =>
  askRun([state], isAdmitted, { target: 'shop', job, run }, at(5));

test('a run that is asked for waits in the record, and the history says who and why', () => {
  const asked = ask(IDLE);
  assert.ok(asked.ok);
  assert.deepEqual(asked.value.states[0]?.waiting, { ...run, attempt: 1, since: at(5) });
  const [entry] = asked.value.history;
  assert.deepEqual([entry?.actor, entry?.body], ['login:ada', { job: 'sweep', run: 'run-9', reason: 'a test' }]);
});

test('it is refused while the target is down, for an unknown job, and beside another run', () => {
  assert.deepEqual(
    [ask(IDLE, false), ask(IDLE, true, 'mail'), ask({ ...IDLE, running: RUNNING })].map((one) =>
      one.ok ? null : one.refusal.code,
    ),
    ['job-target-down', 'job-unknown', 'job-busy'],
  );
});
