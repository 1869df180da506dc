import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Report, run } from './run.ts';
import { diesOnce, GATED, NO_FAULTS, type Scenario, twoDeploys } from './scenario.ts';
import type { Behaviour } from './world/behaviour.ts';
import type { TargetShape } from './world/sources.ts';

const WITH_WORKER: TargetShape = { ...GATED, worker: 'restart-process' };

const once = (behaviour: Behaviour, shape = WITH_WORKER): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: shape },
  deploys: [{ target: 'app', atMs: 10, behaviour, revision: 1 }],
  // Keeps the run going until the worker's back-off is over.
  wallSteps: [{ atMs: 7_000, byMs: 0 }],
});

/** No violation, never two workers, none before its grant, and at the end one, beside the program that serves. */
function assertOneWorker({ violations, world }: Report, at: unknown = 'faultless'): void {
  assert.deepEqual([at, violations], [at, []]);
  const granted = new Set<string>();
  const holder = world.named('app')?.activation;
  let working: string | null = null;
  for (const entry of world.ledger.entries) {
    if (entry.kind === 'granted') granted.add(entry.activation);
    if (entry.kind === 'emptied' || entry.kind === 'reboot') working = null;
    if (entry.kind !== 'forked') continue;
    assert.deepEqual([at, working, holder === undefined || granted.has(entry.activation)], [at, null, true]);
    working = entry.activation;
  }
  const serving = [...world.processes.values()].filter(({ alive }) => alive).map(({ id }) => id);
  assert.deepEqual([at, working], [at, ...serving]);
}

/** Runs a scenario with a death at each of its last crash points; answers how that command ended. */
async function outcomesOf(scenario: Scenario, last: number): Promise<readonly unknown[]> {
  const faultless = await run(scenario);
  const outcomes = new Set<unknown>();
  const deaths = new Set<string | undefined>();
  for (let crashAt = faultless.points - last; crashAt <= faultless.points; crashAt += 1) {
    const report = await run({ ...scenario, crashAt });
    assertOneWorker(report, crashAt);
    deaths.add(report.world.ledger.of('crash')[0]?.at);
    outcomes.add(report.results.at(-1)?.outcome);
  }
  assert.ok(deaths.has('after start-companion'), 'the start of the worker is among these crash points');
  return [...outcomes];
}

test('I1, I6: the worker is replaced after the grant, from a death at every step of the handover', async () => {
  assert.deepEqual(await outcomesOf(twoDeploys('good', WITH_WORKER), 60), ['admitted']);
});

test('I1: beside a program that compares the row, the worker is fenced by its end', async () => {
  assertOneWorker(await run(twoDeploys('good', { ...WITH_WORKER, attended: false })));
});

test('without state too, and where builds cannot overlap, the old worker ends before the new one starts', async () => {
  for (const shape of [
    { ...WITH_WORKER, stores: 0 },
    { ...WITH_WORKER, alone: true },
  ]) {
    for (const second of ['good', 'worker-exits-at-start'] as const) {
      assertOneWorker(await run(twoDeploys(second, shape)), [shape, second]);
    }
  }
});

test('I7: a candidate that dies anywhere leaves one worker running', async () => {
  const scenario = twoDeploys('good', { ...WITH_WORKER, worker: 'restart-target' });
  const faultless = await run(scenario);
  for (let at = faultless.begun.at(-1) ?? 1; at <= faultless.points; at += 7) {
    assertOneWorker(await run({ ...scenario, disruption: { at, what: 'candidate' } }), at);
  }
});

test('I6: a worker that exits while it settles rolls the build back, and the old worker runs again', async () => {
  const scenario = twoDeploys('worker-exits-at-start', WITH_WORKER);
  assert.equal((await run(scenario)).results.at(-1)?.refusal?.code, 'process-exited');
  assert.deepEqual(await outcomesOf(scenario, 66), ['rolled-back']);
});

test('I9: a worker that ends is restarted alone: at once, then after a pause, from a death at every step', async () => {
  const twice = once('worker-exits-twice', { ...WITH_WORKER, backoff: { immediateRestarts: 1 } });
  const { world } = await run(twice);
  const starts = world.ledger.of('forked').map(({ atMs }) => atMs);
  const pauses = world.ledger.of('emptied').map(({ atMs }, index) => (starts[index + 1] ?? 0) - atMs);
  assert.deepEqual(
    pauses.map((ms) => Math.floor(ms / 1_000)),
    [0, 5],
  );
  assert.equal(world.ledger.of('started').length, 1);
  assert.ok(world.ledger.of('told-incident').some(({ code, open }) => code === 'process-down' && open));
  assert.deepEqual(await outcomesOf(twice, 20), ['admitted']);
});

test('I9: where the binding says so, the end of the worker restarts the target', async () => {
  for (const stores of [1, 0]) {
    const report = await run(once('worker-exits-twice', { ...GATED, stores, worker: 'restart-target' }));
    assertOneWorker(report);
    assert.equal(report.world.ledger.of('started').length, 2);
  }
});

test('I9: the worker comes back with its program, after a death and after a reboot', async () => {
  assertOneWorker(await run(diesOnce('good', WITH_WORKER)));
  assertOneWorker(await run({ ...once('good'), reboots: [{ atMs: 900 }] }));
});

test('I1: lost, late and doubled answers never make a second worker', async () => {
  for (let seed = 1; seed <= 6; seed += 1) {
    const faults = { lostChance: 0.05, lateChance: 0.05, doubledChance: 0.1, crashChance: 0.01 };
    assertOneWorker(await run({ ...twoDeploys('good', WITH_WORKER), ...faults, seed }), seed);
  }
});
