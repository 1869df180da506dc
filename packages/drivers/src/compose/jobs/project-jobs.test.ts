import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import type { JobRequest } from '@idunn/authority';
import { ok, systemClock, systemTimers } from '@idunn/kernel';
import { readStat } from '@idunn/system/linux/proc';
import type { ActivationNotes } from '../activation/notes.ts';
import type { ComposeContext } from '../context.ts';
import { LABEL } from '../names.ts';
import { type FakeAnswer, fakeEngine } from '../testing/fake-engine.ts';
import { signalProcess } from '../watch/exec-leftovers.ts';
import { ProjectJobs } from './project-jobs.ts';
import { writeTicket } from './ticket.ts';

const skip = process.platform !== 'linux';
const NAMES = { target: 'shop', job: 'sweep', activation: 'activation-1' };
/** Every process has this in the name of its control group, so the test's own processes count as the container's. */
const CONTAINER = ':';

async function contextOf(t: TestContext, answer: (path: string) => FakeAnswer): Promise<ComposeContext> {
  const { engine, directory } = await fakeEngine(t, answer);
  const directories = { runtime: directory, logs: directory };
  const context = { fleet: 'fleet', engine, directories, clock: systemClock(), timers: systemTimers, warn: () => {} };
  return context as unknown as ComposeContext;
}

function isAlive(pid: number): boolean {
  const stat = readStat(pid);
  return stat.kind === 'seen' && stat.value.state !== 'Z';
}

/** Ignores SIGTERM, and then prints its pid. */
const STUBBORN = `sh -c 'trap "" TERM; echo $$; exec sleep 600'`;
const CHILDREN = {
  'a child that has left its session and its parent': `(setsid ${STUBBORN} &)`,
  'a child that has left its environment and its parent': `(env -i ${STUBBORN} &)`,
  // As under `su - USER -c`.
  'a child without its session and environment, whose parent dies of SIGTERM': `setsid env -i ${STUBBORN} & :`,
};

for (const [name, line] of Object.entries(CHILDREN)) {
  test(`a fence ends ${name}`, { skip }, async (t) => {
    const attempt = `run-${process.pid}.1`;
    const command = spawn('sh', ['-c', `${line}; exec sleep 600`], {
      detached: true,
      env: { PATH: process.env['PATH'], IDUNN_JOB_RUN: attempt },
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    t.after(() => command.kill('SIGKILL'));
    const child = Number((await createInterface(command.stdout)[Symbol.asyncIterator]().next()).value);
    t.after(() => isAlive(child) && signalProcess(child, 'SIGKILL'));
    const context = await contextOf(t, (path) => {
      const Running = command.signalCode === null;
      const state = { Running, ExitCode: Running ? null : 143, Pid: command.pid, ContainerID: CONTAINER };
      return path === '/exec/exec-1/json' ? [200, state] : [500, {}];
    });
    await writeTicket(context, {
      schema: 'idunn.project-job/v1',
      ...NAMES,
      attempt,
      bootId: context.clock.bootId,
      logLimits: { bytes: 1_000_000, files: 1 },
      exec: { id: 'exec-1', container: CONTAINER },
    });
    const jobs = new ProjectJobs(context, {} as ActivationNotes);
    t.after(() => jobs.close());
    await jobs.load();

    assert.deepEqual(await jobs.cutOff(NAMES, ['another'], 500), ok('stopped'));
    assert.equal(isAlive(child), true);
    assert.deepEqual(await jobs.cutOff(NAMES, [NAMES.job], 500), ok('stopped'));
    assert.equal(isAlive(child), false);
    assert.equal((await jobs.ended(NAMES)).isCutOff, true);
  });
}

test('C1: a job does not run the own command of a service whose container waits for its restart', async (t) => {
  const times = { StartedAt: '2026-01-01T00:00:00Z', FinishedAt: '2026-01-02T00:00:00Z' };
  const crashed = {
    Id: 'db-1',
    Name: '/db',
    Created: '2026-01-01T00:00:00Z',
    Image: 'image',
    State: { Status: 'exited', Running: false, Pid: 0, ExitCode: 1, OOMKilled: false, ...times },
    Config: { Labels: { [LABEL.service]: 'db' }, Tty: false },
    HostConfig: { NetworkMode: 'bridge' },
    NetworkSettings: { Networks: {} },
  };
  const context = await contextOf(t, (path) => [200, path === '/containers/json' ? [{ Id: 'db-1' }] : crashed]);
  const services = [{ name: 'db', isOneOff: false, policy: { when: 'always' } }];
  const note = { ...NAMES, phase: 'running', running: { services, containers: [{ id: 'db-1', service: 'db' }] } };
  const jobs = new ProjectJobs(context, { of: () => note } as unknown as ActivationNotes);
  const request = {
    ...NAMES,
    activation: NAMES,
    launch: { args: [], limits: {}, manager: { driver: 'compose', services } },
    bound: { processType: 'db', attempt: 'run-1.1' },
  };
  const started = await jobs.start(request as unknown as JobRequest, async () => true);
  assert.match(started.ok ? '' : started.refusal.reason, /no command, and db already runs its own/);
});
