import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide, type TargetView } from '@idunn/authority';
import { Scaling } from './scaling.ts';
import type { Scenario } from './scenario.ts';
import type { Broken } from './simulation.ts';
import { EVERY_POINT } from './testing/stride.ts';

const [ONE, TWO] = ['good/1', 'good/2'];
const times = (count: number, ref: string): string[] => Array.from({ length: count }, () => ref);
const up = (ref: string) => ({ kind: 'up', ref }) as const;
const scale = (replicas: number) => ({ kind: 'scale', replicas }) as const;
const viewOf = async ({ simulation }: Scaling): Promise<TargetView> =>
  (await simulation.ask((engine) => engine.target('app'))) ?? assert.fail();
const living = ({ simulation }: Scaling): string[] =>
  [...simulation.world.processes.values()].filter(({ alive }) => alive).map(({ id }) => id);

async function three(broken: Broken = {}): Promise<Scaling> {
  const fleet = new Scaling({}, broken, { replicas: 3 });
  assert.equal((await fleet.run(up(ONE), 0, times(3, ONE))).outcome, 'admitted');
  return fleet;
}

/** Out, through a deployment, in, and down. `points`: those that lay behind the first deployment. */
async function instance(scenario: Partial<Scenario>, broken: Broken = {}) {
  const fleet = new Scaling(scenario, broken);
  await fleet.run(up(ONE), 0, [ONE]);
  const { points } = fleet.simulation;
  const results = [await fleet.run(scale(3), 1, times(3, ONE))];
  const least = results[0]?.refusal === null ? 3 : 1;
  results.push(await fleet.run(up(TWO), least, times(3, TWO)));
  results.push(
    await fleet.run(
      scale(2),
      Math.min(least, 2),
      times(2, results[1]?.outcome === 'aborted' || results[1]?.outcome === 'rolled-back' ? ONE : TWO),
    ),
  );
  results.push(await fleet.run({ kind: 'down' }, 0, []));
  return { fleet, points, outcomes: results.map(({ outcome }) => outcome) };
}

const faultless = await instance({});
const WELL = ['done', 'admitted', 'done', 'done'];
const pointsEvery = (step: number): number[] =>
  Array.from(
    { length: (faultless.fleet.simulation.points - faultless.points) / step },
    (_, index) => faultless.points + 1 + index * step,
  );

test('a target scales out, rolls, scales in and goes down, with one build for each release', () => {
  assert.deepEqual([faultless.outcomes, faultless.fleet.violations], [WELL, []]);
  const built = faultless.fleet.simulation.told.filter((one) => one.event === 'phase' && one.phase === 'materialized');
  assert.equal(new Set(built.map(({ transaction }) => transaction)).size, 2);
  assert.deepEqual([...new Set(faultless.fleet.simulation.told.map(({ target }) => target))], ['app']);
});

test('I6: wherever the engine dies, each command ends as it would have', async (t) => {
  const points = pointsEvery(EVERY_POINT ? 1 : 13);
  assert.ok(points.length > 20);
  t.diagnostic(`${points.length} points`);
  for (const crashAt of points) {
    const { fleet, outcomes } = await instance({ crashAt });
    assert.equal(fleet.simulation.world.ledger.of('crash').length, 1);
    assert.deepEqual([outcomes, fleet.violations], [WELL, []], `at point ${crashAt}`);
  }
});

test('I9: a reboot, a killed replica, or lost and late answers leave nobody out of the route', async () => {
  for (const at of pointsEvery(EVERY_POINT ? 7 : 89)) {
    const unsure = { seed: at, lostChance: 0.03, lateChance: 0.03, doubledChance: 0.05, uncertainChance: 0.03 };
    const struck = (['reboot', 'incumbent', 'candidate'] as const).map((what) => ({ disruption: { at, what } }));
    for (const scenario of [...struck, unsure]) {
      assert.deepEqual((await instance(scenario)).fleet.violations, [], JSON.stringify(scenario));
    }
  }
});

test('a bad build stops at the first replica', async () => {
  const fleet = await three();
  const before = living(fleet);
  assert.equal((await fleet.run(up('exits-at-start/2'), 3, null)).outcome, 'aborted');
  assert.deepEqual([living(fleet), fleet.violations], [before, []]);
});

test('a replica that fails stops the roll, which says who runs what; the same command goes on', async () => {
  const fleet = await three();
  const { simulation } = fleet;
  const stop = simulation.engine?.subscribe((event) => {
    if (event.event === 'outcome' && event.replica === 2) simulation.world.mute = 'exits-at-start';
  });
  const { outcome, refusal } = await fleet.run(up(TWO), 3, null);
  assert.deepEqual([outcome, refusal?.code], ['operator-required', 'replica-failed']);
  assert.match(refusal?.reason ?? '', /^Replica 3 failed with candidate-exited: .* run \w{12} on 1, 2; \w{12} on 3\.$/);
  stop?.();
  simulation.world.mute = null;
  const before = living(fleet);
  assert.equal((await fleet.run(up(TWO), 3, times(3, TWO))).outcome, 'admitted');
  assert.equal(living(fleet).filter((id) => before.includes(id)).length, 2);
  assert.equal((await fleet.run(up(TWO), 3, times(3, TWO))).outcome, 'unchanged');
  assert.deepEqual(fleet.violations, []);
});

test('rollback and restart reach every replica, and remove leaves no record of one', async () => {
  const fleet = await three();
  await fleet.run(up(TWO), 3, times(3, TWO));
  assert.equal((await fleet.run({ kind: 'rollback', to: null }, 3, times(3, ONE))).outcome, 'admitted');
  const before = living(fleet);
  assert.equal((await fleet.run({ kind: 'restart' }, 3, times(3, ONE))).outcome, 'admitted');
  assert.ok(living(fleet).every((id) => !before.includes(id)));
  assert.equal((await fleet.run({ kind: 'remove', deleteState: false }, 0, [])).outcome, 'done');
  const written = fleet.simulation.world.ledger.of('durable').flatMap(({ mutations }) => mutations);
  const left = [...new Map(written.map(({ key, next }) => [JSON.stringify(key), next])).values()];
  assert.deepEqual([left.filter((value) => JSON.stringify(value).includes('app~')), fleet.violations], [[], []]);
});

test('the number of idunn scale outlasts a deployment and a down, until the binding changes its own', async () => {
  const fleet = await three();
  await fleet.run(scale(2), 2, times(2, ONE));
  await fleet.run({ kind: 'down' }, 0, []);
  assert.equal((await fleet.run(scale(3), 0, [])).refusal?.code, 'nothing-to-scale');
  await fleet.run(up(TWO), 0, times(2, TWO));
  Object.assign(fleet.simulation.shapes['app'] ?? assert.fail(), { replicas: 4 });
  assert.equal((await fleet.run(up(ONE), 2, times(4, ONE))).outcome, 'admitted');
  assert.deepEqual([(await viewOf(fleet)).replicas?.wanted, fleet.violations], [4, []]);
});

test('I8: a freeze holds scaling in either direction, and a cancel ends the wait', async () => {
  const fleet = await three();
  const { simulation } = fleet;
  const before = living(fleet);
  simulation.world.stop('freeze', 'app', { by: 'ops', reason: 'audit' });
  const [out, back] = [await fleet.give(scale(4)), await fleet.give(scale(1))];
  await simulation.pass(5_000);
  const by = { operationId: 'op-cancel', actor: 'ada', tenant: 'local' };
  await simulation.ask((engine) => engine.submit({ ...by, kind: 'cancel', transaction: out }));
  assert.equal((await fleet.resultOf(out)).outcome, 'cancelled');
  await simulation.pass(5_000);
  assert.match((await viewOf(fleet)).transaction?.waitingOn?.what ?? '', /freeze of ops/);
  assert.deepEqual(living(fleet), before);
  simulation.world.stop('freeze', 'app', null);
  assert.deepEqual([(await fleet.resultOf(back)).outcome, living(fleet).length], ['done', 1]);
});

test('I8: a freeze in the middle of a roll holds the next replica, and a cancel reaches it', async () => {
  const fleet = await three();
  const { simulation } = fleet;
  simulation.engine?.subscribe((event) => {
    if (event.event === 'outcome' && event.replica === 2)
      simulation.world.stop('freeze', 'app', { by: 'ops', reason: 'audit' });
  });
  const transaction = await fleet.give(up(TWO));
  await simulation.pass(10_000);
  assert.match((await viewOf(fleet)).transaction?.waitingOn?.what ?? '', /^replica 3: the freeze of ops/);
  await simulation.ask((engine) =>
    engine.submit({ operationId: 'op-c', actor: 'ada', tenant: 'local', kind: 'cancel', transaction }),
  );
  const { outcome, refusal } = await fleet.resultOf(transaction);
  assert.equal(outcome, 'cancelled');
  assert.match(refusal?.reason ?? '', /on 1, 2; \w{12} on 3\.$/);
  assert.deepEqual(
    (await viewOf(fleet)).replicas?.each.map(({ state, phase }) => [state, phase]),
    times(3, 'serving').map((state) => [state, null]),
  );
});

test('a target with state is refused, and so is a plan that gains state while replicas run', async () => {
  const stateful = new Scaling({}, {}, { stores: 1 });
  await stateful.run(up(ONE), 0, [ONE]);
  assert.match((await stateful.run(scale(2), 1, null)).refusal?.reason ?? '', /it has \[state\]/);
  const fleet = new Scaling();
  await fleet.run(up(ONE), 0, [ONE]);
  await fleet.run(scale(2), 1, times(2, ONE));
  Object.assign(fleet.simulation.shapes['app'] ?? assert.fail(), { stores: 1 });
  assert.equal((await fleet.run(up(TWO), 2, null)).refusal?.code, 'replicas-in-the-way');
});

test('a job runs once, however many replicas there are', async () => {
  const job = { cron: '* * * * *', takesMs: 100, overlap: 'skip', timeoutMs: 10_000 } as const;
  const runs = async (replicas: number): Promise<number> => {
    const fleet = new Scaling({}, {}, { replicas, job });
    await fleet.run(up(ONE), 0, times(replicas, ONE));
    await fleet.simulation.time.run(() => false, 150_000);
    return fleet.simulation.world.jobRuns.length;
  };
  const single = await runs(1);
  assert.ok(single >= 2);
  assert.equal(await runs(3), single);
});

const BROKEN: Readonly<Record<string, readonly [Broken, RegExp]>> = {
  'a replica that publishes itself alone': [
    {
      ports: (ports) => ({
        ...ports,
        route: {
          ...ports.route,
          stage: (target, route, members) => ports.route.stage(target, route, members.slice(-1)),
        },
      }),
    },
    /1 members, and 3 were promised/,
  ],
  'a deployment that ends with the first replica': [
    {
      decide: (tx, e) =>
        decide(tx, tx.request.kind === 'up' && tx.state.phase === 'scaling' ? { ...e, replicas: [] } : e),
    },
    /run, and not good\/2,good\/2,good\/2/,
  ],
};

for (const [name, [broken, caught]] of Object.entries(BROKEN)) {
  test(`the checker catches ${name}`, async () => {
    assert.match((await instance({}, broken)).fleet.violations.map(({ detail }) => detail).join('\n'), caught);
  });
}
