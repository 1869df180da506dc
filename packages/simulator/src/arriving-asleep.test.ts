import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HomeScenario } from './home.ts';
import { moving } from './move-scenarios.ts';
import { run } from './run.ts';
import { ALONE, GATED, type Scenario } from './scenario.ts';
import { Simulation } from './simulation.ts';
import type { TargetShape } from './world/sources.ts';

const JOB = { cron: '* * * * * *', takesMs: 100, overlap: 'skip', timeoutMs: 5_000 } as const;
const ROWS: TargetShape = { stores: 1, routed: true };
const ASLEEP = { atMs: 100, what: 'arrives-asleep' } as const;
const WAKES = { atMs: 1_500, what: 'wakes' } as const;

/** The service has never run on this machine. */
const newHome = (shape: TargetShape, ...moves: HomeScenario['moves']): Scenario => ({
  ...moving(shape, moves),
  deploys: [],
});

async function ran(scenario: Scenario) {
  const simulation = new Simulation(scenario);
  assert.deepEqual((await simulation.run()).violations, [], JSON.stringify(scenario));
  const read = await simulation.ask((engine) => engine.moves.read('app'));
  const processes = [...simulation.world.processes.values()];
  const { state, wanted, hasArrivedAsleep = false } = read.kind === 'seen' ? read.value : assert.fail(read.kind);
  const alive = processes.filter(({ isTreeAlive }) => isTreeAlive).length;
  return { simulation, started: processes.length, standing: { state, wanted, hasArrivedAsleep, alive } };
}

const SLEEPS = { state: 'stopped', wanted: 'running', hasArrivedAsleep: true, alive: 0 };

test('I6: a service arrives asleep and starts nothing, wherever the engine dies', async () => {
  const scenario = newHome(ROWS, ASLEEP);
  const { points } = await run(scenario);
  assert.ok(points > 3);
  for (let crashAt = 1; crashAt <= points; crashAt += 1) {
    const { started, standing } = await ran({ ...scenario, crashAt });
    assert.deepEqual({ crashAt, started, standing }, { crashAt, started: 0, standing: SLEEPS });
  }
});

test('I6: every kind of service wakes where it has never run, wherever the engine dies', async () => {
  for (const shape of [ROWS, GATED, ALONE, { stores: 0, routed: true }]) {
    const scenario = newHome(shape, ASLEEP, WAKES);
    const { points } = await run(scenario);
    for (let crashAt = 1; crashAt <= Math.min(points, 90); crashAt += 3) {
      const { standing } = await ran({ ...scenario, crashAt });
      assert.deepEqual(standing, { ...SLEEPS, state: 'admitted', hasArrivedAsleep: false, alive: 1 }, `${crashAt}`);
    }
  }
});

test('a service that has arrived asleep tells when its job is due, and a leave or a down ends its sleep', async () => {
  const { simulation } = await ran(newHome({ ...ROWS, job: JOB }, ASLEEP));
  const [job] = await simulation.ask((engine) => engine.jobs('app'));
  assert.ok(Date.parse(job?.nextAt ?? '') <= simulation.time.clock.wallMs());
  const down = await simulation.ask((engine) =>
    engine.submit({ kind: 'down', target: 'app', operationId: 'op-down', actor: 'ada', tenant: 'local' }),
  );
  assert.equal(down.ok && (await simulation.resultOf(down.value.transaction)).outcome, 'done');
  const read = await simulation.ask((engine) => engine.moves.read('app'));
  assert.deepEqual(read.kind === 'seen' && [read.value.wanted, read.value.hasArrivedAsleep], ['down', undefined]);

  const left = await ran(newHome(ROWS, ASLEEP, { atMs: 900, what: 'leaves' }));
  assert.deepEqual([left.started, left.standing], [0, { ...SLEEPS, hasArrivedAsleep: false }]);
});
