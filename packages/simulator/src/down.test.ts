import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnginePorts } from '@idunn/authority';
import { seen, unknown } from '@idunn/kernel';
import { run } from './run.ts';
import { ALONE, GATED, NO_FAULTS, type Scenario, scenarioOf } from './scenario.ts';
import { dice } from './seed.ts';
import { Simulation } from './simulation.ts';
import type { TargetShape } from './world/sources.ts';
import type { World } from './world/world.ts';

const ROWS: TargetShape = { stores: 1, routed: true };
const JOB = { cron: '* * * * * *', takesMs: 1_000, overlap: 'skip', timeoutMs: 5_000 } as const;

const ordered = (kind: Scenario['orders'][number]['kind'], shape: TargetShape = ROWS): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: shape },
  deploys: [{ target: 'app', atMs: 10, behaviour: 'good', revision: 1 }],
  orders: [{ atMs: 600, kind, target: 'app' }],
});

/** What the world still has of the target, beside its state. */
const remains = (world: World): readonly string[] => [
  ...[...world.activations.keys()].filter((id) => !world.spent.has(id)).map((id) => `the directory of ${id}`),
  ...[...world.projections.keys()].map((key) => `the observer’s entry for ${key}`),
  ...(world.named('app')?.activation ? ['a lease holder'] : []),
];

const isStateOpen = (world: World): boolean => world.stateOf('app').openIn?.alive === true;

/** The kind of each record that is on the disk. */
function recordKinds({ ledger }: World): readonly string[] {
  const kept = new Map<string, string>();
  for (const { key, next } of ledger.of('durable').flatMap(({ mutations }) => mutations)) {
    if (next === null) kept.delete(`${key.kind} ${key.id}`);
    else kept.set(`${key.kind} ${key.id}`, key.kind);
  }
  return [...kept.values()].toSorted();
}

/** The scenario once for each crash point from its order on. */
async function* withEachDeath(scenario: Scenario): AsyncGenerator<readonly [number, Simulation]> {
  const faultless = await run(scenario);
  for (let crashAt = faultless.begun[1] ?? 0; crashAt <= faultless.points; crashAt += 1) {
    yield [crashAt, new Simulation({ ...scenario, crashAt })];
  }
}

test('I6: a target goes down through a death at every write and effect, and leaves nothing', async () => {
  let deaths = 0;
  for await (const [crashAt, simulation] of withEachDeath(ordered('down', { stores: 3, routed: true }))) {
    const { violations, world, crashes } = await simulation.run();
    deaths += crashes;
    assert.deepEqual([crashAt, violations, remains(world), isStateOpen(world)], [crashAt, [], [], false]);
    const view = await simulation.ask((engine) => engine.target('app'));
    assert.deepEqual([view?.admitted, view?.down?.actor, view?.incidents], [null, 'ops', []]);
  }
  assert.ok(deaths > 12, `${deaths} crash points`);
});

test('the simulator sees a down that leaves the state open', async () => {
  const ports = ({ upkeep: _upkeep, ...others }: EnginePorts): EnginePorts => others;
  assert.equal(isStateOpen((await new Simulation(ordered('down'), { ports }).run()).world), true);
});

test('I6: a removal goes on from a death at every write and effect, and leaves only its own record', async () => {
  const removal = {
    ...ordered('remove', { ...GATED, job: JOB }),
    orders: [{ atMs: 1_500, kind: 'remove', target: 'app' }],
  } as const;
  let deaths = 0;
  for await (const [crashAt, simulation] of withEachDeath(removal)) {
    const { violations, world, crashes } = await simulation.run();
    deaths += crashes;
    assert.deepEqual([crashAt, violations, remains(world), world.routes.size], [crashAt, [], [], 0]);
    assert.deepEqual(
      [crashAt, recordKinds(world)],
      [crashAt, ['operation', 'operation', 'receipts', 'release', 'transaction']],
    );
  }
  assert.ok(deaths > 30, `${deaths} crash points`);
});

test('I1: the name of a removed target is deployed again on its kept state, under a higher epoch', async () => {
  for (const shape of [{ ...ROWS, job: JOB }, GATED, ALONE]) {
    const removal = ordered('remove', shape);
    const again = { target: 'app', atMs: 601, behaviour: 'good', revision: 1 } as const;
    const { violations, results, world } = await run({ ...removal, deploys: [...removal.deploys, again] });
    assert.deepEqual([violations, results[1]?.outcome, world.named('app')?.epoch], [[], 'admitted', 3]);
    assert.ok(world.ledger.of('answered').some(({ code }) => code === 'target-being-removed'));
    assert.equal(world.jobRuns.length > 0, shape.job !== undefined);
  }
});

test('I8: a freeze refuses a removal, but does not keep a target from going down', async () => {
  const freezes = [{ target: 'app', fromMs: 500, untilMs: 5_000, unreadable: false }];
  const endings = async (kind: 'down' | 'remove') =>
    (await run({ ...ordered(kind), freezes })).world.ledger
      .of('told-ended')
      .map(({ outcome, code }) => [outcome, code]);
  assert.deepEqual(await endings('remove'), [['rejected', 'removal-frozen']]);
  assert.deepEqual(await endings('down'), [['done', null]]);
});

test('a removal that waits for the observer is an incident until it has finished', async () => {
  const { violations, world } = await run({ ...ordered('remove'), observerDown: [{ fromMs: 500, untilMs: 6_000 }] });
  const incidents = world.ledger.of('told-incident').filter(({ code }) => code === 'removal-incomplete');
  assert.deepEqual([violations, remains(world), incidents.map(({ open }) => open)], [[], [], [true, false]]);
});

test('I9: a target stays down over a reboot, and the same build comes up again under a higher epoch', async () => {
  for (const shape of [ROWS, GATED, ALONE]) {
    const down = { ...ordered('down', shape), reboots: [{ atMs: 2_000 }] };
    assert.deepEqual((await run(down)).violations, []);
    const again = { target: 'app', atMs: 4_000, behaviour: 'good', revision: 1 } as const;
    const kills = [{ target: 'app', atMs: 5_000 }];
    const simulation = new Simulation({ ...down, deploys: [...down.deploys, again], kills });
    const { violations, results, world } = await simulation.run();
    assert.deepEqual([violations, results[1]?.outcome], [[], 'admitted']);
    assert.ok((world.named('app')?.epoch ?? 0) >= 4, 'a grant, a revocation, a grant and a restart');
    assert.equal((await simulation.ask((engine) => engine.target('app')))?.down, undefined);
  }
});

test('a release that is restarted again and again can be taken down at any moment', async () => {
  for (let atMs = 890; atMs < 1_000; atMs += 10) {
    const orders = [{ atMs, kind: 'down', target: 'app' }] as const;
    const { violations, world } = await run({ ...ordered('down'), orders, kills: [{ target: 'app', atMs: 900 }] });
    assert.deepEqual([atMs, violations, remains(world)], [atMs, [], []]);
  }
});

test('a target is taken down or removed amid whatever else befalls it, and no invariant is broken', async () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const { restored: _restored, rival: _rival, ...scenario } = scenarioOf(seed);
    const order = {
      atMs: dice(seed).between(100, 9_000),
      kind: seed % 2 === 0 ? 'down' : 'remove',
      target: 'app',
    } as const;
    const { violations } = await run({ ...scenario, orders: [...scenario.orders, order] });
    assert.deepEqual([seed, violations], [seed, []]);
  }
});

test('down ends a holder that older records do not know, and revokes a lease that changed its place', async () => {
  for (const seed of [12_002_875, 12_004_068, 12_006_344, 12_007_933]) {
    const scenario = scenarioOf(seed);
    assert.ok(scenario.orders.some(({ kind }) => kind === 'down'));
    assert.deepEqual((await run(scenario)).violations, [], `seed ${seed}`);
  }
});

test('down clears an unrecorded launch whose process ended, and waits for one that may live', async () => {
  for (const isParentGone of [true, false]) {
    const old = { activation: 'act-old', pid: null };
    let isKept = true;
    const ports = ({ workload, ...others }: EnginePorts): EnginePorts => ({
      ...others,
      workload: {
        ...workload,
        find: async (target, id) => (id === old.activation ? unknown('no group') : workload.find(target, id)),
        isParentGone: async () => isParentGone,
        async running(target) {
          const running = await workload.running(target);
          return running.kind === 'seen' && isKept ? seen([...running.value, old]) : running;
        },
        retire: async (target, id) => (id === old.activation ? void (isKept = false) : workload.retire(target, id)),
      },
    });
    const simulation = new Simulation(ordered('down', { stores: 0, routed: true }), { ports });
    await simulation.run();
    const told = simulation.engine?.incidents().map(({ code }) => code);
    assert.deepEqual([isKept, told], isParentGone ? [false, []] : [true, ['fence-not-proven']]);
  }
});
