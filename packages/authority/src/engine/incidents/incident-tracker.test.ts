import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { IncidentCode } from '../../model/incident-code.ts';
import type { IncidentEvent } from '../api.ts';
import { incidentBench, LOST } from '../testing/incident-bench.ts';
import { CLOSED_LIMIT } from './incident-records.ts';
import type { Causes } from './incident-tracker.ts';

const WELL: Causes = new Map();
const amiss = (code: IncidentCode = 'presence-lapsed'): Causes => new Map([[code, 'it is silent']]);
const wordOf = ({ incident, state }: IncidentEvent): string => `${incident} ${state}`;

test('a daemon that dies at any step leaves no opening and no closing untold, and then no record', async () => {
  let diesAt = 1;
  for (let died = true; died; diesAt += 1) {
    const { daemon, pass, records, history, arrived, faults } = incidentBench();
    const first = daemon({ diesAt });
    await first.begin();
    first.registry.report('app', amiss());
    await pass(2_000);
    first.registry.report('app', WELL);
    await pass(5_000);
    ({ died } = first);
    const second = daemon();
    await second.begin();
    await pass(5_000);
    const at = `it died at step ${diesAt}`;
    assert.deepEqual([...records.keys()], [], at);
    assert.deepEqual(faults, [], at);
    const kinds = history.map(({ kind }) => kind);
    // Before that it was open nothing was durable, and nothing is told.
    const all = diesAt === 1 ? [] : ['inc-1 opened', 'inc-1 closed'];
    assert.deepEqual(kinds, all.length === 0 ? [] : ['incident.opened', 'incident.closed'], at);
    assert.deepEqual([...new Set(arrived.map(wordOf))], all, at);
    assert.ok(arrived.length <= all.length + 1, 'one of them twice at most');
  }
  // Before and after each of four commits and two deliveries.
  assert.equal(diesAt, 14);
});

test('the next daemon repeats an undelivered notice unchanged, even if its cause came back', async () => {
  const { daemon, pass, records, arrived, told } = incidentBench();
  const first = daemon({ takes: () => false });
  await first.begin();
  first.registry.report('app', amiss());
  await pass(2_000);
  first.registry.report('app', WELL);
  await pass(4_000);
  first.registry.report('app', amiss());
  await pass(2_000);
  assert.deepEqual(told, ['opened presence-lapsed', 'closed presence-lapsed', 'opened presence-lapsed']);
  const ended = first.registry.untold()[1];
  const second = daemon();
  await second.begin();
  second.registry.report('app', amiss());
  await pass(4_000);
  assert.deepEqual(arrived.map(wordOf), ['inc-1 opened', 'inc-1 closed', 'inc-2 opened']);
  assert.deepEqual(arrived[1], ended);
  assert.deepEqual([...records.keys()], ['app:presence-lapsed']);
  assert.deepEqual(
    second.registry.all().map(({ id, told }) => [id, told]),
    [['inc-2', true]],
  );
});

test('an incident that ends before its opening is delivered is closed, and both notices keep their order', async () => {
  const { daemon, pass, records, arrived } = incidentBench();
  let away = true;
  const first = daemon({ takes: () => !away });
  await first.begin();
  first.registry.report('app', amiss());
  await pass(2_000);
  first.registry.report('app', WELL);
  await pass(4_000);
  assert.deepEqual(first.registry.all(), []);
  assert.deepEqual(
    first.registry.untold().map(({ state }) => state),
    ['opened', 'closed'],
  );
  away = false;
  for (const { incident, state } of first.registry.untold()) {
    first.registry.told(incident, state);
    await pass(500);
  }
  assert.deepEqual([...records.keys()], []);
  await daemon().begin();
  assert.deepEqual(arrived, [], 'nobody is told again');
});

test('without notifiers, a closed incident leaves no record', async () => {
  const { daemon, pass, records, told } = incidentBench();
  const first = daemon({ takes: () => false, keepsEnds: false });
  await first.begin();
  first.registry.report('app', amiss());
  await pass(2_000);
  assert.equal(records.size, 1);
  first.registry.report('app', WELL);
  await pass(4_000);
  assert.equal(records.size, 0);
  assert.deepEqual(told, ['opened presence-lapsed', 'closed presence-lapsed']);
});

test('of ends that nobody takes the newest are kept, and no more than the limit', async () => {
  const { daemon, pass, records } = incidentBench();
  const { registry } = daemon({ takes: () => false });
  for (let n = 0; n < CLOSED_LIMIT + 2; n += 1) registry.report(`app-${n}`, amiss());
  await pass(2_000);
  for (let n = 0; n < CLOSED_LIMIT + 2; n += 1) registry.report(`app-${n}`, WELL);
  await pass(10_000);
  assert.equal(records.size, CLOSED_LIMIT);
  assert.ok(!records.has('inc-2') && records.has('inc-3') && records.has(`inc-${CLOSED_LIMIT + 2}`));
  // The next daemon reads them in the order of their ids, and lets go of the oldest all the same.
  const next = daemon({ takes: () => false });
  await next.begin();
  next.registry.report('app', amiss());
  await pass(2_000);
  next.registry.report('app', WELL);
  await pass(10_000);
  assert.equal(records.size, CLOSED_LIMIT);
  assert.ok(!records.has('inc-3') && records.has('inc-4'));
});

for (const how of LOST) {
  test(`F27: a store whose answer is lost, ${how}, leaves each change recorded and told once`, async () => {
    for (const keepsEnds of [true, false]) {
      const { daemon, pass, lose, records, history, told } = incidentBench();
      const { registry } = daemon({ takes: () => false, keepsEnds });
      registry.report('app', amiss());
      lose(how);
      await pass(8_000);
      registry.report('app', WELL);
      lose(how);
      await pass(10_000);
      assert.deepEqual(told, ['opened presence-lapsed', 'closed presence-lapsed']);
      assert.deepEqual(
        history.map(({ kind }) => kind),
        ['incident.opened', 'incident.closed'],
      );
      assert.equal(records.size, keepsEnds ? 1 : 0);
      assert.deepEqual(registry.all(), []);
    }
  });
}

test('I10: an unknown reading neither opens nor closes an incident, also for the next daemon', async () => {
  const { daemon, pass, told } = incidentBench();
  const code = 'route-certificate-unusable';
  const dropReadings = new Set<IncidentCode>([code]);
  const first = daemon();
  await first.begin();
  first.registry.report('app', WELL, 'route', dropReadings);
  await pass(5_000);
  assert.deepEqual(told, []);
  first.registry.report('app', amiss(code), 'route');
  await pass(2_000);
  first.registry.report('app', WELL, 'route', dropReadings);
  await pass(10_000);
  const second = daemon();
  await second.begin();
  second.registry.report('app', WELL, 'route', dropReadings);
  await pass(10_000);
  assert.deepEqual(told, [`opened ${code}`]);
  second.registry.report('app', WELL, 'route');
  await pass(5_000);
  assert.deepEqual(told, [`opened ${code}`, `closed ${code}`]);
});

test('a cause of less than a second is told to nobody; one that comes back within three has not ended', async () => {
  const { daemon, pass, told } = incidentBench();
  const { registry } = daemon();
  registry.report('app', amiss());
  await pass(500);
  registry.report('app', WELL);
  await pass(5_000);
  assert.deepEqual(told, []);
  registry.report('app', amiss());
  await pass(2_000);
  registry.report('app', WELL);
  await pass(2_500);
  registry.report('app', amiss());
  await pass(5_000);
  assert.deepEqual(told, ['opened presence-lapsed']);
});

test('a cause that ends while its opening is written is closed; one that comes back meanwhile is opened', async () => {
  const { daemon, pass, during, told } = incidentBench();
  const { registry } = daemon();
  registry.report('app', amiss());
  during(() => registry.report('app', WELL));
  await pass(10_000);
  assert.deepEqual(told, ['opened presence-lapsed', 'closed presence-lapsed']);
  registry.report('app', amiss());
  await pass(2_000);
  registry.report('app', WELL);
  during(() => registry.report('app', amiss()));
  await pass(10_000);
  assert.deepEqual(told.slice(2), ['opened presence-lapsed', 'closed presence-lapsed', 'opened presence-lapsed']);
});

test('F28: a store that cannot be written is told all the same, once, until something was written again', async () => {
  const { daemon, pass, fill, history, arrived } = incidentBench();
  const first = daemon();
  const { registry } = first;
  await first.begin();
  fill(true);
  registry.report('app', amiss('store-fault'));
  await pass(30_000);
  assert.deepEqual(arrived.map(wordOf), ['inc-3 opened'], 'the two that failed first have no record');
  assert.deepEqual([arrived[0]?.target, arrived[0]?.code], ['_fleet', 'store-fault']);
  assert.match(arrived[0]?.detail ?? '', /the disk is full/);
  assert.deepEqual(
    registry.all().map(({ subject, code }) => [subject, code]),
    [['_fleet', 'store-fault']],
  );
  // Its cause is over before anything of it was written: what was told closes nevertheless.
  registry.report('app', WELL);
  await pass(10_000);
  assert.equal(arrived.length, 1, 'nothing shows that it is over');
  fill(false);
  await pass(10_000);
  assert.deepEqual(arrived.map(wordOf), ['inc-3 opened', 'inc-3 closed']);
  assert.deepEqual(registry.all(), []);
  assert.deepEqual(
    history.map(({ kind, subject }) => [kind, subject]),
    [
      ['incident.opened', '_fleet'],
      ['incident.closed', '_fleet'],
    ],
  );
});

test('an incident with a later code is stored under its own kind, and outlives the daemon', async () => {
  const { daemon, pass, records, told } = incidentBench();
  const first = daemon();
  await first.begin();
  first.registry.report('app', amiss('many-errors'), 'health');
  await pass(2_000);
  assert.equal(records.get('app:many-errors')?.key.kind, 'later-incident');
  const second = daemon();
  await second.begin();
  await pass(5_000);
  assert.deepEqual(told, ['opened many-errors', 'closed many-errors']);
  assert.deepEqual([...records.keys()], []);
});

test('a symptom opens no incident while another explains it, but does if it lasts on', async () => {
  const { daemon, pass, told } = incidentBench();
  const app = daemon();
  await app.begin();
  app.registry.report('app', amiss('unhealthy'), 'health');
  app.registry.report('app', amiss('process-down'));
  await pass(30_000);
  assert.deepEqual([...app.registry.causes('app').keys()], ['process-down']);
  app.registry.report('app', WELL);
  await pass(60_000);
  assert.deepEqual(told, ['opened process-down', 'closed process-down']);
  await pass(60_000);
  assert.deepEqual(told.slice(2), ['opened unhealthy']);
});

test('errors that have just ended do not hide those of the next deployment', async () => {
  const { daemon, pass, told } = incidentBench();
  const app = daemon();
  await app.begin();
  app.registry.report('app', amiss('many-errors'), 'health');
  await pass(30_000);
  app.registry.report('app', WELL, 'health');
  await pass(10_000);
  app.registry.report('app', amiss('errors-after-deployment'), 'deployments');
  await pass(2_000);
  assert.deepEqual(told, ['opened many-errors', 'closed many-errors', 'opened errors-after-deployment']);
});

test('a hung program has one incident, whether its check or its presence tells first', async () => {
  for (const [apartMs, first] of [
    [30_000, 'unhealthy'],
    [0, 'presence-lapsed'],
  ] as const) {
    const { daemon, pass, told } = incidentBench();
    const app = daemon();
    await app.begin();
    app.registry.report('app', amiss('unhealthy'), 'health');
    await pass(apartMs);
    app.registry.report('app', amiss('presence-lapsed'));
    await pass(120_000);
    assert.deepEqual(told, [`opened ${first}`]);
  }
});

test('of two symptoms that explain each other, only the first opens an incident', async () => {
  const { daemon, pass, told } = incidentBench();
  const app = daemon();
  await app.begin();
  app.registry.report('app', new Map([...amiss('many-errors'), ...amiss('unhealthy')]), 'health');
  await pass(300_000);
  assert.deepEqual(told, ['opened many-errors']);
});
