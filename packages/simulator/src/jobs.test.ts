import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RecordOf } from '@idunn/authority';
import { BACKUPS } from './ports/restore.ts';
import { GATED, NO_FAULTS, type Scenario, scenarioOf } from './scenario.ts';
import { type Report, Simulation } from './simulation.ts';
import type { SimulatedRun } from './world/process.ts';
import type { SimulatedJob, TargetShape } from './world/sources.ts';
import type { World } from './world/world.ts';

const EMBEDDED: TargetShape = { stores: 1, routed: true };
/** The simulated wall clock begins one second into an hour, so this is due once within a run: after 2 s. */
const ONCE: SimulatedJob = { cron: '3 0 * * * *', takesMs: 1_000, overlap: 'skip', timeoutMs: 5_000 };

const deployed = (job: Partial<SimulatedJob>, more: Partial<Scenario> = {}, shape = EMBEDDED): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: { ...shape, job: { ...ONCE, ...job } } },
  deploys: [{ target: 'app', atMs: 10, behaviour: 'good', revision: 1 }],
  ...more,
});
const againAt = (atMs: number): Partial<Scenario> => ({
  deploys: [10, atMs].map((ms, index) => ({ target: 'app', atMs: ms, behaviour: 'good', revision: index + 1 })),
});
const run = (scenario: Scenario): Promise<Report> => new Simulation(scenario).run();

/** A record of a target as it was durable when a run started. */
function durable<K extends 'jobs' | 'target' | 'continuity'>(
  world: World,
  kind: K,
  { target, ledgerAt }: Pick<SimulatedRun, 'target' | 'ledgerAt'>,
): RecordOf<K> | null {
  const written = world.ledger.entries
    .slice(0, ledgerAt)
    .flatMap((one) => (one.kind === 'durable' ? one.mutations : []));
  return (written.findLast(({ key }) => key.kind === kind && key.id === target)?.next ?? null) as RecordOf<K> | null;
}

/** What holds of every script: the intent first, only in what is admitted, and one run of a job at a time. */
function faultsOf({ world, violations }: Report): readonly string[] {
  const faults = world.jobRuns.flatMap((one, index) => {
    const before = world.jobRuns.slice(0, index).findLast(({ target }) => target === one.target);
    return Object.entries({
      'without an intent': durable(world, 'jobs', one)?.jobs[0]?.running?.activation !== one.activation,
      'outside what is admitted': durable(world, 'target', one)?.admitted?.document.activation !== one.activation,
      'beside another': before !== undefined && (before.end?.atMs ?? Number.POSITIVE_INFINITY) > one.startedMs,
    }).flatMap(([what, isSo]) => (isSo ? [`a run started ${what} at ${one.startedMs}`] : []));
  });
  return [...faults, ...violations.map(({ of, detail }) => `${of}: ${detail}`)];
}

const scriptOf = ({ world }: Report): string =>
  world.jobRuns.map(({ end }) => (end?.isCutOff === true ? 'cut' : String(end?.exit?.code ?? 'stopped'))).join(' ');

const incidentsOf = ({ world }: Report): readonly boolean[] =>
  world.ledger.of('told-incident').flatMap(({ code, open }) => (code === 'job-failed' ? [open] : []));

const SCRIPTS: readonly (readonly [string, Scenario, string])[] = [
  ['it runs once at its time', deployed({}), '0'],
  ['a deployment cuts it off', deployed({}, againAt(2_200)), 'cut 0'],
  ['a gated deployment cuts it off', deployed({}, againAt(2_200), GATED), 'cut 0'],
  ['its service dies', deployed({ takesMs: 4_000 }, { kills: [{ target: 'app', atMs: 2_200 }] }), 'cut 0'],
  ['the machine reboots', deployed({}, { reboots: [{ atMs: 2_200 }] }), 'cut 0'],
  ['its time passes during a restart', deployed({}, { kills: [{ target: 'app', atMs: 1_995 }] }), '0'],
  ['it passes its limit', deployed({ takesMs: 9_000 }), 'stopped'],
  ['its target goes down first', deployed({}, { orders: [{ target: 'app', atMs: 900, kind: 'down' }] }), ''],
  ['its target goes down meanwhile', deployed({}, { orders: [{ target: 'app', atMs: 2_200, kind: 'down' }] }), 'cut'],
];

for (const [name, scenario, script] of SCRIPTS) {
  test(`a job: ${name}`, async () => {
    const report = await run(scenario);
    assert.deepEqual(faultsOf(report), []);
    assert.equal(scriptOf(report), script);
  });
}

test('I6: after a death around any write or effect, a due job ends, and is repeated at most once', async () => {
  const scenario = deployed({}, againAt(2_200));
  const { points, begun } = await run(scenario);
  const scripts = new Set<string>();
  // The first deployment is swept without jobs elsewhere; its last steps are here, with the first write of the job.
  for (let crashAt = (begun[1] ?? 0) - 20; crashAt <= points; crashAt += 1) {
    const report = await run({ ...scenario, crashAt });
    assert.deepEqual([faultsOf(report), incidentsOf(report)], [[], []], `death at ${crashAt}`);
    scripts.add(scriptOf(report));
  }
  assert.deepEqual([...scripts].toSorted(), ['0', 'cut 0', 'cut 0 0']);
});

test('I6: the time limit holds through a death around any write or effect, and opens an incident', async () => {
  const scenario = deployed({ takesMs: 15_000 });
  const { points } = await run(scenario);
  for (let crashAt = points - 16; crashAt <= points; crashAt += 1) {
    const report = await run({ ...scenario, crashAt });
    assert.deepEqual([faultsOf(report), scriptOf(report), incidentsOf(report)], [[], 'stopped', [true]], `${crashAt}`);
  }
});

test('I10: a run that ended while the engine was away is unknown, also once its time limit has passed', async () => {
  const simulation = new Simulation(deployed({ cron: '0 0 29 2 *', takesMs: 4, timeoutMs: 20 }));
  await simulation.run();
  await simulation.ask((engine) => engine.runJob({ target: 'app', job: 'sweep', actor: 'ada', tenant: 'local' }));
  while (simulation.world.jobRuns.length === 0) await simulation.pass(1);
  simulation.crash('running');
  await simulation.pass(5_000);
  const recent = (await simulation.ask((engine) => engine.target('app')))?.jobs?.[0]?.recent;
  assert.deepEqual(
    recent?.map(({ outcome }) => outcome),
    ['succeeded', 'unknown'],
  );
});

test('a failing job is one incident, which its next success closes, and so does down', async () => {
  const failing = { cron: '3,7,11 0 * * * *', exits: [1, 1] };
  const mended = await run(deployed(failing));
  assert.deepEqual([scriptOf(mended), incidentsOf(mended)], ['1 1 0', [true, false]]);
  const down = await run(deployed(failing, { orders: [{ target: 'app', atMs: 5_000, kind: 'down' }] }));
  assert.deepEqual([scriptOf(down), incidentsOf(down)], ['1', [true, false]]);
});

test('a run that was asked for survives the engine; one beside it, of no job or of no service is refused', async () => {
  const simulation = new Simulation(deployed({}));
  await simulation.run();
  const ask = async (job: string, target = 'app'): Promise<string> => {
    const answer = await simulation.ask((engine) => engine.runJob({ target, job, actor: 'ada', tenant: 'local' }));
    return answer.ok ? answer.value : answer.refusal.code;
  };
  assert.deepEqual([await ask('mail'), await ask('sweep', 'other')], ['job-unknown', 'job-target-down']);
  const id = await ask('sweep');
  simulation.crash('asked');
  await simulation.pass(100);
  assert.equal(await ask('sweep'), 'job-busy');
  await simulation.pass(5_000);
  const [last] = (await simulation.ask((engine) => engine.target('app')))?.jobs?.[0]?.recent ?? [];
  assert.deepEqual([last?.run, last?.actor, last?.outcome], [id, 'ada', 'succeeded']);
});

test('jobs keep their rules in drawn scenarios, and break none of the others', async () => {
  let runs = 0;
  for (let seed = 1; seed <= 15; seed += 1) {
    const drawn = scenarioOf(seed);
    // Records that are put back, or a second authority's, are not the ones that the ledger shows last.
    if (drawn.restored !== undefined || drawn.rival !== undefined) continue;
    const overlap = (['skip', 'queue', 'replace'] as const)[seed % 3] ?? 'skip';
    const job = { ...ONCE, cron: '0-20/2 0 * * * *', takesMs: 700 * (1 + (seed % 4)), overlap };
    const shapes = Object.fromEntries(Object.entries(drawn.shapes).map(([name, shape]) => [name, { ...shape, job }]));
    const report = await run({ ...drawn, shapes });
    assert.deepEqual(faultsOf(report), [], `seed ${seed}`);
    runs += report.world.jobRuns.length;
  }
  assert.ok(runs > 20, `${runs} runs`);
});

test('a restore costs a job that is due meanwhile no attempt, and its service no failure', async () => {
  const orders = [{ target: 'app', atMs: 1_995, kind: 'restore', file: BACKUPS.good }] as const;
  const report = await run(deployed({}, { orders }, GATED));
  const last = { target: 'app', ledgerAt: Number.POSITIVE_INFINITY };
  assert.deepEqual([faultsOf(report), scriptOf(report)], [[], '0']);
  const recent = durable(report.world, 'jobs', last)?.jobs[0]?.recent;
  assert.deepEqual([recent?.length, durable(report.world, 'continuity', last)?.streak], [1, 0]);
});
