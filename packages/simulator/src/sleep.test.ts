import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SleepOrder, SleepPort } from '@idunn/authority';
import { ALONE, GATED, NO_FAULTS, OVERLAPPING } from './scenario.ts';
import { Simulation } from './simulation.ts';
import type { TargetShape } from './world/sources.ts';

/** A dead engine must get no more events, so its listeners must be removed. */
const LISTENERS_PER_ENGINE = 2;

/** A deployment, a sleep and a wake. The engine dies at the crash point `crashAt`. */
async function sleepAndWake(shape: TargetShape, wakeAfterMs: number, crashAt: number | null) {
  let order: { readonly activation: string; readonly order: SleepOrder } | undefined;
  const listeners: ((target: string) => void)[] = [];
  const tell = (target: string): void => listeners.slice(-LISTENERS_PER_ENGINE).forEach((listener) => listener(target));
  const sleep: SleepPort = {
    orderFor: (_, activation) => (order?.activation === activation ? order.order : undefined),
    subscribe: (listener) => void listeners.push(listener),
  };
  const deploys = [{ target: 'app', atMs: 10, behaviour: 'good', revision: 1 }] as const;
  // With one seed, each run is the faultless one until its crash, and so reaches its crash point.
  const scenario = { ...NO_FAULTS, seed: 1, shapes: { app: shape }, deploys, crashAt };
  const simulation = new Simulation(scenario, { ports: (ports) => ({ ...ports, sleep }) });
  const { time, world } = simulation;
  const alive = () => [...world.processes.values()].filter((one) => one.alive).length;
  const seen = { firstPoint: 0, lastPoint: 0, aliveInSleep: -1, aliveAfter: -1, incidents: 0 };
  time.after(1_000, () => {
    seen.firstPoint = simulation.points;
    order = { activation: world.route('app')?.members[0]?.activation ?? '', order: 'asleep' };
    tell('app');
  });
  time.after(1_000 + wakeAfterMs, () => {
    seen.aliveInSleep = alive();
    order = order && { ...order, order: 'waking' };
    tell('app');
  });
  time.after(3_000 + wakeAfterMs, () => {
    seen.lastPoint = simulation.points;
    seen.aliveAfter = alive();
    seen.incidents = simulation.told.filter(({ event }) => event === 'incident').length;
  });
  const { violations, crashes } = await simulation.run();
  const view = await simulation.ask((engine) => engine.target('app'));
  assert.notEqual(view?.admitted?.activation, order?.activation);
  // The checkers know no sleep, so they take the stop that was ordered for a violation.
  const others = violations.filter(({ detail }) => !detail.startsWith(`${order?.activation} served and was ended`));
  return { ...seen, violations: others, crashes, streak: view?.continuity.streak };
}

const SHAPES = { embedded: { stores: 1, routed: true }, gated: GATED, alone: ALONE, overlapping: OVERLAPPING };

for (const [name, shape] of Object.entries(SHAPES)) {
  for (const wakeAfterMs of [1, 2_500]) {
    test(`I6: ${name} sleeps for ${wakeAfterMs} ms and wakes, wherever the engine dies`, async () => {
      const faultless = await sleepAndWake(shape, wakeAfterMs, null);
      assert.ok(faultless.lastPoint > faultless.firstPoint + 10);
      for (let crashAt = faultless.firstPoint + 1; crashAt <= faultless.lastPoint; crashAt += 3) {
        const expected = { violations: [], crashes: 1, aliveAfter: 1, incidents: 0, streak: 0 };
        const inSleep = wakeAfterMs > 1 && { aliveInSleep: 0 };
        const { firstPoint: _first, lastPoint: _last, ...found } = await sleepAndWake(shape, wakeAfterMs, crashAt);
        assert.deepEqual({ crashAt, ...found }, { crashAt, aliveInSleep: found.aliveInSleep, ...expected, ...inSleep });
      }
    });
  }
}
