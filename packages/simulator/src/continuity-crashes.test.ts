import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from './run.ts';
import { diesOnce, NO_FAULTS, type Scenario } from './scenario.ts';
import { sweep } from './sweep.ts';
import { admitted, ROUTED } from './testing/admitted.ts';
import { STRIDE } from './testing/stride.ts';
import { refOf } from './world/sources.ts';

const killed: Scenario = {
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: ROUTED },
  deploys: [{ target: 'app', atMs: 10, behaviour: 'good', revision: 1 }],
  kills: [{ target: 'app', atMs: 500 }],
};

const told = ({ failing }: Awaited<ReturnType<typeof sweep>>) =>
  failing.map(({ crashAt, report }) => ({ crashAt, violations: report.violations, crashes: report.crashes }));

test('I6, I9: a restart goes on from a death of the engine at every write and around every effect', async () => {
  const swept = await sweep(killed);
  assert.deepEqual(told(swept), []);
  assert.ok(swept.points > 90, `${swept.points} crash points`);
});

test('I6, I9: so does a restart without state or route, and one of three stores', async () => {
  assert.deepEqual(told(await sweep({ ...killed, shapes: { app: { stores: 0, routed: false } } }, {}, STRIDE)), []);
  assert.deepEqual(told(await sweep({ ...killed, shapes: { app: { stores: 3, routed: true } } }, {}, STRIDE)), []);
});

test('I6: a reboot in the middle of a deployment leaves one process, and the transaction ends', async () => {
  for (let atMs = 205; atMs < 330; atMs += 5) {
    const { violations, results } = await run({
      ...killed,
      kills: [],
      deploys: [...killed.deploys, { target: 'app', atMs: 200, behaviour: 'good', revision: 2 }],
      reboots: [{ atMs }],
    });
    assert.deepEqual(violations, [], `a reboot at ${atMs} ms`);
    assert.equal(results[1]?.outcome, 'admitted');
  }
});

test('an incident opens once it has lasted, survives the engine, closes by itself; each change is told', async () => {
  const { simulation } = await admitted('lies-when-relaunched');
  simulation.kill('app');
  await simulation.pass(4_000);
  const open = await simulation.ask(async (engine) => engine.incidents());
  assert.deepEqual(
    open.map(({ code, subject, told }) => [code, subject, told]),
    [['admitted-process-lost', 'app', false]],
  );
  await simulation.ask(async (engine) => engine.noteTold(open[0]?.id ?? '', 'opened'));
  await simulation.pass(10);
  simulation.crash('for the test');
  await simulation.pass(1_000);
  const again = await simulation.ask(async (engine) => engine.incidents());
  assert.deepEqual(
    again.map(({ id, told }) => [id, told]),
    [[open[0]?.id, true]],
    'one incident, told once',
  );
  const taken = await simulation.ask((engine) =>
    engine.submit({
      kind: 'up',
      target: 'app',
      ref: refOf('good', 2),
      operationId: 'o',
      actor: 'ada',
      tenant: 'local',
    }),
  );
  assert.ok(taken.ok);
  await simulation.resultOf(taken.value.transaction);
  await simulation.pass(10_000);
  assert.deepEqual(await simulation.ask(async (engine) => engine.incidents()), []);
  const told = simulation.told.flatMap((event) => (event.event === 'incident' ? [`${event.state} ${event.code}`] : []));
  assert.deepEqual(told, ['opened admitted-process-lost', 'closed admitted-process-lost']);
});

test('I9: the next daemon reports an incident that a dead one had opened but not reported', async () => {
  const once = diesOnce('lies-when-relaunched', ROUTED);
  const kills = [...once.kills, { target: 'app', atMs: 40_000 }];
  const { failing, points } = await sweep({ ...once, kills });
  const told = failing.map(({ crashAt, report }) => ({ crashAt, violations: report.violations }));
  assert.deepEqual(told, []);
  assert.ok(points > 200, `${points} crash points`);
});
