import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal, refused } from '@idunn/kernel';
import { dice } from '../seed.ts';
import type { Tampering } from './daemon.ts';
import { runRegion } from './run.ts';
import { at, FIRST_FAULT_MS, plain, type RegionScenario, type RegionTimedEvent, scenarioOf } from './scenario.ts';

const MOVE_MS = 10_000;

const both = (atMs: number, what: 'sleep' | 'wake'): readonly RegionTimedEvent[] =>
  ['db', 'shop'].map((service) => ({ ...at(atMs, what), service }));

/** An app and its server fall asleep on the first member, and are moved to the second. */
const movedAsleep = (faultsEndMs: number, ...later: readonly RegionTimedEvent[]): RegionScenario =>
  plain({
    services: { db: [1], shop: [1] },
    beside: { shop: ['db'] },
    timeline: [...both(9_000, 'sleep'), at(MOVE_MS, 'move'), ...later],
    faultsEndMs,
  });

/** The members on which the app started between its move and the end of the faults. */
async function startsOfApp(scenario: RegionScenario, tampering: Tampering = (ports) => ports) {
  const { violations, world } = await runRegion(scenario, { tampering });
  assert.deepEqual(violations, []);
  return world.ledger.facts
    .filter(({ atMs }) => atMs > MOVE_MS && atMs < scenario.faultsEndMs)
    .flatMap((fact) => (fact.kind === 'arrived' && fact.service === 'shop' ? fact.run.member : []));
}

test('an app that arrived asleep goes back if its server does not wake there', async () => {
  const scenario = movedAsleep(60_000, ...both(25_000, 'wake'));
  const tampering: Tampering = (ports, { machine }) => {
    const arrive: typeof ports.services.arrive = async (service, request) =>
      service === 'db' && !request.asleep && machine.name === 'm2' && machine.world.time.nowMs < scenario.faultsEndMs
        ? refused(refusal('arrival-failed', 'It does not start.'))
        : ports.services.arrive(service, request);
    return { ...ports, services: { ...ports.services, arrive } };
  };
  assert.deepEqual(await startsOfApp(scenario, tampering), ['m1']);
});

test('an app that arrived asleep goes back to a server whose last copy fails', async () => {
  const scenario = movedAsleep(150_000, ...both(25_000, 'wake'));
  const tampering: Tampering = (ports, { machine }) => {
    const finish: typeof ports.copies.finish = async (service, ...rest) =>
      service === 'db' && machine.world.time.nowMs < scenario.faultsEndMs
        ? refused(refusal('copy-unfinished', 'The upload is slow.'))
        : ports.copies.finish(service, ...rest);
    return { ...ports, copies: { ...ports.copies, finish } };
  };
  assert.deepEqual(await startsOfApp(scenario, tampering), ['m1']);
});

test('an app that arrived asleep wakes without the bucket, even under a new daemon', async () => {
  const [serverWakes, appWakes] = [{ ...at(35_000, 'wake'), service: 'db' }, at(40_000, 'wake')];
  const faults = [at(25_000, 'no-bucket', 2), at(26_000, 'kill-daemon', 2, 500)];
  assert.deepEqual(await startsOfApp(movedAsleep(60_000, ...faults, serverWakes, appWakes)), ['m2']);
});

test('the first seeds keep every promise while the services of a set fall asleep and wake', async () => {
  const [from = 1, to = 4] = (process.env['IDUNN_SET_SEEDS'] ?? '1-4').split('-').map(Number);
  const services = { forum: [1], shop: [1], wiki: [1] };
  const sets = [{ shop: ['wiki', 'forum'] }, { shop: ['forum'], wiki: ['forum'] }, { wiki: ['shop'], shop: ['forum'] }];
  for (let seed = from; seed <= to; seed += 1) {
    const [scenario, roll] = [scenarioOf(seed), dice(seed)];
    const naps = Array.from({ length: 24 }, () => ({
      ...at(roll.between(FIRST_FAULT_MS + 4_000, scenario.faultsEndMs), roll.pick(['sleep', 'sleep', 'wake'] as const)),
      service: roll.pick(Object.keys(services)),
    }));
    const timeline = [...scenario.timeline, ...naps];
    const { violations } = await runRegion({ ...scenario, services, beside: roll.pick(sets), timeline });
    assert.deepEqual(violations, [], `seed ${seed}`);
  }
});
