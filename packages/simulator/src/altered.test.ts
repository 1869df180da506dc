import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALONE, diesOnce, GATED, type Scenario, twoDeploys } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { pointsTried } from './sweep.ts';
import { STRIDE } from './testing/stride.ts';
import type { TargetShape } from './world/sources.ts';

type Alteration = 'added' | 'changed' | 'missing';
const ROUTED: TargetShape = { stores: 1, routed: true };
const [ALTERED_MS, LOOKED_MS, MENDED_MS] = [800, 4_000, 5_000];

/** The first release is altered while it serves. A change is undone later; added files are Idunn's to move. */
async function runAltered(scenario: Scenario, how: Alteration, mendedMs = MENDED_MS) {
  const simulation = new Simulation(scenario);
  const { world, time } = simulation;
  const begunMs = time.nowMs;
  const seen = { pointsBefore: 0, incidents: [] as string[] };
  time.after(ALTERED_MS, () => {
    seen.pointsBefore = simulation.points;
    world.altered.set([...world.releases.keys()][0] ?? '', how);
  });
  time.after(LOOKED_MS, () => void (seen.incidents = simulation.engine?.incidents().map(({ code }) => code) ?? []));
  if (how === 'changed') time.after(mendedMs, () => world.altered.clear());
  const report = await simulation.run();
  const [first, ...later] = world.ledger.of('started');
  const startsMs = later.flatMap(({ sealed, atMs }) => (sealed === first?.sealed ? atMs - begunMs : []));
  const results = world.ledger
    .of('durable')
    .flatMap(({ mutations }) => mutations.flatMap(({ next }) => Reflect.get(Object(next), 'result') ?? []));
  const serves = world.processes.get(world.route('app')?.members[0]?.activation ?? '')?.alive === true;
  return { ...report, ...seen, startsMs, serves, results: results as unknown[], result: results.at(-1) as unknown };
}

/** The faultless run, and one with a crash at each point after the alteration. */
async function* withCrashes(scenario: Scenario, how: Alteration) {
  const faultless = await runAltered(scenario, how);
  yield faultless;
  for (const crashAt of pointsTried(faultless.pointsBefore + 1, faultless.points, STRIDE)) {
    yield await runAltered({ ...scenario, crashAt }, how);
  }
}

for (const [what, shape] of [
  ['that compares rows', ROUTED],
  ['behind a gate', GATED],
] as const) {
  test(`I2, I9: a program ${what} does not start while its release is changed, and then comes back`, async () => {
    for await (const { violations, startsMs, incidents, serves } of withCrashes(diesOnce('good', shape), 'changed')) {
      assert.deepEqual([violations, incidents, serves], [[], ['release-altered'], true]);
      assert.ok(Math.min(...startsMs) >= MENDED_MS);
    }
  });
}

test('I9: added files are set aside, the restart follows, and an incident says so', async () => {
  for await (const run of withCrashes(diesOnce('good', GATED), 'added')) {
    const { violations, startsMs, world, incidents, serves } = run;
    assert.deepEqual([violations, world.altered.size, incidents, serves], [[], 0, ['release-files-added'], true]);
    assert.ok(Math.min(...startsMs) < LOOKED_MS);
  }
});

const ordering = (kind: 'restart' | 'rollback', scenario: Scenario, ...times: number[]): Scenario => ({
  ...scenario,
  kills: [],
  orders: times.map((atMs) => ({ atMs, kind, target: 'app' })),
});

test('I2, I7: an operator’s restart of a changed release is refused, and the status says so', async () => {
  const scenario = ordering('restart', diesOnce('good', GATED), 1_000);
  for await (const { violations, result, startsMs, incidents, serves } of withCrashes(scenario, 'changed')) {
    assert.partialDeepStrictEqual(result, { outcome: 'rejected', refusal: { code: 'release-altered' } });
    assert.deepEqual([violations, startsMs, incidents, serves], [[], [], ['release-altered'], true]);
  }
});

test('I7: an operator’s restart of a release that is gone stops nothing', async () => {
  const scenario = ordering('restart', diesOnce('good', GATED), 1_000);
  for await (const { violations, result, startsMs, serves } of withCrashes(scenario, 'missing')) {
    assert.partialDeepStrictEqual(result, { outcome: 'rejected', refusal: { code: 'release-missing' } });
    assert.deepEqual([violations, startsMs, serves], [[], [], true]);
  }
});

for (const [what, shape] of [
  ['that compares rows', ROUTED],
  ['behind a gate', GATED],
  ['without state', { stores: 0, routed: true, attended: true }],
] as const) {
  test(`I7: a restart moves added files only once a program ${what} has ended`, async () => {
    const scenario = ordering('restart', diesOnce('good', shape), 1_000);
    for await (const { violations, world, result, serves } of withCrashes(scenario, 'added')) {
      assert.deepEqual([violations, [...world.setAside.values()], serves], [[], [[]], true]);
      assert.partialDeepStrictEqual(result, { outcome: 'admitted', warnings: ['An added file was moved.'] });
    }
  });
}

test('a rollback sets added files aside, and says so', async () => {
  const { violations, result } = await runAltered(ordering('rollback', twoDeploys('good'), 1_000), 'added');
  assert.deepEqual(violations, []);
  assert.partialDeepStrictEqual(result, { outcome: 'admitted', warnings: ['An added file was moved.'] });
});

function failingSecond(): Scenario {
  const { deploys, ...rest } = twoDeploys('exits-at-start', ALONE);
  return { ...rest, deploys: deploys.map((one, index) => ({ ...one, atMs: 10 + 1_000 * index })) };
}

test('I2: after a failed deployment the old build returns only as it was sealed', async () => {
  const { violations, startsMs, incidents, serves } = await runAltered(failingSecond(), 'changed');
  assert.deepEqual([violations, incidents, serves], [[], ['release-altered'], true]);
  assert.ok(Math.min(...startsMs) >= MENDED_MS);
});

test('a return that an altered release keeps past its deadline names that cause', async () => {
  const { results } = await runAltered(failingSecond(), 'changed', 120_000);
  assert.partialDeepStrictEqual(results, [{ outcome: 'operator-required', refusal: { code: 'release-altered' } }]);
  assert.doesNotMatch(JSON.stringify(results), /never stayed up/);
});

test('a return says that it has set added files aside', async () => {
  const { violations, result } = await runAltered(failingSecond(), 'added');
  assert.deepEqual(violations, []);
  assert.partialDeepStrictEqual(result, { outcome: 'rolled-back', warnings: ['An added file was moved.'] });
});
