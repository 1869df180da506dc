import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stages } from './checkers/stages.ts';
import { TWO_STAGES } from './rollout-scenarios.ts';
import { Scaling } from './scaling.ts';
import { NO_FAULTS, type Scenario } from './scenario.ts';
import { BRIEF } from './staging-seeds.ts';
import { pointsTried } from './sweep.ts';
import { killCandidate } from './testing/rollout-script.ts';
import { EVERY_POINT } from './testing/stride.ts';

const target = 'app';
const [OLD, NEW] = ['good/1', 'good/2'];
const BY = { target, actor: 'ada', tenant: 'local' };
const all = (ref: string): string[] => [ref, ref, ref];

/** Three replicas of the old build, under a policy with two stages. */
async function threeReplicas(scenario: Partial<Scenario> = {}, rollout = BRIEF) {
  const fleet = new Scaling(scenario, {}, { replicas: 3, rollout });
  const { simulation } = fleet;
  const { world, shapes } = simulation;
  await fleet.run({ kind: 'up', ref: OLD }, 0, all(OLD));
  const members = () => (world.route(target)?.members ?? []).map(({ activation }) => activation);
  const [old, points] = [members(), simulation.points];
  return {
    fleet,
    simulation,
    world,
    members,
    old,
    points,
    kill: (replica: number) => world.end(world.processes.get(old[replica - 1] ?? '') ?? assert.fail(), false),
    view: async () => (await simulation.ask((engine) => engine.rollouts.view(target))) ?? assert.fail('no rollout'),
    shares: () => [...new Set(world.traffic.changes.flatMap(({ order }) => order?.percent ?? []))],
    /** Deploys the new build, checks every invariant of replicas and stages, and returns how it ended. */
    up: async (): Promise<string> => {
      const { outcome, refusal } = await fleet.run({ kind: 'up', ref: NEW }, 3, all(NEW));
      const unearned = stages({ world, shapes, scenario: { ...NO_FAULTS, seed: 1, deploys: [], shapes, ...scenario } });
      assert.deepEqual([...fleet.violations, ...unearned], [], JSON.stringify(scenario));
      assert.equal(world.traffic.tally(target), null, 'the share has ended');
      return refusal?.code ?? outcome;
    },
  };
}

const trailOf = ({ decisions }: { decisions: readonly { stage: number; verdict: string }[] }): string =>
  decisions.map(({ stage, verdict }) => `${stage} ${verdict}`).join(', ');

async function pointsOfRollout(stride: number, errorRate = 0): Promise<readonly number[]> {
  const faultless = await threeReplicas();
  faultless.world.traffic.answering.set(NEW, { errorRate });
  await faultless.up();
  return pointsTried(faultless.points + 1, faultless.simulation.points, EVERY_POINT ? 1 : stride);
}

test('I14: the candidate is judged against all replicas, replaces the first, and the others follow', async () => {
  const { up, view, world, old, members } = await threeReplicas();
  assert.equal(await up(), 'admitted');
  const rollout = await view();
  assert.deepEqual([rollout.state, trailOf(rollout)], ['promoted', '1 pass, 2 pass']);
  const compared = world.traffic.requests.filter(({ side }) => side === 'incumbent');
  assert.deepEqual(new Set(compared.map(({ activation }) => activation)), new Set(old));
  assert.ok(members().includes(rollout.candidate.activation));
});

for (const [errorRate, end, shares] of [
  [0, 'admitted', [30, 50]],
  [0.5, 'rollout-broken', [30]],
] as const) {
  test(`I14: wherever the engine dies in a rollout over replicas, it ends as ${end}`, async () => {
    const points = await pointsOfRollout(errorRate === 0 ? 11 : 5, errorRate);
    assert.ok(points.length > 10);
    for (const crashAt of points) {
      const run = await threeReplicas({ crashAt });
      run.world.traffic.answering.set(NEW, { errorRate });
      const came = [await run.up(), run.shares(), run.world.ledger.of('crash').length];
      assert.deepEqual(came, [end, shares, 1], `at point ${crashAt}`);
      if (end !== 'admitted') assert.deepEqual(run.members(), run.old);
    }
  });
}

test('I9, I14: a reboot or a killed replica at any point of a rollout over replicas breaks no promise', async () => {
  const ends = new Set<string>();
  for (const at of await pointsOfRollout(37)) {
    // With replicas, the disruption `candidate` kills the oldest process that is not the last one admitted.
    for (const what of ['reboot', 'incumbent', 'candidate'] as const) {
      ends.add(await (await threeReplicas({ disruption: { at, what } })).up());
    }
  }
  assert.ok(ends.has('admitted'), [...ends].join());
});

test('I7: a candidate that dies in a stage leaves every replica as it was', async () => {
  const { up, simulation, members, old } = await threeReplicas({}, TWO_STAGES);
  simulation.time.after(1_000, () => void killCandidate(simulation));
  assert.deepEqual([await up(), members()], ['candidate-exited', old]);
});

test('I14: a further replica that dies in a stage is restarted, and the window begins anew', async () => {
  const { up, view, kill, simulation } = await threeReplicas({}, TWO_STAGES);
  simulation.time.after(1_000, () => kill(2));
  assert.equal(await up(), 'admitted');
  assert.match(trailOf(await view()), /^(?:1 void, )+1 pass, 2 pass$/);
});

test('I14: a dead first replica skips no stage while the others serve', async () => {
  const { up, view, kill, simulation, world } = await threeReplicas();
  world.stop('hold', target, { by: 'ops', reason: 'no restarts' });
  kill(1);
  await simulation.pass(1_000);
  assert.deepEqual([await up(), trailOf(await view())], ['admitted', '1 pass, 2 pass']);
});

test('with every replica dead and held, there is nothing to compare with', async () => {
  const { up, shares, kill, simulation, world } = await threeReplicas();
  world.stop('hold', target, { by: 'ops', reason: 'no restarts' });
  for (const replica of [1, 2, 3]) kill(replica);
  await simulation.pass(1_000);
  assert.deepEqual([await up(), shares()], ['admitted', []]);
});

test('while the others follow, abort is refused; a cancel leaves the rollout promoted', async () => {
  const { fleet, view, simulation, world } = await threeReplicas();
  simulation.engine?.subscribe((event) => {
    if (event.event === 'outcome' && event.replica === 2) world.stop('freeze', target, { by: 'ops', reason: 'audit' });
  });
  const transaction = await fleet.give({ kind: 'up', ref: NEW });
  await simulation.pass(10_000);
  const abort = await simulation.ask(({ rollouts }) => rollouts.steer({ ...BY, verb: 'abort', operationId: 'op-a' }));
  assert.equal(abort.ok || abort.refusal.code, 'rollout-cannot-steer');
  await simulation.ask((engine) => engine.submit({ ...BY, kind: 'cancel', operationId: 'op-c', transaction }));
  assert.deepEqual([(await fleet.resultOf(transaction)).outcome, (await view()).state], ['cancelled', 'promoted']);
});

test('down cancels the stages and ends every replica', async () => {
  const { fleet, simulation, world } = await threeReplicas({}, TWO_STAGES);
  const transaction = await fleet.give({ kind: 'up', ref: NEW });
  await simulation.pass(1_000);
  assert.equal((await fleet.run({ kind: 'down' }, 0, [])).outcome, 'done');
  const { outcome } = await fleet.resultOf(transaction);
  assert.deepEqual([outcome, fleet.violations, world.traffic.tally(target)], ['cancelled', [], null]);
});
