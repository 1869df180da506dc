import assert from 'node:assert/strict';
import { test } from 'node:test';
import { oneWriter } from '../checkers/one-writer.ts';
import { BACKUPS } from '../ports/restore.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { TargetShape } from '../world/sources.ts';
import { apart, scriptOf, THERE } from './testing/script.ts';

const STATELESS = { ...THERE, stores: 0 };
const FOR_EVER = { forMs: 10_000_000, noticedAfterMs: 0 };
const ASKED = {
  up: { kind: 'up', ref: 'good/2' },
  upAnew: { kind: 'up', ref: 'good/2', newState: true },
  down: { kind: 'down' },
  remove: { kind: 'remove', deleteState: false },
  rollback: { kind: 'rollback', to: null },
  restore: { kind: 'restore', file: BACKUPS.good },
  restoreDamaged: { kind: 'restore', file: BACKUPS.damaged },
  scale: { kind: 'scale', replicas: 2 },
} as const;

/** A target that serves, and the hands of its operator. */
async function serving(shape: TargetShape) {
  const shapes = { app: shape };
  const { sim, network } = apart({ ...scriptOf('none'), shapes });
  assert.deepEqual((await sim.run()).violations, []);
  let operations = 0;
  const submit = (name: keyof typeof ASKED) => {
    const by = { target: 'app', operationId: `asked-${(operations += 1)}`, actor: 'ada', tenant: 'local' };
    return sim.ask((engine) => engine.submit({ ...ASKED[name], ...by }));
  };
  const endOf = async (taken: Awaited<ReturnType<typeof submit>>): Promise<string> => {
    if (!taken.ok) return taken.refusal.code;
    await sim.pass(2_000);
    const told = sim.told.findLast((one) => one.event === 'outcome' && one.transaction === taken.value.transaction);
    return told?.event === 'outcome' ? (told.refusal?.code ?? told.outcome) : 'waits';
  };
  return {
    sim,
    network,
    submit,
    endOf,
    run: async (name: keyof typeof ASKED) => endOf(await submit(name)),
    bind: (machine: string | null): void => {
      const { machine: _, ...rest } = shapes.app;
      shapes.app = machine === null ? rest : { ...rest, machine };
    },
    /** The machine of each running process. */
    living: () =>
      [...sim.world.processes.values()].filter(({ alive }) => alive).map(({ id }) => sim.world.machineOf(id)),
    incidents: async () => (await sim.ask((engine) => engine.target('app')))?.incidents.map(({ code }) => code),
  };
}

test('a binding moves a target only once it is down, and then no release is a way back', async () => {
  const { sim, run, bind, living } = await serving(STATELESS);
  bind(null);
  assert.deepEqual([await run('up'), sim.engine?.machineOf('app')], ['machine-changed', 'raven']);
  sim.crash('with another binding');
  await sim.pass(500);
  sim.kill('app');
  await sim.pass(500);
  assert.deepEqual(living(), ['raven']);
  assert.deepEqual([await run('down'), await run('up'), living()], ['done', 'admitted', ['local']]);
  assert.notEqual(await run('rollback'), 'admitted');
  bind('raven');
  assert.deepEqual([await run('up'), sim.engine?.machineOf('app')], ['machine-changed', 'local']);
  assert.deepEqual([await run('down'), await run('up'), living(), sim.faults], ['done', 'admitted', ['raven'], []]);
});

test('silence frees no target, but one that was seen gone moves without its old machine', async () => {
  const up = await serving(STATELESS);
  up.network.cut(FOR_EVER);
  up.bind(null);
  assert.deepEqual([await up.run('up'), await up.run('down'), up.living()], ['machine-changed', 'waits', ['raven']]);
  const down = await serving(STATELESS);
  await down.run('down');
  down.network.cut(FOR_EVER);
  down.bind(null);
  assert.deepEqual([await down.run('up'), down.living()], ['admitted', ['local']]);
});

test('a target with state moves only to where its state was copied', async () => {
  const { sim, run, bind, living } = await serving(THERE);
  await run('down');
  bind(null);
  assert.deepEqual([await run('up'), sim.engine?.machineOf('app')], ['machine-changed', 'raven']);
  sim.world.stateOf('app').machine = 'local';
  assert.deepEqual([await run('up'), living(), oneWriter(sim.world)], ['admitted', ['local'], []]);
});

test('--new-state gives up the data on the old machine, but only once the target is down there', async () => {
  const { sim, run, bind, living } = await serving(THERE);
  bind(null);
  assert.deepEqual([await run('upAnew'), living(), await run('down')], ['machine-changed', ['raven'], 'done']);
  assert.notEqual(await run('upAnew'), 'machine-changed');
  assert.deepEqual([sim.engine?.machineOf('app'), oneWriter(sim.world)], ['local', []]);
});

test('a restore moves a target only once it is down, and only with a good backup', async () => {
  const { sim, run, bind, living } = await serving(THERE);
  bind(null);
  assert.deepEqual([await run('restore'), living(), await run('down')], ['done', ['raven'], 'done']);
  assert.deepEqual([await run('restoreDamaged'), sim.engine?.machineOf('app')], ['backup-damaged', 'raven']);
  assert.deepEqual([await run('restore'), sim.engine?.machineOf('app'), living()], ['done', 'local', []]);
});

test('the target of a destroyed machine is restored on another, also if the daemon dies meanwhile', async () => {
  for (const afterMs of EVERY_POINT ? Array.from({ length: 30 }, (_, at) => at * 2) : [0, 10, 20]) {
    const { sim, network, submit, run, bind, living } = await serving(THERE);
    sim.world.reboot('raven');
    network.remove(true);
    sim.world.states.delete('app');
    sim.world.stateOf('app').machine = 'local';
    bind(null);
    await submit('restore');
    await sim.pass(afterMs);
    sim.crash('in the restore');
    await sim.pass(2_000);
    assert.deepEqual([await run('up'), living(), sim.faults], ['admitted', ['local'], []], `after ${afterMs} ms`);
  }
});

test('a new machine under a destroyed name does not begin with an empty state', async () => {
  const { sim, network, run, living } = await serving(THERE);
  const kept = sim.world.stateOf('app');
  sim.world.reboot('raven');
  network.remove(true);
  await sim.pass(2_000);
  sim.world.states.delete('app');
  network.removed = null;
  sim.crash('to meet the new machine');
  await sim.pass(2_000);
  assert.deepEqual([await run('up'), living()], ['state-gone', []]);
  sim.world.states.set('app', kept);
  assert.deepEqual([await run('up'), living()], ['admitted', ['raven']]);
});

test('a command for a machine that is only invited is refused', async () => {
  const { network, run } = await serving(STATELESS);
  await run('down');
  network.isInvited = true;
  network.cut(FOR_EVER);
  assert.equal(await run('up'), 'machine-not-joined');
});

test('a removed machine leaves its target unknown, until a person says that it is destroyed', async () => {
  const { sim, network, run, bind, living, incidents } = await serving(STATELESS);
  network.remove(false);
  assert.deepEqual([await run('down'), await incidents()], ['machine-removed', ['machine-removed']]);
  bind(null);
  assert.equal(await run('up'), 'machine-changed');
  sim.world.reboot('raven');
  network.remove(true);
  assert.deepEqual([await run('up'), living()], ['admitted', ['local']]);
  await sim.pass(5_000);
  assert.deepEqual([await incidents(), sim.faults, sim.world.projections.size], [[], [], 1]);
});

test('a deployment on a machine that is destroyed at any moment ends, and the target can be removed', async () => {
  for (const afterMs of EVERY_POINT ? Array.from({ length: 30 }, (_, at) => at * 5) : [20, 80, 100]) {
    const { sim, network, submit, endOf, run } = await serving(THERE);
    const taken = await submit('up');
    await sim.pass(afterMs);
    network.remove(true);
    sim.world.reboot('raven');
    if (afterMs % 40 === 0) sim.crash('as its machine is destroyed');
    assert.match(await endOf(taken), /^(?:machine-removed|admitted)$/);
    assert.equal(sim.world.projections.size, 0, `after ${afterMs} ms`);
    assert.deepEqual(
      [await run('up'), await run('down'), await run('remove')],
      ['machine-removed', 'unchanged', 'done'],
    );
    assert.deepEqual(sim.faults, []);
  }
});
