import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnginePorts } from '@idunn/authority';
import { seen, unknown } from '@idunn/kernel';
import { oneWriter } from './checkers/one-writer.ts';
import { sameState } from './checkers/same-state.ts';
import { BACKUPS } from './ports/restore.ts';
import { ALONE, GATED, NO_FAULTS, type Scenario } from './scenario.ts';
import { type Broken, Simulation } from './simulation.ts';
import { refOf, type TargetShape } from './world/sources.ts';

type Request =
  | { kind: 'down' | 'restart' }
  | { kind: 'rollback'; to: null }
  | { kind: 'restore'; file: string }
  | { kind: 'up'; ref: string; newState?: true };

const UP = { kind: 'up', ref: refOf('good', 2) } as const;
const NEW_STATE = { ...UP, newState: true } as const;
const RESTORE = { kind: 'restore', file: BACKUPS.good } as const;

async function serving(shape: TargetShape, more: Partial<Scenario> = {}, broken: Broken = {}) {
  const sim = new Simulation({ ...NO_FAULTS, seed: 5, shapes: { app: shape }, deploys: [], ...more }, broken);
  const { world } = sim;
  sim.begin();
  let asked = 0;
  const command = (request: Request) =>
    ({ target: 'app', operationId: `op-${++asked}`, actor: 'ada', tenant: 'local', ...request }) as const;
  const submit = async (request: Request): Promise<string> => {
    const sent = command(request);
    world.ledger.note({ kind: 'answered', command: sent, transaction: null, code: null, repeated: false });
    let transaction: string | null = null;
    // The engine may die at any point, and a repeat is safe (I12).
    for (;;) {
      void sim.engine?.submit(sent).then((taken) => void (transaction = taken.ok ? taken.value.transaction : ''));
      await sim.time.run(() => transaction !== null, sim.time.nowMs + 1_000);
      if (transaction !== null) return transaction;
    }
  };
  /** The code of the refusal, or else the outcome. */
  const run = async (request: Request, settleMs = 0): Promise<string> => {
    const transaction = await submit(request);
    await sim.pass(settleMs);
    const { outcome, refusal } = await sim.resultOf(transaction);
    return refusal?.code ?? outcome;
  };
  const incidents = async () => (await sim.ask((engine) => engine.target('app')))?.incidents.map(({ code }) => code);
  const serves = (): boolean => world.processes.get(world.named('app')?.activation ?? '')?.alive === true;
  const violations = () => [...sameState(world), ...oneWriter(world), ...sim.faults];
  assert.equal(await run({ kind: 'up', ref: refOf('good', 1) }), 'admitted');
  await sim.pass(300);
  return { sim, world, submit, run, incidents, serves, violations };
}

/** A target that served before a boot, after which its state root is a bare mount point. */
async function bootedWithoutDisk(...how: Parameters<typeof serving>) {
  const stage = await serving(...how);
  stage.sim.reboot();
  const attach = stage.world.detach('app');
  await stage.sim.pass(3_000);
  return { ...stage, attach };
}

for (const [what, shape] of [
  ['that compares rows', { stores: 1, routed: true }],
  ['behind a gate', GATED],
  ['that cannot overlap', ALONE],
] as const) {
  test(`I15, I9: after a boot a program ${what} waits for its disk, and comes back with it`, async () => {
    const { sim, world, attach, incidents, serves, violations } = await bootedWithoutDisk(shape);
    assert.deepEqual(world.stateOf('app'), { rows: new Map(), file: new Map(), claim: null });
    assert.ok((await incidents())?.includes('state-gone'));
    attach();
    await sim.pass(3_000);
    assert.deepEqual([serves(), await incidents(), violations()], [true, [], []]);
  });

  test(`I15: no command starts a program ${what} on another state, also after down`, async () => {
    const { sim, world, run, serves, violations } = await serving(shape);
    assert.equal(await run(UP), 'admitted');
    const attach = world.detach('app', { ...structuredClone(world.stateOf('app')), id: 'state-of-another' });
    await sim.pass(4_000);
    assert.ok(world.ledger.of('told-incident').some(({ code }) => code === 'state-gone'));
    for (const request of [UP, { kind: 'restart' }, { kind: 'rollback', to: null }] as const) {
      assert.equal(await run(request), 'state-gone');
    }
    assert.deepEqual([await run({ kind: 'down' }), await run(UP)], ['done', 'state-gone']);
    attach();
    assert.deepEqual([await run(UP), serves(), violations()], ['admitted', true, []]);
  });

  test(`I15: a program ${what} starts on a copy from before its last start only with --new-state`, async () => {
    const { world, run, serves, violations } = await serving(shape);
    await run({ kind: 'down' });
    const earlier = structuredClone(world.stateOf('app'));
    assert.deepEqual([await run(UP), await run({ kind: 'down' })], ['admitted', 'done']);
    world.detach('app', earlier);
    assert.deepEqual(
      [await run(UP), await run(NEW_STATE), serves(), violations()],
      ['state-gone', 'admitted', true, []],
    );
  });

  test(`I15: a program ${what} is not restarted while one store is gone`, async () => {
    const { sim, world, run, serves } = await serving(shape);
    world.stateOf('app').lacks = true;
    sim.kill('app');
    await sim.pass(6_000);
    assert.deepEqual(
      [serves(), await run(UP), await run(NEW_STATE), serves()],
      [false, 'state-gone', 'admitted', true],
    );
  });

  for (const [way, request, outcome] of [
    ['a restore', RESTORE, 'done'],
    ['--new-state', NEW_STATE, 'admitted'],
  ] as const) {
    test(`I6: ${way} gives a program ${what} its known state, wherever the daemon dies`, async () => {
      const faultless = await bootedWithoutDisk(shape);
      const first = faultless.sim.points;
      await faultless.run(request);
      for (let crashAt = first + 1; crashAt <= Math.min(faultless.sim.points, first + 16); crashAt++) {
        const { sim, run, attach, serves, incidents, violations } = await bootedWithoutDisk(shape, { crashAt });
        assert.equal(await run(request, 6_000), outcome, `at ${crashAt}`);
        assert.deepEqual([serves(), await incidents(), violations()], [true, [], []], `at ${crashAt}`);
        attach();
        await sim.pass(100);
        assert.equal(await run({ kind: 'restart' }), 'state-gone', 'the first disk is another state now');
      }
    });
  }

  test(`I15, I9: a program ${what} serves its own state again, whenever in a deployment the disk went`, async () => {
    const faultless = await serving(shape);
    const first = faultless.sim.points;
    await faultless.run(UP);
    for (let point = first + 4; point <= faultless.sim.points; point += 5) {
      const { sim, world, submit, serves, violations } = await serving(shape);
      await submit(UP);
      await sim.time.run(() => sim.points >= point, sim.time.nowMs + 5_000);
      const attach = world.detach('app');
      if (point % 2 === 0) sim.crash('as the disk goes');
      await sim.pass(3_000);
      attach();
      await sim.pass(8_000);
      assert.deepEqual([serves(), violations()], [true, []], `at ${point}`);
    }
  });
}

test('the marker says that a program runs from its admission until down', async () => {
  const { sim, world, run } = await serving(GATED);
  const root = world.stateOf('app');
  await sim.pass(2_000);
  assert.equal(root.inUseAt, root.claim?.highestEpoch);
  await run({ kind: 'down' });
  await sim.pass(10);
  assert.equal(root.inUseAt, undefined);
});

/** The disk goes while a migration runs that then fails. */
async function undoingWithoutDisk() {
  const { sim, world, submit } = await serving({ stores: 1, routed: true, migration: { fails: 'hanging' } });
  await sim.pass(2_000);
  const steps = () => world.ledger.of('migration').map(({ step }) => step);
  await submit({ ...UP, ref: `${UP.ref}!` });
  await sim.time.run(() => steps().includes('began'), sim.time.nowMs + 10_000);
  const { inUseAt, claim } = world.stateOf('app');
  assert.notEqual(inUseAt, claim?.highestEpoch, 'a migration may replace a database');
  const attach = world.detach('app');
  await sim.pass(30_000);
  assert.equal(steps().includes('put-back'), false);
  return { sim, world, steps, attach };
}

test('I15: a failed migration is undone on its own disk, when that is back', async () => {
  const { sim, world, steps, attach } = await undoingWithoutDisk();
  sim.crash('while the undo waits');
  await sim.pass(3_000);
  attach();
  await sim.pass(40_000);
  const serves = world.processes.get(world.named('app')?.activation ?? '')?.alive;
  assert.deepEqual([steps().includes('put-back'), serves, sameState(world), sim.faults], [true, true, [], []]);
});

test('an undo whose disk is lost gives way to a restore', async () => {
  const { sim } = await undoingWithoutDisk();
  const command = { ...RESTORE, target: 'app', operationId: 'op', actor: 'ops', tenant: 'local' };
  const taken = await sim.ask((engine) => engine.submit(command));
  assert.ok(taken.ok);
  assert.equal((await sim.resultOf(taken.value.transaction)).outcome, 'done');
});

test('a root that stays unreadable opens an incident', async () => {
  let isBroken = false;
  const ports = (given: EnginePorts): EnginePorts => ({
    ...given,
    lease: {
      ...given.lease,
      look: async (state) => (!isBroken && (await given.lease.look?.(state))) || unknown('EIO'),
    },
  });
  const { sim, incidents } = await serving(GATED, {}, { ports });
  isBroken = true;
  await sim.pass(3_000);
  assert.deepEqual(await incidents(), []);
  await sim.pass(9_000);
  assert.deepEqual(await incidents(), ['lease-row-unreadable']);
  isBroken = false;
  await sim.pass(6_000);
  assert.deepEqual(await incidents(), []);
});

test('stores that Idunn’s own restore is exchanging open no incident', async () => {
  let isExchanging = false;
  const exchanging = unknown('a restore is exchanging its stores');
  const ports = ({ lease, restore = assert.fail(), ...given }: EnginePorts): EnginePorts => ({
    ...given,
    lease: {
      ...lease,
      look: async (state) => (!isExchanging && (await lease.look?.(state))) || exchanging,
      read: async (state) => (isExchanging ? exchanging : lease.read(state)),
    },
    restore: { ...restore, replace: () => new Promise(() => (isExchanging = true)) },
  });
  const { sim, submit, incidents } = await serving(GATED, {}, { ports });
  await submit(RESTORE);
  await sim.pass(15_000);
  assert.deepEqual([isExchanging, await incidents()], [true, []]);
});

test('I15: the checker finds an engine that takes every root for the known state', async () => {
  const sight = { id: 'state-1', owner: null, epoch: null, hasStores: true, lacks: [], places: {} };
  const marker = { isOutdated: false, isInUse: false };
  const look = async () => seen({ ...sight, ...marker });
  const ports = (given: EnginePorts) => ({ ...given, lease: { ...given.lease, look } });
  const { world } = await bootedWithoutDisk(GATED, {}, { ports });
  assert.notDeepEqual(sameState(world), []);
});

test('a state without a marker is known by its claim, as on an agent of an earlier version', async () => {
  const ports = (given: EnginePorts): EnginePorts => {
    const lease = { ...given.lease };
    delete lease.look;
    delete lease.mark;
    return { ...given, lease };
  };
  const { sim, run, attach, serves, violations } = await bootedWithoutDisk(GATED, {}, { ports });
  assert.equal(await run(UP), 'state-gone');
  attach();
  await sim.pass(3_000);
  assert.deepEqual([serves(), violations()], [true, []]);
});
