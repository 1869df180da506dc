import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKUPS } from '../ports/restore.ts';
import type { ScalingCommand } from '../scaling.ts';
import type { Scenario } from '../scenario.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { SimulatedProject } from '../world/project-plan.ts';
import { type ProjectRun, projectRun } from './testing/project-run.ts';

type ScriptAction = ScalingCommand | ((at: ProjectRun) => void);

const JOB = { schedule: { cron: '0 0 29 2 *', timeZone: 'UTC' }, timeoutMs: 70_000 };
/** Longer than a command waits for a job. */
const LONG_MS = 65_000;
const KEEPS = { listsDatabase: true } as const;
const OVERLAPS = { ...KEEPS, isShareable: true } as const;
const MIGRATES = { ...KEEPS, trial: 'breaks-old' } as const;
const RESTORE = { kind: 'restore', file: BACKUPS.good } as const;
const EACH_SECOND = { ...JOB, schedule: { cron: '* * * * * *', timeZone: 'UTC' } };
const up = (ref: string): ScalingCommand => ({ kind: 'up', ref });

interface Script {
  readonly project?: SimulatedProject;
  readonly takesMs?: number;
  /** Strikes while the job runs. */
  readonly action: ScriptAction;
  /** What ends each run. */
  readonly ends: string;
}

const SCRIPTS: Readonly<Record<string, Script>> = {
  'nothing happens': { action: () => {}, ends: 'itself' },
  'a deployment keeps its container': { project: KEEPS, takesMs: LONG_MS, action: up('good/2'), ends: 'itself' },
  'a deployment has no pause': { project: OVERLAPS, takesMs: LONG_MS, action: up('good/2'), ends: 'itself' },
  'an overlap fails': { project: OVERLAPS, takesMs: LONG_MS, action: up('says-failed/2'), ends: 'itself' },
  'a migration waits for it': { project: MIGRATES, action: up('good/2'), ends: 'itself' },
  'a failed migration restores its snapshot': {
    project: MIGRATES,
    takesMs: LONG_MS,
    action: up('exits-after-grant/2'),
    ends: 'stop-companions itself',
  },
  'the project restarts': { action: { kind: 'restart' }, ends: 'stop-companions itself' },
  'the website dies': { action: ({ sim }) => sim.kill('app'), ends: 'itself' },
  'the machine reboots': { action: ({ sim }) => sim.reboot(), ends: 'lost itself' },
  'the project goes down': { action: { kind: 'down' }, ends: 'container' },
  'a restore waits for it': { action: RESTORE, ends: 'itself' },
  'a restore has waited long enough': { takesMs: LONG_MS, action: RESTORE, ends: 'container itself' },
  'it passes its time limit': { takesMs: 2 * JOB.timeoutMs, action: () => {}, ends: 'stop-job' },
  'it is removed': { action: ({ containers }) => containers.jobs.bind('none'), ends: 'stop-job' },
};

async function deployed(project: SimulatedProject = {}, faults: Partial<Scenario> = {}): Promise<ProjectRun> {
  const at = projectRun(project, faults);
  await at.run(up('good/1'));
  await at.sim.pass(500);
  return at;
}

async function play({ project, takesMs = 5_000, action }: Script, faults: Partial<Scenario> = {}) {
  const at = await deployed(project, faults);
  const [{ sim, containers }, from] = [at, at.sim.points];
  containers.jobs.takesMs = takesMs;
  containers.jobs.bind(JOB);
  // The engine may die before it has recorded the request, so the operator repeats it.
  for (let waitedMs = 0; containers.jobs.runs.length === 0; waitedMs += 100) {
    assert.ok(waitedMs < 20_000, 'the job did not start');
    void sim.engine?.runJob({ target: 'app', job: 'sweep', actor: 'ada', tenant: 'local' }).catch(() => null);
    await sim.pass(100);
  }
  await (typeof action === 'function' ? action(at) : at.run(action));
  await sim.pass(Math.min(takesMs, JOB.timeoutMs) + 20_000);
  const ends = containers.jobs.runs.map(({ end }) => end?.by ?? 'lost').join(' ');
  return { ...at, from, to: sim.points, ends };
}

/** The attempts that the records call successful, although they did not end by themselves. */
async function falseSuccesses({ sim, containers }: ProjectRun): Promise<readonly string[]> {
  const [job] = await sim.ask((engine) => engine.jobs('app'));
  const succeeded = (job?.recent ?? []).filter(({ outcome }) => outcome === 'succeeded');
  const real = containers.jobs.runs.flatMap(({ attempt, end }) => (end?.by === 'itself' ? attempt : []));
  return succeeded.map(({ run, attempt }) => `${run}.${attempt}`).filter((attempt) => !real.includes(attempt));
}

for (const [name, script] of Object.entries(SCRIPTS)) {
  test(`no run of a job outlives its container or overlaps if ${name}, wherever the engine dies`, async () => {
    const faultless = await play(script);
    assert.deepEqual([faultless.violations(), await falseSuccesses(faultless), faultless.ends], [[], [], script.ends]);
    const stride = EVERY_POINT || faultless.to - faultless.from < 20 ? 1 : 11;
    for (const crashAt of pointsTried(faultless.from + 1, faultless.to, stride)) {
      const crashed = await play(script, { crashAt });
      assert.deepEqual([crashed.violations(), await falseSuccesses(crashed), crashAt], [[], [], crashAt]);
      assert.equal(crashed.ends.split(' ').at(-1), script.ends.split(' ').at(-1), `${crashed.ends} at ${crashAt}`);
    }
  });
}

test('a job that is due at any moment of a deployment never runs beside another run or a restore', async () => {
  for (const project of [{}, { trial: 'breaks-old' }, { isShareable: true }] as const) {
    for (const afterMs of pointsTried(0, 1_000, EVERY_POINT ? 7 : 97)) {
      const at = await deployed(project);
      at.containers.jobs.takesMs = 900;
      at.containers.jobs.bind(EACH_SECOND);
      await at.sim.pass(1_000 + afterMs);
      await at.run(up('good/2'));
      await at.sim.pass(3_000);
      assert.deepEqual([at.violations(), afterMs], [[], afterMs]);
      assert.equal(new Set(at.containers.jobs.runs.map(({ activation }) => activation)).size, 2);
    }
  }
});

test('a new job makes up for no time before it was added, and a binding with a fault loses no job', async () => {
  const { sim, containers } = await deployed();
  const recent = async () => (await sim.ask((engine) => engine.jobs('app')))[0]?.recent.length;
  await sim.pass(10_000);
  // The simulated wall clock begins one second into an hour, so the first of these times has passed.
  containers.jobs.bind({ ...JOB, schedule: { cron: '5,30 0 * * * *', timeZone: 'UTC' } });
  await sim.pass(5_000);
  assert.equal(await recent(), 0);
  await sim.pass(20_000);
  containers.jobs.bind('unreadable');
  await sim.pass(5_000);
  assert.equal(await recent(), 1);
});

test('the checker catches a job that a migration leaves running, and a run beside it', async () => {
  const at = await deployed(MIGRATES);
  at.containers.jobs.takesMs = 60_000;
  at.containers.jobs.bind(EACH_SECOND);
  await at.sim.pass(1_500);
  const run = at.containers.jobs.runs[0] ?? assert.fail();
  const { finish } = run;
  // The driver reports an end, but the process lives on.
  run.finish = (by, end) => {
    finish(by, end);
    run.end = null;
  };
  await at.run(up('good/2'));
  await at.sim.pass(3_000);
  assert.match(at.violations().join(), /still ran when the snapshot was taken.*two runs of a job overlapped/);
});

test('a job that is added and asked for during a deployment runs after it', async () => {
  const at = await deployed();
  const asked = Promise.withResolvers<unknown>();
  const ask = (): void => {
    if (at.containers.running.includes('worker')) return void at.world.time.after(1, ask);
    at.containers.jobs.bind(JOB);
    asked.resolve(at.sim.engine?.runJob({ target: 'app', job: 'sweep', actor: 'ada', tenant: 'local' }));
  };
  ask();
  await at.run(up('good/2'));
  await at.sim.pass(3_000);
  assert.partialDeepStrictEqual(await asked.promise, { ok: true });
  assert.deepEqual([at.violations(), at.containers.jobs.runs.map(({ end }) => end?.by)], [[], ['itself']]);
});
