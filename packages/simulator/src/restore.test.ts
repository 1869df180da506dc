import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileWithPath } from '@idunn/kernel';
import { BACKUP_EPOCH, BACKUPS } from './ports/restore.ts';
import { run } from './run.ts';
import { Scaling } from './scaling.ts';
import { GATED, NO_FAULTS, POSTGRES, type Scenario, scenarioOf } from './scenario.ts';
import { dice } from './seed.ts';
import type { TargetShape } from './world/sources.ts';
import type { World } from './world/world.ts';

const ROWS: TargetShape = { stores: 1, routed: true };

const restoring = (shape: TargetShape = ROWS, file: string = BACKUPS.good): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: shape },
  deploys: [{ target: 'app', atMs: 10, behaviour: 'good', revision: 1 }],
  orders: [{ atMs: 600, kind: 'restore', target: 'app', file }],
});

/** Whether the stores are those of the backup, and whether the process that the lease names serves. */
function standing(world: World): readonly [isRestored: boolean, serves: boolean] {
  const { restore, rows, file } = world.stateOf('app');
  const holder = world.processes.get(world.named('app')?.activation ?? '');
  const serves = holder?.alive === true && world.route('app')?.members[0]?.activation === holder.id;
  return [
    restore?.isWhole === true && [...rows.values(), ...file.values()].every(({ epoch }) => epoch > BACKUP_EPOCH),
    serves,
  ];
}

test('I1, I6: two stores are restored through a death at every write and effect, and are served again', async () => {
  const scenario = restoring({ stores: 2, routed: true });
  const faultless = await run(scenario);
  let deaths = 0;
  for (let crashAt = faultless.begun[1] ?? 0; crashAt <= faultless.points; crashAt += 1) {
    const { violations, world, crashes } = await run({ ...scenario, crashAt });
    deaths += crashes;
    assert.deepEqual([crashAt, violations, standing(world)], [crashAt, [], [true, true]]);
  }
  assert.ok(deaths > 20, `${deaths} crash points`);
});

test('I1, I6: one path is restored through a death at every write and effect, and keeps the lease rows', async () => {
  const scenario = restoring(GATED, fileWithPath(BACKUPS.good, 'uploads/a.jpg'));
  const faultless = await run(scenario);
  let deaths = 0;
  for (let crashAt = faultless.begun[1] ?? 0; crashAt <= faultless.points; crashAt += 1) {
    const { violations, world, crashes } = await run({ ...scenario, crashAt });
    deaths += crashes;
    const [isWhole, [, serves]] = [world.stateOf('app').restore?.isWhole, standing(world)];
    assert.deepEqual([crashAt, violations, isWhole, serves], [crashAt, [], true, true]);
  }
  assert.ok(deaths > 20, `${deaths} crash points`);
});

test('a target behind a gate is restored with its lease file', async () => {
  const { violations, world } = await run(restoring(GATED));
  assert.deepEqual([violations, standing(world)], [[], [true, true]]);
});

test('I7: a damaged backup stops nothing; one that fails after the stop brings the old state back', async () => {
  for (const [file, launches] of [
    [BACKUPS.damaged, 1],
    [BACKUPS.vanishing, 2],
  ] as const) {
    const { violations, world } = await run(restoring(ROWS, file));
    assert.deepEqual([violations, standing(world), world.ledger.of('started').length], [[], [false, true], launches]);
  }
});

test('a fresh fleet is restored first and deployed afterwards, above the epoch of the backup', async () => {
  const deploys = [{ target: 'app', atMs: 2_000, behaviour: 'good', revision: 1 }] as const;
  const { violations, world } = await run({ ...restoring(), deploys });
  assert.deepEqual([violations, standing(world)], [[], [true, true]]);
});

test('a target that is down is restored, and stays down', async () => {
  const { orders, ...scenario } = restoring();
  const { violations, world } = await run({
    ...scenario,
    orders: [{ atMs: 400, kind: 'down', target: 'app' }, ...orders],
  });
  assert.deepEqual([violations, standing(world)], [[], [true, false]]);
});

test('a target that is down gets its first database, under another plan than the one that served last', async () => {
  const shapes: { app: TargetShape } = { app: { stores: 0, routed: true } };
  const operator = new Scaling({ shapes });
  const { simulation } = operator;
  await operator.resultOf(await operator.give({ kind: 'up', ref: 'good/1' }));
  await operator.resultOf(await operator.give({ kind: 'down' }));
  shapes.app = POSTGRES;
  const restore = await operator.give({ kind: 'restore', file: BACKUPS.good });
  await simulation.pass(2_000);
  assert.deepEqual(simulation.faults, []);
  assert.partialDeepStrictEqual(await operator.resultOf(restore), { outcome: 'done', refusal: null });
});

const SEEDS = Number(process.env['RESTORE_SEEDS'] ?? 15);

test('a restore among other random faults breaks no invariant', async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const { restored: _restored, rival: _rival, ...scenario } = scenarioOf(seed);
    const order = { atMs: dice(seed).between(100, 9_000), kind: 'restore', target: 'app' } as const;
    const { violations } = await run({ ...scenario, orders: [...scenario.orders, order] });
    assert.deepEqual([seed, violations], [seed, []]);
  }
});
