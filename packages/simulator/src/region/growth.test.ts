import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Measured } from '@idunn/region';
import type { Tampering } from './daemon.ts';
import { runRegion } from './run.ts';
import { plain } from './scenario.ts';

const [GIB, MINUTE_MS] = [1024 ** 3, 60_000];
const IDLE = { freeMemoryBytes: 7 * GIB, freeDiskBytes: 20 * GIB, servicesBytes: 0 };

/** How many machines have joined after 17 minutes, if the first, of 8 GiB, measures this for `forMs`. */
async function machinesAfter(first: Partial<Measured>, forMs = Number.POSITIVE_INFINITY): Promise<number> {
  const tampering: Tampering = (ports, { machine }) => ({
    ...ports,
    machine: {
      ...ports.machine,
      async offer(needs) {
        const isLoaded = machine.name === 'm1' && machine.world.time.nowMs < forMs;
        return { ...(await ports.machine.offer(needs)), measured: { ...IDLE, ...(isLoaded && first) } };
      },
    },
  });
  const group = { launched: 1, least: 1 };
  const scenario = plain({ members: 3, hasDriver: true, group, faultsEndMs: 17 * MINUTE_MS });
  const { violations, world } = await runRegion(scenario, { tampering });
  const machines = world.machines.filter(({ name }) => world.store.memberOf(name) !== undefined).length;
  // Every run ends with a move, which one machine cannot make.
  const broken = violations.map(({ of }) => of);
  assert.deepEqual(broken, machines === 1 ? ['too-little', 'somewhere'] : []);
  return machines;
}

test('a full machine gets exactly one more, whether memory or disk is short', async () => {
  assert.equal(await machinesAfter({ freeMemoryBytes: 0.5 * GIB, servicesBytes: 6.5 * GIB }), 2);
  assert.equal(await machinesAfter({ freeDiskBytes: GIB }), 2);
});

test('one machine stays alone while its services fit, and through a build that fills it for minutes', async () => {
  assert.equal(await machinesAfter({ freeMemoryBytes: GIB, servicesBytes: 6 * GIB }), 1);
  assert.equal(await machinesAfter({ freeMemoryBytes: 0, servicesBytes: GIB }, 4 * MINUTE_MS), 1);
});
