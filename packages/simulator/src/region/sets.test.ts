import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import { orderInSets } from './checkers/sets.ts';
import type { Tampering } from './daemon.ts';
import { type RegionRunOptions, type RegionRunReport, runRegion } from './run.ts';
import { at, FAIR, FOR_EVER_MS, type MachineFault, plain, type RegionScenario, scenarioOf } from './scenario.ts';

const APP = { services: { db: [1], cache: [1], shop: [1] }, beside: { shop: ['cache', 'db'] } };
const MOVE = plain({ ...APP, members: 3, timeline: [at(6_000, 'move')], faultsEndMs: 12_000 });

/** The sets that the seeds try: an app with two servers, two apps with one, a chain, and a shared network. */
const SETS: readonly NonNullable<RegionScenario['beside']>[] = [
  { shop: ['wiki', 'forum'] },
  { shop: ['forum'], wiki: ['forum'] },
  { wiki: ['shop'], shop: ['forum'] },
  { shop: ['network:web'], wiki: ['network:web', 'forum'] },
];

/** The homes that a service had before the faults stopped, in order. */
function homesOf({ world }: RegionRunReport, service: string, untilMs: number): readonly string[] {
  const claims = world.ledger.facts.flatMap((fact) =>
    fact.kind === 'claim' && fact.service === service && fact.atMs < untilMs ? fact.claim : [],
  );
  return [...new Map(claims.flatMap(({ stamp, home }) => (home ? [[stamp, home.member] as const] : []))).values()];
}

async function homesAfter(scenario: RegionScenario, options?: RegionRunOptions): Promise<readonly string[]> {
  const report = await runRegion(scenario, options);
  assert.deepEqual(report.violations, []);
  return Object.keys(scenario.services).map((service) => homesOf(report, service, scenario.faultsEndMs).join(' '));
}

/** Strikes at every `step`th point between two named ones, one run for each. */
async function sweep(scenario: RegionScenario, what: MachineFault, forMs: number, from: string, to: string) {
  const { points } = await runRegion(scenario);
  const [first, step] = [points.indexOf(from), Number(process.env['IDUNN_SET_STEP'] ?? 5)];
  const last = points.indexOf(to, first);
  assert.ok(first >= 0 && last > first, `${from} comes before ${to}`);
  for (let point = first + 1; point <= last + 1; point += step) {
    const { violations } = await runRegion({ ...scenario, strikes: [{ point, what, forMs }] });
    assert.deepEqual(violations, [], `${what} at point ${point}, ${points[point - 1]}`);
  }
}

/** On the second machine, this step of this service is refused until the faults stop. */
const failing =
  (step: 'arrive' | 'prepare', service: string, untilMs: number): Tampering =>
  (ports, { machine }) => {
    const fails = (name: string): boolean =>
      name === service && machine.name === 'm2' && machine.world.time.nowMs < untilMs;
    const no = Promise.resolve(refused(refusal('arrival-failed', 'It does not start.')));
    const { services } = ports;
    const broken: Partial<typeof services> =
      step === 'arrive'
        ? { arrive: (name, request) => (fails(name) ? no : services.arrive(name, request)) }
        : { prepare: (name, release) => (fails(name) ? no : services.prepare(name, release)) };
    return { ...ports, services: { ...services, ...broken } };
  };

test('a move of any service of a set, a drain and a failover each take the whole set along', async () => {
  for (const timedEvent of [{ ...at(6_000, 'move'), service: 'db' }, at(6_000, 'drain'), at(6_000, 'power-cut')]) {
    const homes = await homesAfter(plain({ ...APP, timeline: [timedEvent], faultsEndMs: 45_000 }));
    assert.deepEqual(homes, ['m1 m2', 'm1 m2', 'm1 m2'], timedEvent.what);
  }
});

test('the warm copies of a set lie on one member', async () => {
  const followers = new Set<string>();
  const tampering: Tampering = (ports, { machine }) => {
    const note = (service: string): void => {
      if (ports.copies.following(service) !== null) followers.add(`${machine.name} ${service}`);
    };
    machine.world.time.after(15_000, () => Object.keys(APP.services).forEach(note));
    return ports;
  };
  await homesAfter(plain({ ...APP, members: 5, faultsEndMs: 20_000 }), { tampering });
  assert.equal(followers.size, 3);
  assert.equal(new Set([...followers].map((one) => one.split(' ')[0])).size, 1, [...followers].join());
});

test('a failed arrival of the app or of a server sends all back', async () => {
  const scenario = plain({ ...APP, timeline: [at(6_000, 'drain')], faultsEndMs: 20_000 });
  for (const service of ['shop', 'db']) {
    const homes = await homesAfter(scenario, { tampering: failing('arrive', service, scenario.faultsEndMs) });
    assert.deepEqual(homes, ['m1 m2 m1', 'm1 m2 m1', 'm1 m2 m1'], service);
  }
});

test('a second app that fails on the new member brings the one that has started there back too', async () => {
  const services = { db: [1], shop: [1], wiki: [1] };
  const timeline = [at(6_000, 'drain')];
  const scenario = plain({ services, beside: { shop: ['db'], wiki: ['db'] }, timeline, faultsEndMs: 30_000 });
  const homes = await homesAfter(scenario, { tampering: failing('arrive', 'wiki', scenario.faultsEndMs) });
  assert.deepEqual(homes, ['m1 m2 m1', 'm1 m2 m1', 'm1 m2 m1']);
});

test('a server that only a second app uses, and that fails on the new member, brings all back', async () => {
  const services = { cache: [1], db: [1], shop: [1], wiki: [1] };
  const beside = { shop: ['db'], wiki: ['cache', 'db'] };
  const scenario = plain({ services, beside, timeline: [at(6_000, 'drain')], faultsEndMs: 40_000 });
  const tampering: Tampering = (ports, daemon) => {
    const broken = failing('arrive', 'cache', scenario.faultsEndMs)(ports, daemon);
    // The server fails only after the first app has started, as one does that never gets ready.
    const arrive: typeof ports.services.arrive = async (service, request) => {
      if (service === 'cache') await daemon.sleep(5_000);
      return broken.services.arrive(service, request);
    };
    return { ...broken, services: { ...broken.services, arrive } };
  };
  assert.deepEqual(await homesAfter(scenario, { tampering }), ['m1 m2 m1', 'm1 m2 m1', 'm1 m2 m1', 'm1 m2 m1']);
});

test('a service that is entering the region does not keep the others of its set from failing over', async () => {
  const scenario = plain({
    services: { blog: [], db: [1], shop: [1] },
    beside: { blog: ['db'], shop: ['db'] },
    backgroundFaults: { ...FAIR, firstCopyMs: 2_000 },
    timeline: [{ ...at(10_000, 'deploy', 1), service: 'blog' }],
    strikes: [{ point: 'launched blog', what: 'power-cut', forMs: FOR_EVER_MS }],
    faultsEndMs: 60_000,
  });
  assert.deepEqual(await homesAfter(scenario), ['m1', 'm1 m2', 'm1 m2']);
});

test('nothing stops for a member that cannot prepare a server, or while a server is on hold', async () => {
  const scenario = plain({ ...APP, timeline: [at(6_000, 'drain')], faultsEndMs: 20_000 });
  const unprepared = await homesAfter(scenario, { tampering: failing('prepare', 'db', scenario.faultsEndMs) });
  assert.deepEqual(unprepared, ['m1', 'm1', 'm1']);
  const timeline = [{ ...at(5_000, 'hold'), service: 'db' }, ...scenario.timeline];
  assert.deepEqual(await homesAfter({ ...scenario, timeline }), ['m1', 'm1', 'm1']);
});

test('the app comes back to a server whose last copy fails', async () => {
  const scenario = plain({ ...APP, timeline: [at(6_000, 'move')], faultsEndMs: 60_000 });
  const tampering: Tampering = (ports, { machine }) => {
    const fails = (service: string): boolean => service === 'db' && machine.world.time.nowMs < 60_000;
    const no = refused(refusal('copy-unfinished', 'The upload is slow.'));
    const finish: typeof ports.copies.finish = async (service, ...rest) =>
      fails(service) ? no : ports.copies.finish(service, ...rest);
    return { ...ports, copies: { ...ports.copies, finish } };
  };
  const homes = await homesAfter(scenario, { tampering });
  assert.deepEqual(homes, ['m1', 'm1 m2 m1', 'm1 m2 m1']);
});

test('the checker sees a client that stops too late, and a server that starts too late', async () => {
  const { facts } = (await runRegion(MOVE)).world.ledger;
  const without = (kind: string, service: string): string | undefined =>
    [...orderInSets(facts.filter((fact) => fact.kind !== kind || !('service' in fact) || fact.service !== service))][0]
      ?.of;
  assert.deepEqual([without('stopped', 'shop'), without('started', 'db')], ['clients-first', 'servers-first']);
});

test('the checkers see a set that the region does not know of', async () => {
  const tampering: Tampering = (ports) => {
    const store: typeof ports.packages.store = async (...release) => {
      const stored = await ports.packages.store(...release);
      return stored.ok ? ok({ ...stored.value, needs: { ...stored.value.needs, beside: [] } }) : stored;
    };
    return { ...ports, packages: { ...ports.packages, store } };
  };
  const { violations } = await runRegion(MOVE, { tampering });
  assert.deepEqual([...new Set(violations.map(({ of }) => of))], ['together']);
});

for (const [what, forMs] of [
  ['kill-daemon', 500],
  ['power-cut', 500],
  ['power-cut', FOR_EVER_MS],
] as const) {
  test(`a set comes together after a ${what} of ${forMs} ms at the points of its move`, () =>
    sweep(MOVE, what, forMs, 'before leave shop', 'after arrive shop'));
}

test('a failover of a set goes on after a death of the taker at its points', async () => {
  const scenario = plain({
    ...APP,
    members: 3,
    timeline: [at(6_000, 'power-cut')],
    hasDriver: true,
    faultsEndMs: 45_000,
  });
  for (const [what, forMs] of [
    ['kill-daemon', 500],
    ['power-cut', FOR_EVER_MS],
  ] as const)
    await sweep(scenario, what, forMs, 'after prove m1', 'after arrive shop');
});

test('R10: no release starts on a copy of its server that it does not fit, although that copy lags', async () => {
  const timeline = [at(6_000, 'migrate')];
  const scenario = plain({ ...APP, storeIn: { shop: 'db' }, timeline, faultsEndMs: 12_000 });
  await sweep(scenario, 'power-cut', FOR_EVER_MS, 'before pin shop', 'after flush shop');
  const strikes = [{ point: 'migrated 0.5 of shop', what: 'power-cut', forMs: FOR_EVER_MS }] as const;
  const { facts } = (await runRegion({ ...scenario, strikes })).world.ledger;
  assert.ok(facts.some((fact) => fact.kind === 'claim' && fact.claim.halfMigrated && fact.claim.wanted === 'down'));

  // The server's copy stands still from before the migration, as it does between two rounds of the block copier.
  const lagging =
    (flushes: boolean): Tampering =>
    (ports, { machine }) => {
      const isPaused = (): boolean => machine.run.run === 'boot-m1-1' && machine.world.time.nowMs > 5_000;
      if (machine.run.run === 'boot-m1-1')
        machine.after(5_500 - machine.world.time.nowMs, () => machine.copiers.delete('db'));
      const flush: typeof ports.copies.flush = async (service, withinMs) => {
        if (service !== 'db' || !isPaused()) return ports.copies.flush(service, withinMs);
        if (!flushes) return ok({ stamp: 1, positions: {}, untilMs: 0 });
        await ports.copies.send(service, 1, null);
        return ports.copies.flush(service, withinMs);
      };
      const send: typeof ports.copies.send = async (service, ...rest) =>
        service === 'db' && isPaused() ? ok('sending') : ports.copies.send(service, ...rest);
      const sending: typeof ports.copies.sending = (service) =>
        ports.copies.sending(service === 'db' && isPaused() ? 'cache' : service);
      return { ...ports, copies: { ...ports.copies, flush, send, sending } };
    };
  const late = { ...scenario, timeline: [...timeline, at(11_000, 'power-cut')], faultsEndMs: 45_000 };
  assert.deepEqual((await runRegion(late, { tampering: lagging(true) })).violations, []);
  assert.equal((await runRegion(late, { tampering: lagging(false) })).violations[0]?.of, 'fits');
});

test('the first seeds keep every promise for sets', async () => {
  const [from = 1, to = 8] = (process.env['IDUNN_SET_SEEDS'] ?? '1-8').split('-').map(Number);
  for (let seed = from; seed <= to; seed += 1) {
    const services = { forum: [1], shop: [1], wiki: [1] };
    const { violations } = await runRegion({ ...scenarioOf(seed), services, beside: SETS[seed % SETS.length] ?? {} });
    assert.deepEqual(violations, [], `seed ${seed}`);
  }
});
