// The machine loses its power at some step. When it boots, its service has been restored on another.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HomePort } from '@idunn/authority';
import { refusal } from '@idunn/kernel';
import { run } from './run.ts';
import { GATED, type Scenario, twoDeploys } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { pointsTried } from './sweep.ts';

const restored = refusal('service-elsewhere', 'app was restored on web2.');
const standing = { kind: 'elsewhere', machine: 'web2', restored } as const;

/** Returns the run's number of crash points. */
async function staysDown(scenario: Scenario): Promise<number> {
  let firstBoot: string | undefined;
  let startedBefore: number | undefined;
  const simulation = new Simulation(scenario, {
    hosts(ports, world) {
      firstBoot ??= world.time.bootId;
      if (world.time.bootId === firstBoot) return ports;
      startedBefore ??= world.processes.size;
      world.ledger.note({ kind: 'standing', target: 'app', standing });
      const home: HomePort = {
        standing: () => standing,
        announce: () => assert.fail('the service is in no region'),
        subscribe: () => {},
      };
      return { ...ports, home };
    },
  });
  const { world, violations, faults, points } = await simulation.run();
  const view = await simulation.ask((engine) => engine.target('app'));
  assert.deepEqual(
    [world.processes.size, view?.admitted, view?.transaction, view?.away, faults, violations],
    [startedBefore, null, null, restored, [], []],
    JSON.stringify([scenario.disruption, scenario.crashAt, violations, view?.transaction]),
  );
  return points;
}

for (const [name, shape] of Object.entries({ gated: GATED, managed: { stores: 1, routed: true } as const })) {
  test(`I1: a ${name} service starts no process, whichever step of a deployment the loss has cut off`, async () => {
    const scenario = twoDeploys('good', shape);
    const { begun, points } = await run(scenario);
    for (const at of pointsTried((begun.at(-1) ?? 0) + 1, points, 3))
      await staysDown({ ...scenario, disruption: { at, what: 'reboot' } });
  });
}

test('I6: the service is taken down through a death at every write and effect', async () => {
  const { points: at } = await run(twoDeploys('good', GATED));
  const scenario: Scenario = { ...twoDeploys('good', GATED), disruption: { at, what: 'reboot' } };
  for (const crashAt of pointsTried(at + 1, await staysDown(scenario), 1)) await staysDown({ ...scenario, crashAt });
});
