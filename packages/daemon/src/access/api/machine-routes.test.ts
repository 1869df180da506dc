import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MachineAnswer, MachineList } from '@idunn/client';
import { ok } from '@idunn/kernel';
import { pino } from 'pino';
import { Registry } from 'prom-client';
import { machineChecks } from '../../hosts/machines/checks.ts';
import { machineGauges } from '../../hosts/machines/gauges.ts';
import { admittedView, clock, FakeEngine, fakeParts } from '../../testing/fake-deps.ts';
import { whyNotListed } from '../page/permit.ts';
import { TENANT_ROUTES } from '../tenants/permit.ts';
import type { ApiParts } from './deps.ts';
import { checkCommand, endingRoutes } from './ending-routes.ts';
import { inspect } from './inspect.ts';
import { jobsRoutes } from './jobs-route.ts';
import { machineRoutes } from './machine-routes.ts';
import { bareServer } from './server.ts';
import { readStatus } from './status.ts';

const attached: MachineAnswer = {
  name: 'raven',
  state: 'attached',
  silentSince: null,
  system: 'Windows 10.0.26100',
  agentVersion: '0.4.0',
  heardAt: null,
  invitedUntil: null,
  destroyed: false,
  targets: ['ghostlight'],
};
const silent: MachineAnswer = { ...attached, state: 'silent', silentSince: '2026-11-29T23:57:50.000Z' };
const listOf = (...machines: MachineAnswer[]): MachineList => ({
  schema: 'idunn.machines/v1',
  listener: { url: 'ws://10.8.0.1:7443', problem: null },
  dropped: 0,
  machines,
});

function partsWith(machine: MachineAnswer, engine = new FakeEngine()): ApiParts {
  const never = () => Promise.reject(new Error('not asked here'));
  const { name, state, silentSince, targets } = machine;
  const of = (target: string) => (targets.includes(target) ? { name, state, silentSince } : null);
  const list = async () => listOf(machine);
  return { ...fakeParts(engine), machines: { add: never, remove: never, list, of, onChange: () => undefined } };
}

async function ghostlightIn(parts: ApiParts) {
  const found = (await readStatus(parts)).targets.find(({ target }) => target === 'ghostlight');
  assert.ok(found);
  return found;
}

test('a target is unknown while its machine is not attached, however fresh its last report', async () => {
  for (const [machine, health] of [
    [attached, 'healthy'],
    [silent, 'unknown'],
    [{ ...attached, state: 'removed' }, 'unknown'],
  ] as const) {
    const found = await ghostlightIn(partsWith(machine));
    assert.deepEqual([found.health, found.machine?.state], [health, machine.state]);
    const inspected = await inspect(partsWith(machine), 'ghostlight');
    assert.partialDeepStrictEqual(inspected, { value: { value: { health } } });
  }
});

test('so it is while the engine gets no answer over a connection that still stands', async () => {
  const engine = new FakeEngine();
  const incident = { code: 'agent-silent', subject: 'ghostlight', since: '', detail: '', remedy: '' } as const;
  engine.targets = async () => [{ ...admittedView, incidents: [incident] }];
  assert.partialDeepStrictEqual(await ghostlightIn(partsWith(attached, engine)), { health: 'unknown' });
});

test('a job is not asked of a machine that cannot start it', async () => {
  const server = bareServer(pino({ enabled: false }));
  jobsRoutes(server, partsWith(silent), async () => ok('known'));
  const answer = await server.inject({ method: 'POST', url: '/v1/job-runs', body: { target: 'ghostlight', job: 'a' } });
  assert.match(answer.body, /agent-silent/);
});

test('a removal and its preview are refused, and do not wait, while the machine is silent', async () => {
  const by = { operationId: 'one', actor: 'user:ada', tenant: 'local' };
  const command = { kind: 'remove', target: 'ghostlight', deleteState: false, ...by } as const;
  for (const [machine, answer] of [
    [silent, /agent-silent/],
    [attached, /idunn.removal/],
    [{ ...attached, state: 'removed' }, /idunn.removal/],
  ] as const) {
    const [server, parts] = [bareServer(pino({ enabled: false })), partsWith(machine)];
    endingRoutes(server, parts, async () => ok('known'));
    assert.match((await server.inject('/v1/targets/ghostlight/removal')).body, answer);
    assert.match(JSON.stringify(await checkCommand(parts, command, ok('known'))), answer);
  }
});

test('the list of machines takes up fleet.toml', async (t) => {
  const [server, parts] = [bareServer(pino({ enabled: false })), partsWith(attached)];
  const read = t.mock.method(parts, 'fleet');
  machineRoutes(server, parts, { touchMachines: () => undefined });
  assert.match((await server.inject('/v1/machines')).body, /raven/);
  assert.equal(read.mock.callCount(), 1);
});

test('a fleet without machines has neither field, and no check', async () => {
  const status = await readStatus(fakeParts(new FakeEngine()));
  assert.ok(!('machines' in status) && status.targets.every((one) => !('machine' in one)));
  assert.deepEqual(machineChecks({ ...listOf(), listener: null }, 0), []);
});

test('a removed machine leaves the status with its last target', async () => {
  const removed = { ...attached, state: 'removed' } as const;
  assert.deepEqual((await readStatus(partsWith(removed))).machines, [removed]);
  assert.equal((await readStatus(partsWith({ ...removed, targets: [] }))).machines, undefined);
});

test('doctor calls silence unknown, a missing listener bad, and names builds without a sandbox', () => {
  const verdicts = (list: MachineList) => machineChecks(list, 0).map(({ check, verdict }) => `${check}: ${verdict}`);
  assert.deepEqual(verdicts(listOf(silent)), [
    'agent listener: good',
    'machine raven: unknown',
    'builds on raven: note',
  ]);
  assert.deepEqual(verdicts({ ...listOf({ ...attached, system: 'Linux 6.1' }), listener: null }), [
    'agent listener: bad',
    'machine raven: good',
  ]);
});

test('a removed machine leaves the metrics, so that its alert ends', async () => {
  const registry = new Registry();
  const set = machineGauges(registry);
  const samples = async (machine: MachineAnswer) => {
    set({ ...listOf(machine), dropped: 3 }, clock.wallMs());
    return (await registry.metrics()).match(/(?<=^idunn_machine_).*/gm);
  };
  assert.deepEqual(await samples(silent), [
    'attached{machine="raven"} 0',
    'silent_seconds{machine="raven"} 130',
    'dropped_messages_total 3',
  ]);
  assert.deepEqual(await samples({ ...attached, state: 'removed' }), ['dropped_messages_total 3']);
});

test('the page may only list machines, and a tenant not even that', () => {
  const routes = ['GET /v1/machines', 'POST /v1/machines', 'POST /v1/machines/:name/remove'];
  assert.deepEqual(routes.map(whyNotListed).map(Boolean), [false, true, true]);
  assert.ok(routes.every((route) => !Object.hasOwn(TENANT_ROUTES, route)));
});
