import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_FAULTS } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { refOf } from './world/sources.ts';

const OPENED = 'opened restarted-too-often';

/** An app that crashes after each of these runs. The daemon dies in every second run, and after every third crash. */
async function afterRuns(runsS: readonly number[]) {
  const simulation = new Simulation({
    ...NO_FAULTS,
    seed: 5,
    shapes: { app: { stores: 0, routed: false } },
    deploys: [],
  });
  simulation.begin();
  const up = {
    kind: 'up',
    target: 'app',
    ref: refOf('good', 1),
    operationId: 'o',
    actor: 'ada',
    tenant: 'local',
  } as const;
  const taken = await simulation.ask((engine) => engine.submit(up));
  assert.ok(taken.ok);
  await simulation.resultOf(taken.value.transaction);
  for (const [index, runS] of runsS.entries()) {
    await simulation.pass(runS * 500);
    if (index % 2 === 1) simulation.crash('for the test');
    await simulation.pass(runS * 500);
    simulation.kill('app');
    await simulation.pass(index * 150);
    if (index % 3 === 2) simulation.crash('for the test');
    while (simulation.world.ledger.of('started').length < index + 2) await simulation.pass(1_000);
  }
  const told = (): readonly string[] =>
    simulation.told.flatMap((event) => (event.event === 'incident' ? `${event.state} ${event.code}` : []));
  return { simulation, told };
}

const every = (runS: number, times: number): number[] => Array.from({ length: times }, () => runS);

for (const runsS of [every(2, 12), every(10, 12), every(240, 9), every(900, 5), [30, 250, 5, 620, 20, 90, 800, 10]]) {
  test(`I9: crashes after ${runsS.join(', ')} s are one incident, which closes once the app stays up`, async () => {
    const { simulation, told } = await afterRuns(runsS);
    const longestMs = 1_000 * Math.max(...runsS);
    await simulation.pass(2 * longestMs);
    assert.deepEqual(told(), [OPENED]);
    await simulation.pass(longestMs + 150_000);
    assert.deepEqual(told(), [OPENED, 'closed restarted-too-often']);
    assert.deepEqual((await simulation.ask((engine) => engine.target('app')))?.incidents, []);
  });
}

test('a run of over three times the earlier ones ends a loop, and the next loop has one incident again', async () => {
  const { told } = await afterRuns([30, 200, 5, 620, 20, 90, 800, 10]);
  assert.deepEqual(told(), [OPENED, 'closed restarted-too-often', OPENED]);
});

test('crashes an hour apart are no loop', async () => {
  const { simulation, told } = await afterRuns([10, 3_600, 3_600]);
  await simulation.pass(10_000);
  assert.deepEqual(told(), []);
});

test('the only notice of a quick loop says that the app keeps exiting', async () => {
  const { simulation } = await afterRuns(every(10, 4));
  const details = simulation.told.flatMap((event) => (event.event === 'incident' ? event.detail : []));
  assert.match(details.join('\n'), /^app has exited again and again.*$/);
});
