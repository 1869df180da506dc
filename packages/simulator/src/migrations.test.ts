import assert from 'node:assert/strict';
import { test } from 'node:test';
import { migrating } from './mutants/migrations.ts';
import { type Report, run } from './run.ts';
import { GATED, type Scenario, scenarioOf } from './scenario.ts';
import { dice } from './seed.ts';
import { Simulation } from './simulation.ts';
import { disruptions } from './sweep.ts';
import { MENDED, NEW_SCHEMA, OLD_SCHEMA, type SimulatedMigration } from './world/migrations.ts';
import type { TargetShape } from './world/sources.ts';

const TWO = { stores: 2, routed: true };
const WORKER = { stores: 1, routed: true, worker: 'restart-process' } as const;
const HALTS = migrating({ fails: 'run', irreversible: true });
const STUCK = migrating({}, 'worker-exits-at-start', WORKER);
const mended = { target: 'app', atMs: 9_000, behaviour: 'good', revision: MENDED, newSchema: true } as const;
const andThen = (scenario: Scenario, ...more: Scenario['deploys']): Scenario => ({
  ...scenario,
  deploys: [...scenario.deploys, ...more],
});

/** Only the first deployment, with a program for every release. */
function first(migration: SimulatedMigration, shape: TargetShape = TWO): Scenario {
  const scenario = migrating({ ...migration, everyRelease: true }, 'good', shape);
  return { ...scenario, deploys: scenario.deploys.slice(0, 1) };
}
const again = { ...mended, newSchema: false };

/** The last deployment's outcome, the schema of the build that serves, and the runs and restores that there were. */
function end({ violations, results, world }: Report): string {
  assert.deepEqual(violations, []);
  const holder = world.processes.get(world.named('app')?.activation ?? '');
  const steps = world.ledger
    .of('migration')
    .flatMap(({ step }) => (step === 'began' || step === 'put-back' ? step : []));
  return [results.at(-1)?.outcome, holder?.alive === true ? holder.stateSchema : 'nobody', ...steps].join(' ');
}

const SCRIPTS: readonly (readonly [string, Scenario, string])[] = [
  ['a program for every release on an empty state', first({}), `admitted ${OLD_SCHEMA} began`],
  ['a first deployment whose program fails', first({ fails: 'run' }), 'rolled-back nobody began put-back'],
  [
    'a mended program for every release after failing closed',
    andThen(first({ fails: 'run', irreversible: true }), again),
    `admitted ${OLD_SCHEMA} began began`,
  ],
  ['a fresh root', migrating({ freshRoot: true }), `admitted ${NEW_SCHEMA} began`],
  ['a service that migrates at its start', migrating({ atStart: true }, 'good', GATED), `admitted ${NEW_SCHEMA} began`],
  ['a failed rehearsal', migrating({ fails: 'rehearsal' }), `aborted ${OLD_SCHEMA}`],
  ['a failed backup', migrating({ fails: 'backup', irreversible: true }), `rolled-back ${OLD_SCHEMA}`],
  ['a run that hangs', migrating({ fails: 'hanging' }), `rolled-back ${OLD_SCHEMA} began put-back`],
  ['a candidate that cannot start', migrating({}, 'exits-at-start'), `rolled-back ${OLD_SCHEMA} began put-back`],
  [
    'a service that ends in its own migration',
    migrating({ atStart: true }, 'exits-after-grant', GATED),
    `rolled-back ${OLD_SCHEMA} began put-back`,
  ],
  [
    'an expired run',
    { ...migrating({ fails: 'hanging' }), orders: [{ atMs: 600, kind: 'expire', target: 'app' }] },
    `rolled-back ${OLD_SCHEMA} began put-back`,
  ],
  [
    'a failure after traffic, then a mended build that does not migrate again',
    andThen(migrating({ tolerated: true }, 'worker-exits-at-start', WORKER), mended),
    `admitted ${NEW_SCHEMA} began`,
  ],
  ['a reboot after failing closed', { ...HALTS, reboots: [{ atMs: 3_000 }] }, 'operator-required nobody began'],
  [
    'the old build after failing closed',
    andThen(HALTS, { target: 'app', atMs: 3_000, behaviour: 'good', revision: 1 }),
    'rejected nobody began',
  ],
  ['the same migration after failing closed', andThen(HALTS, mended), 'rejected nobody began'],
  [
    'a migration of the half-migrated state',
    andThen(migrating({ fails: 'run', irreversible: true, mends: true }), mended),
    `admitted ${NEW_SCHEMA} began began`,
  ],
  [
    'a mended service after its own migration failed closed',
    andThen(migrating({ atStart: true, irreversible: true }, 'exits-after-grant', GATED), mended),
    `admitted ${NEW_SCHEMA} began began`,
  ],
  ['a mended build after a stuck candidate', andThen(STUCK, mended), `admitted ${NEW_SCHEMA} began`],
  ...[HALTS, STUCK].map((scenario): [string, Scenario, string] => [
    `a restore after ${scenario === HALTS ? 'failing closed' : 'a stuck candidate'}`,
    { ...scenario, orders: [{ atMs: 9_000, kind: 'restore', target: 'app' }] },
    `operator-required ${OLD_SCHEMA} began put-back`,
  ]),
];

for (const [name, scenario, expected] of SCRIPTS) {
  test(`${name}: ${expected}`, async () => assert.equal(end(await run(scenario)), expected));
}

test('records from before a migration start no old build on what it left', async () => {
  for (const scenario of [HALTS, migrating({})]) {
    const restored = { takenAtMs: 150, atMs: 3_000 };
    const orders = [{ atMs: 2_000, kind: 'down', target: 'app' }] as const;
    const { violations, world } = await run({ ...scenario, orders, restored });
    assert.deepEqual(
      [violations.filter(({ of }) => of === 'schema'), world.named('app')?.activation ?? null],
      [[], null],
    );
  }
});

test('I6: a death at any point changes nothing about the end of a migration', async () => {
  for (const [scenario, outcome] of [
    [migrating({}, 'good', TWO), 'admitted'],
    [migrating({ fails: 'run' }, 'good', TWO), 'rolled-back'],
    [HALTS, 'operator-required'],
    [first({}, { stores: 1, routed: false }), 'admitted'],
  ] as const) {
    const struck = await disruptions(scenario, 'death');
    assert.ok(struck.length > 30, `${struck.length} points`);
    assert.deepEqual(
      struck.filter((one) => one.outcome !== outcome || one.violations.length > 0),
      [],
    );
  }
});

test('I6: a run that a reboot interrupts counts as failed, and is not started again', async () => {
  const ends = new Set<string>();
  for (let atMs = 210; atMs < 500; atMs += 9) ends.add(end(await run({ ...migrating({}), reboots: [{ atMs }] })));
  assert.deepEqual([...ends].toSorted(), [`admitted ${NEW_SCHEMA} began`, `rolled-back ${OLD_SCHEMA} began put-back`]);
});

test('I8: a freeze shows the expected gap, and one that comes after the fence stops nothing', async () => {
  const scenario = { ...migrating({}), deploys: [] };
  const simulation = new Simulation(scenario);
  const { world } = simulation;
  simulation.begin();
  const up = async (ref: string): Promise<string> => {
    const command = {
      kind: 'up',
      target: 'app',
      ref,
      operationId: `up-${ref.length}`,
      actor: 'ada',
      tenant: 'local',
    } as const;
    const taken = await simulation.ask((engine) => engine.submit(command));
    return taken.ok ? taken.value.transaction : assert.fail(taken.refusal.reason);
  };
  await simulation.resultOf(await up('good/1'));
  world.stop('freeze', 'app', { by: 'ops', reason: 'audit' });
  const id = await up('good/2!');
  await simulation.pass(2_000);
  const { step, expectedGapMs } =
    (await simulation.ask((engine) => engine.target('app')))?.transaction?.migration ?? {};
  assert.deepEqual([step, expectedGapMs, world.ledger.of('ended').length], ['rehearsed', 60, 0]);
  world.stop('freeze', 'app', null);
  await simulation.time.run(() => world.ledger.of('ended').length > 0, simulation.time.nowMs + 5_000);
  world.stop('freeze', 'app', { by: 'ops', reason: 'audit' });
  assert.equal((await simulation.resultOf(id)).outcome, 'admitted');
});

const SEEDS = Number(process.env['MIGRATION_SEEDS'] ?? 12);
const KINDS: readonly SimulatedMigration[] = [
  {},
  { atStart: true },
  { tolerated: true },
  { irreversible: true },
  { fails: 'run' },
  { fails: 'run', irreversible: true },
  { freshRoot: true },
  { everyRelease: true },
];

test('a state is migrated amid whatever else befalls it, and no invariant is broken', async () => {
  const broken: unknown[] = [];
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const { restored: _restored, rival: _rival, ...scenario } = scenarioOf(seed);
    const migration = KINDS[dice(seed).between(0, KINDS.length - 1)] ?? {};
    const shapes = Object.fromEntries(
      Object.entries(scenario.shapes).map(([name, one]) => [name, { ...one, migration }]),
    );
    // Each target begins with the old schema, and every later build writes the new one.
    const deploys = scenario.deploys.map((one) => {
      const isFirst = scenario.deploys.every(({ target, atMs }) => target !== one.target || atMs >= one.atMs);
      return { ...one, newSchema: !isFirst, otherKind: false };
    });
    const { violations } = await run({ ...scenario, shapes, deploys });
    if (violations.length > 0) broken.push([seed, migration, violations[0]]);
  }
  assert.deepEqual(broken, []);
});

test('I12: records from the middle of a migration neither take the lease nor restore its backup', async () => {
  for (const scenario of [migrating({}), migrating({ fails: 'run' }), migrating({}, 'good', GATED)]) {
    for (const takenAtMs of [248, 290, 330]) {
      const { violations } = await run({ ...scenario, restored: { takenAtMs, atMs: 3_000 } });
      assert.deepEqual([takenAtMs, violations.slice(0, 1)], [takenAtMs, []]);
    }
  }
});
