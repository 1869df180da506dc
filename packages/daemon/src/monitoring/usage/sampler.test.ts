import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MachineSilent, type ServingTarget } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import type { MachineUsage } from '@idunn/host';
import { usedBetween } from './sample.ts';
import { Sampler } from './sampler.ts';
import { UsageStore } from './store.ts';

const WEB: ServingTarget = {
  target: 'web',
  plan: 'sha256:one',
  replicas: [1, 2].map((replica) => ({ replica, activation: `act-${replica}`, isWell: true, ends: [] })),
};

/** A router whose answers all took between 10 and 25 ms. */
function router(pid: number, requests: number, serverErrors = 0): MachineUsage['router'] {
  const buckets = Array.from({ length: 13 }, (_, at) => (at === 4 ? requests : 0));
  const counted = { requests, serverErrors, failed: 0, latencyMs: 20 * requests, buckets };
  return { pid, routes: [{ route: 'web', target: 'web', ...counted }] };
}

/** The tests end before anything is due to be written. */
function bench() {
  const restore = { isRunning: false, endedMs: 0 };
  const world = { nowMs: 0, restore, serving: [WEB], router: router(1, 500), isSilent: false, inMaintenance: false };
  const seen = { causes: [] as string[], walks: 0, processReads: 0 };
  const sampler = new Sampler({
    engine: {
      serving: () => world.serving,
      machineOf: () => 'local',
      incidents: () => [],
      reportCauses: (_target, _source, causes) => void (seen.causes = [...causes.keys()]),
    },
    upkeepOn: () => ({
      async usage(activations) {
        if (world.isSilent) throw new MachineSilent('local');
        seen.processReads += Math.sign(activations.length);
        const used = { cpuMs: 9_000 + world.nowMs / 4, memoryBytes: 100 };
        return { router: world.router, trees: activations.map((activation, pid) => ({ activation, pid, ...used })) };
      },
      dataBytes: async () => ++seen.walks * 4_096,
    }),
    stateOf: async () => ({}) as StateContract,
    bound: () => ['web'],
    restoreOf: async () => world.restore,
    isInMaintenance: () => world.inMaintenance,
    store: new UsageStore('/nonexistent/usage', assert.ifError),
    clock: { monotonicMs: () => world.nowMs, wallMs: () => 1_800_000_000_000 + world.nowMs },
    timers: { after: () => () => undefined },
    onFault: assert.ifError,
  });
  async function look(change: Partial<typeof world> = {}, times = 1): Promise<void> {
    Object.assign(world, change);
    for (let time = 0; time < times; time++, world.nowMs += 10_000) await sampler.look();
  }
  return { sampler, seen, look };
}

test('it counts across a new router and a silent machine, and sums the replicas', async () => {
  const { sampler, seen, look } = bench();
  await look();
  const first = await sampler.lastHour('web');
  assert.deepEqual([first?.requests, first?.p50Ms, first?.cpuPercent, first?.memoryBytes], [null, null, null, 200]);
  await look({ router: router(1, 510, 1) });
  await look({ router: router(2, 600) });
  await look({ router: null });
  await look({ isSilent: true, router: router(2, 630) });
  await look({ isSilent: false }, 8);
  assert.deepEqual(await sampler.lastHour('web'), {
    requests: 640,
    errors: 1,
    meanMs: 20,
    p50Ms: 17.5,
    p95Ms: 24.25,
    p99Ms: 24.85,
    cpuPercent: 50,
    memoryBytes: 200,
    dataBytes: 4_096,
  });
  assert.deepEqual(seen, { causes: [], walks: 1, processReads: 3 });
});

for (const [what, change] of [
  ['maintenance mode', { inMaintenance: true }],
  ['a stop', { serving: [] }],
] satisfies [string, object][]) {
  test(`errors are reported until ${what}`, async () => {
    const { sampler, seen, look } = bench();
    await look();
    await look({ router: router(1, 520, 20) }, 4);
    assert.deepEqual([seen.causes, sampler.symptomOf('web')?.health], [['many-errors'], 'unhealthy']);
    await look(change);
    assert.deepEqual([seen.causes, sampler.symptomOf('web')], [[], undefined]);
  });
}

test('the errors of a service that is down are in its history, and open no incident', async () => {
  const { sampler, seen, look } = bench();
  await look();
  await look({ serving: [], router: router(1, 520, 20) }, 4);
  await look({ serving: [WEB], router: router(1, 535, 30) }, 4);
  const { requests, errors } = (await sampler.lastHour('web')) ?? {};
  assert.deepEqual([requests, errors, seen.causes], [35, 30, []]);
});

test('the errors during a restore open no incident, and those after it do', async () => {
  const { sampler, seen, look } = bench();
  await look();
  await look({ restore: { isRunning: true, endedMs: 0 }, router: router(1, 520, 20) });
  await look({ restore: { isRunning: false, endedMs: 0 }, router: router(1, 540, 40) }, 4);
  // This one begins and ends between two looks.
  await look({ restore: { isRunning: false, endedMs: 1_800_000_055_000 }, router: router(1, 560, 60) }, 4);
  assert.deepEqual([seen.causes, sampler.symptomOf('web')], [[], undefined]);
  await look({ router: router(1, 580, 80) }, 4);
  assert.deepEqual(seen.causes, ['many-errors']);
});

test('memory that the engine does not count is unknown, and not 0 bytes', () => {
  const trees = [{ activation: 'act-1', pid: 7, cpuMs: 0, memoryBytes: 0 }] as const;
  assert.deepEqual(usedBetween(undefined, { atMs: 0, trees }), {});
});

test('data that has grown shows within five minutes', async () => {
  const { sampler, look } = bench();
  await look({}, 31);
  assert.equal((await sampler.lastHour('web'))?.dataBytes, 8_192);
});

test('a quiet website that fails is reported and charted, although the service has few errors', async () => {
  const { sampler, seen, look } = bench();
  await look();
  for (let step = 1; step <= 5; step++) {
    const [all, first, api] = [
      router(1, 500 + 105 * step, 5 * step),
      router(1, 500 + 100 * step),
      router(1, 5 * step, 5 * step),
    ].map((reading) => reading?.routes[0] ?? assert.fail());
    assert.ok(all && first && api);
    await look({ router: { pid: 1, routes: [{ ...all, websites: [first, { ...api, website: 'api' }] }] } });
  }
  assert.deepEqual(seen.causes, ['many-errors']);
  const detail = 'on the website api, 10 of its last 10 requests got a server error';
  assert.deepEqual(sampler.symptomOf('web'), { health: 'degraded', detail });

  const range = { untilMs: 1_800_000_060_000, rangeMs: 3_600_000 };
  const charts = await Promise.all([undefined, '', 'api'].map((website) => sampler.history('web', range, website)));
  assert.deepEqual(
    charts.map(({ total }) => `${total.errors} of ${total.requests}`),
    ['25 of 525', '0 of 500', '25 of 25'],
  );
  await look({ inMaintenance: true });
  assert.deepEqual([seen.causes, sampler.symptomOf('web')], [[], undefined]);
});
