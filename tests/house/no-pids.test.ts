import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type EnginePorts, handleSchema, type WorkloadHandle, type WorkloadPort } from '@idunn/authority';
import { createVerifier, type VerifierParts } from '@idunn/daemon/testing';
import { type Evidence, ok, seen } from '@idunn/kernel';
import { mainProcess, type OpaqueIdentity, observedRuntimeSchema, type RuntimeIdentity } from '@idunn/readiness';
import { type Behaviour, Simulation, twoDeploys } from '@idunn/simulator';

const opaque = (identity: RuntimeIdentity): OpaqueIdentity => ({
  kind: 'opaque',
  instance: `run-${mainProcess(identity)?.pid}`,
});
const hide = (handle: WorkloadHandle): WorkloadHandle =>
  handleSchema.parse({ ...handle, driver: 'opaque', identity: opaque(handle.identity) });
const mapSeen = <T, U>(found: Evidence<T>, change: (value: T) => U): Evidence<U> =>
  found.kind === 'seen' ? seen(change(found.value)) : found;

/** The simulated runtime, as a host without pids answers. Its answers must pass the schemas of the records. */
const withoutPids = (port: WorkloadPort): WorkloadPort => ({
  ...port,
  start: (request) => port.start(request).then((started) => (started.ok ? ok(hide(started.value)) : started)),
  find: async (...asked) => mapSeen(await port.find(...asked), hide),
  running: async (target) => mapSeen(await port.running(target), (all) => all.map((one) => ({ ...one, pid: null }))),
  observe: async (...asked) =>
    mapSeen(await port.observe(...asked), (one) =>
      observedRuntimeSchema.parse({ ...one, identity: opaque(one.identity) }),
    ),
});

async function deployTwice(second: Behaviour) {
  const scenario = twoDeploys(second, { stores: 1, routed: true });
  let ports: EnginePorts | undefined;
  const simulation = new Simulation(scenario, {
    ports: (own) => (ports = { ...own, workload: withoutPids(own.workload) }),
  });
  const { results, violations } = await simulation.run();
  assert.deepEqual(violations, []);
  const [target = ''] = Object.keys(scenario.shapes);
  const status = async () => (await simulation.ask((engine) => engine.target(target))) ?? assert.fail();
  return { simulation, target, results, status, ports: ports ?? assert.fail() };
}

test('a host without pids deploys, and status and verify name its instance', async (t) => {
  const { simulation, target, results, status, ports } = await deployTwice('good');
  assert.deepEqual(
    results.map((one) => one?.outcome),
    ['admitted', 'admitted'],
  );
  const { lease, admitted } = await status();
  assert.deepEqual([lease?.activation, admitted?.processes], [admitted?.activation, []]);
  assert.match(admitted?.instance ?? '', /^run-\d+$/);

  const host = { ...ports, upkeep: { audit: async () => ({ checks: [], entryPlace: null, companions: [] }) } };
  const drivers = { hosts: { on: () => host } } as unknown as VerifierParts['drivers'];
  const parts = { ...ports, drivers, machines: { entry: () => null }, observerPublicKey: async () => null };
  const verified = await simulation.ask((engine) =>
    createVerifier({ ...parts, engine })(target, { source: false }, t.signal),
  );
  assert.ok(verified.ok);
  const { checks } = verified.value;
  assert.equal(
    checks.find(({ check }) => check === 'process')?.detail,
    `${admitted?.instance}, the one that went live`,
  );
  // The simulator records no argv and signs no receipt, with or without pids.
  assert.deepEqual(
    checks.filter(({ verdict }) => verdict !== 'ok').map(({ check, verdict }) => `${check} ${verdict}`),
    ['argv unknown', 'ready receipt unknown'],
  );
});

test('I6, I9: the next daemon takes over a run without a pid, and replaces it when it dies', async () => {
  const { simulation, target, status } = await deployTwice('good');
  const before = (await status()).admitted?.instance;
  simulation.crash('test');
  await simulation.pass(10_000);
  assert.equal((await status()).admitted?.instance, before);
  simulation.kill(target);
  await simulation.pass(10_000);
  const { lease, admitted } = await status();
  assert.equal(lease?.activation, admitted?.activation);
  assert.notEqual(admitted?.instance ?? before, before);
});

test('I4: a presence that names another instance is not admitted', async () => {
  const { results } = await deployTwice('other-process');
  assert.equal(results[1]?.refusal?.code, 'runtime-identity-mismatch');
});
