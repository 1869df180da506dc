import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EXCLUSIVE, SHARED, SINGLE, serving, WEB, WITH_WORKER } from './testing/cluster-run.ts';

test('K3: a set whose pods all fail keeps its route, and its incident outlasts the daemon', async () => {
  const at = await serving(WEB);
  at.cluster.probe(at.first(), 'failed');
  await at.sim.pass(40_000);
  at.sim.reboot();
  await at.sim.pass(20_000);
  assert.deepEqual(at.incidents(), ['presence-lapsed', 'replicas-missing']);
  assert.ok(at.world.ledger.of('told-incident').every(({ open }) => open));
  at.cluster.probe(at.first(), 'active');
  assert.deepEqual([await at.violations(), at.incidents(), at.world.activations.size], [[], [], 1]);
});

test('K3, K4: a lost node, a silent API server and a new daemon start nothing', async () => {
  for (const shape of [WEB, SHARED]) {
    const at = await serving(shape);
    at.network.cut({ forMs: 5_000, noticedAfterMs: 0 });
    at.cluster.loseNode();
    at.sim.crash('test');
    await at.sim.pass(1_000);
    const view = await at.sim.ask((engine) => engine.target('app'));
    assert.match(view?.incidents[0]?.detail ?? '', /cannot reach the cluster raven/);
    await at.sim.pass(6_000);
    assert.deepEqual([at.served(), await at.violations(), at.cluster.sets.size], ['good/1 x3', [], 1]);
  }
});

test('I9: a deleted set comes back with its count, and serves though some pods find no room', async () => {
  const at = await serving(WEB);
  await at.run({ kind: 'scale', replicas: 5 });
  at.cluster.limitRoom(2);
  at.cluster.delete(at.first(), 'person');
  await at.sim.pass(1_000);
  assert.deepEqual([at.served(), await at.violations(), at.served()], ['good/1 x2', [], 'good/1 x5']);
});

test('a count that was changed in the cluster is put back', async () => {
  const at = await serving(WEB);
  at.cluster.scale(at.first(), 0);
  assert.deepEqual([await at.violations(), at.served()], [[], 'good/1 x3']);
});

test('K5: a lease holder on a lost node is replaced while it runs, but only once PostgreSQL answers', async () => {
  for (const shape of [EXCLUSIVE, { ...EXCLUSIVE, alone: true, routed: false }, WITH_WORKER]) {
    const at = await serving(shape);
    const { process } = at.first();
    at.world.unreadable.add('lease app');
    at.cluster.loseNode();
    await at.sim.pass(3_000);
    assert.equal(at.first().deleted, null);
    at.world.unreadable.clear();
    await at.sim.pass(4_000);
    const writers = new Set(at.world.databaseOf('app').writers.map(({ of }) => of));
    assert.deepEqual([process.alive, writers.size, writers.has(process.id)], [true, 1, false]);
    if (shape.routed) assert.deepEqual(await at.violations(), []);
  }
});

test('K4: a program that must run alone, and that nothing fences, waits for its node', async () => {
  const at = await serving(SINGLE);
  at.cluster.loseNode();
  await at.sim.pass(40_000);
  assert.deepEqual(at.incidents(), ['replicas-missing']);
  at.cluster.delete(at.first(), 'person');
  assert.deepEqual([await at.violations(), at.served()], [[], 'good/1 x1']);
});

test('I9: a restart whose own node is lost begins again on another', async () => {
  const at = await serving(EXCLUSIVE);
  at.world.mute = 'never-active';
  at.cluster.delete(at.first(), 'person');
  await at.sim.pass(1_000);
  at.world.mute = null;
  at.cluster.loseNode();
  await at.sim.pass(8_000);
  assert.deepEqual([at.served(), await at.violations()], ['good/1 x1', []]);
});

test('K2: a deleted Service comes back, but older records take no traffic from a newer set', async () => {
  const at = await serving(WEB);
  at.world.routes.clear();
  at.cluster.changed(at.first());
  await at.sim.pass(500);
  assert.deepEqual([at.served(), at.cluster.sets.size], ['good/1 x3', 1]);
  at.sim.backUp();
  await at.run({ kind: 'up', ref: 'good/2' });
  at.sim.restore();
  await at.sim.pass(5_000);
  assert.deepEqual([at.served(), at.incidents()], ['good/2 x3', ['unrecorded-process']]);
});

test('K4: a job whose pod does not end opens an incident, and is not started beside it', async () => {
  const job = { cron: '* * * * *', takesMs: 600_000, overlap: 'skip', timeoutMs: 70_000 } as const;
  const at = await serving({ ...WEB, job });
  await at.sim.pass(61_000);
  (at.first().process.job ?? assert.fail('no run')).finish = () => undefined;
  await at.sim.pass(140_000);
  assert.deepEqual([at.incidents(), at.world.jobRuns.length], [['job-failed'], 1]);
});
