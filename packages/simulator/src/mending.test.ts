// No transaction that cannot succeed blocks the command that would mend it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type EnginePorts, keyOf } from '@idunn/authority';
import { refusal, refused } from '@idunn/kernel';
import { isAwaited } from '@idunn/kernel/helper';
import { ownFaults } from './checkers/check.ts';
import { oneWriter } from './checkers/one-writer.ts';
import { BACKUPS } from './ports/restore.ts';
import { Scaling, type ScalingCommand } from './scaling.ts';
import { GATED, POSTGRES, type Scenario } from './scenario.ts';
import type { Broken, Simulation } from './simulation.ts';
import { pointsTried } from './sweep.ts';
import { EVERY_POINT } from './testing/stride.ts';
import type { TargetShape } from './world/sources.ts';

const FIRST = { kind: 'up', ref: 'good/1' } as const;
const SECOND = { kind: 'up', ref: 'good/2' } as const;

interface Script {
  readonly shape: TargetShape;
  /** Leaves a transaction that cannot succeed. */
  readonly jam: (operator: Scaling) => Promise<unknown>;
  readonly mend: ScalingCommand;
  readonly outcome: string;
  readonly withinMs: number;
}

async function untilLeaseMoves(simulation: Simulation): Promise<void> {
  const holder = () => simulation.world.named('app')?.activation;
  const before = holder();
  await simulation.time.run(() => ![before, null].includes(holder()), simulation.time.nowMs + 10_000);
}

/** The restarted process never gets healthy, but a later one would. */
async function hangRestart({ simulation }: Scaling): Promise<void> {
  simulation.world.mute = 'never-active';
  simulation.kill('app');
  await untilLeaseMoves(simulation);
  simulation.world.mute = null;
}

async function loseRowInRestart(operator: Scaling): Promise<void> {
  await hangRestart(operator);
  operator.simulation.world.unreadable.add('lease app');
  operator.simulation.crash('to read the row again');
}

async function loseRowInDeployment(operator: Scaling): Promise<void> {
  await operator.give({ kind: 'up', ref: 'never-active/2' });
  await untilLeaseMoves(operator.simulation);
  operator.simulation.world.unreadable.add('lease app');
  operator.simulation.crash('to read the row again');
}

async function failReturn(operator: Scaling): Promise<void> {
  const { simulation } = operator;
  const launches = () => simulation.world.processes.size;
  const before = launches();
  await operator.give({ kind: 'up', ref: 'says-failed/3' });
  await untilLeaseMoves(simulation);
  simulation.world.mute = 'exits-after-grant';
  await simulation.time.run(() => launches() > before + 3, simulation.time.nowMs + 10_000);
}

const stop = { mend: { kind: 'down' }, outcome: 'done', withinMs: 45_000 } as const;
const replace = { shape: GATED, jam: hangRestart, outcome: 'admitted', withinMs: 45_000 } as const;

const SCRIPTS: Readonly<Record<string, Script>> = {
  'up of the live version replaces a restart that hangs': { ...replace, mend: FIRST },
  'restart replaces a restart that hangs': { ...replace, mend: { kind: 'restart' } },
  'down ends a restart whose lease row is unreadable': { ...stop, shape: GATED, jam: loseRowInRestart },
  'down ends a restart whose database server is gone': { ...stop, shape: POSTGRES, jam: loseRowInRestart },
  'down ends a deployment whose database server is gone': { ...stop, shape: POSTGRES, jam: loseRowInDeployment },
  'down does not wait for the deadline of a return that keeps failing': {
    ...stop,
    shape: GATED,
    jam: failReturn,
    withinMs: 1_500,
  },
};

async function play({ shape, jam, mend }: Script, scenario: Partial<Scenario>) {
  const operator = new Scaling({ seed: 2, ...scenario }, {}, shape);
  const { simulation } = operator;
  const { world, time } = simulation;
  await operator.resultOf(await operator.give(FIRST));
  await simulation.pass(500);
  await jam(operator);
  const [from, fromMs] = [simulation.points, time.nowMs];
  const { outcome } = await operator.resultOf(await operator.give(mend));
  const [to, tookMs] = [simulation.points, time.nowMs - fromMs];
  const running = [...world.processes.values()].filter(({ alive }) => alive).length;

  // Once the fault is over, the service can be deployed again.
  world.unreadable.clear();
  world.mute = null;
  const next = await operator.resultOf(await operator.give(SECOND));
  const violations = [...oneWriter(world), ...ownFaults({ world, faults: simulation.faults })];
  return { seen: { outcome, running, next: next.outcome, violations }, from, to, tookMs };
}

for (const [name, script] of Object.entries(SCRIPTS)) {
  test(`I1, I6: ${name}, wherever the engine dies`, async () => {
    const { outcome, mend, withinMs } = script;
    const expected = { outcome, running: mend.kind === 'down' ? 0 : 1, next: 'admitted', violations: [] };
    const { seen, from, to, tookMs } = await play(script, {});
    assert.deepEqual(seen, expected);
    assert.ok(tookMs < withinMs, `${tookMs} ms`);
    for (const crashAt of pointsTried(from + 1, to, EVERY_POINT ? 1 : 23)) {
      assert.deepEqual([crashAt, (await play(script, { crashAt })).seen], [crashAt, expected]);
    }
  });
}

for (const [name, { shape, jam, mend, withinMs }] of Object.entries(SCRIPTS)) {
  if (mend.kind !== 'down') continue;
  test(`the batch of fleet ${name}, and leaves nothing queued`, async () => {
    let latest: EnginePorts | undefined;
    const operator = new Scaling({ seed: 2 }, { ports: (ports) => (latest = ports) }, shape);
    const { simulation } = operator;
    await operator.resultOf(await operator.give(FIRST));
    await simulation.pass(500);
    await jam(operator);
    const fromMs = simulation.time.nowMs;
    const asking = { operationId: 'all', request: null, actor: 'ada', tenant: 'local' };
    const order = {
      title: 'fleet down',
      parallel: 1,
      reused: [],
      entries: [{ target: 'app', request: mend, after: [], neededBy: [] }],
    };
    const id = await operator.until(async () => {
      const batch = await simulation.engine?.batches.submit(asking, order);
      return batch?.ok === true ? batch.value.id : null;
    });
    const end = await operator.until(
      async () => (await simulation.engine?.batches.read(id))?.batch.entries[0]?.end ?? null,
    );
    assert.ok(simulation.time.nowMs - fromMs < withinMs);
    // The daemon ends only if all of these are empty.
    const stored = await operator.until(async () => (await latest?.store.get(keyOf('target', 'app'))) ?? null);
    const { admitted, stranded, restart, queue, draining } = stored.value;
    assert.deepEqual([end.outcome, admitted, stranded, restart, queue, draining], ['done', null, null, null, [], []]);
  });
}

test('I6: down waits for a lease that may be partly moved, and a removal of the state does not', async () => {
  const operator = new Scaling({ seed: 2 }, {}, { stores: 3, routed: true });
  const { simulation } = operator;
  await operator.resultOf(await operator.give(FIRST));
  await simulation.pass(500);
  await loseRowInRestart(operator);
  const down = await operator.give({ kind: 'down' });
  await simulation.pass(60_000);
  assert.equal((await simulation.ask((engine) => engine.transaction(down)))?.result, null);
  const removal = await operator.give({ kind: 'remove', deleteState: true });
  assert.equal((await operator.resultOf(removal)).outcome, 'done');
  assert.deepEqual(oneWriter(simulation.world), []);
});

test('a rollback or a restore is awaited work only while the service is down, and a deployment never', async () => {
  const awaited: boolean[] = [];
  const noting =
    <Args extends unknown[], Result>(call: (...args: Args) => Result) =>
    (...args: Args): Result => {
      awaited.push(isAwaited());
      return call(...args);
    };
  const ports: Broken['ports'] = ({ workload, restore, ...others }) => ({
    ...others,
    workload: { ...workload, rehearse: noting(workload.rehearse.bind(workload)) },
    ...(restore && { restore: { ...restore, verify: noting(restore.verify.bind(restore)) } }),
  });
  const operator = new Scaling({}, { ports }, GATED);
  const [rollback, down] = [{ kind: 'rollback', to: null }, { kind: 'down' }] as const;
  const restore = { kind: 'restore', file: BACKUPS.good } as const;
  for (const command of [FIRST, SECOND, rollback, restore, down, restore, rollback]) {
    assert.equal((await operator.resultOf(await operator.give(command))).refusal, null);
    await operator.simulation.pass(2_000);
  }
  assert.deepEqual(awaited, [false, false, false, false, true, true]);
});

test('I6: a first deployment whose port another program takes ends, and names the port', async () => {
  const taken = refused(refusal('route-listener-unavailable', 'Route app cannot listen on 0.0.0.0:8000.'));
  async function deploy(scenario: Partial<Scenario>) {
    let isTaken = true;
    const ports = (all: EnginePorts): EnginePorts => ({
      ...all,
      route: { ...all.route, stage: async (...request) => (isTaken ? taken : all.route.stage(...request)) },
    });
    const operator = new Scaling({ seed: 2, ...scenario }, { ports }, GATED);
    const { world, faults } = operator.simulation;
    const first = await operator.resultOf(await operator.give(FIRST));
    const { points } = operator.simulation;
    isTaken = false;
    const next = await operator.resultOf(await operator.give(SECOND));
    return { points, seen: [first.refusal?.code, next.outcome, ...oneWriter(world), ...ownFaults({ world, faults })] };
  }
  const { points, seen } = await deploy({});
  assert.deepEqual(seen, ['route-listener-unavailable', 'admitted']);
  for (const crashAt of pointsTried(1, points, EVERY_POINT ? 1 : 23)) {
    assert.deepEqual([crashAt, (await deploy({ crashAt })).seen.slice(1)], [crashAt, ['admitted']]);
  }
});
