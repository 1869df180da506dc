import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EXCLUSIVE, SHARED, SINGLE, serving, WEB } from './testing/cluster-run.ts';

const UP = { kind: 'up', ref: 'good/2' } as const;

test('scale changes the one set, and its count holds until the binding changes', async () => {
  const at = await serving(WEB);
  assert.equal((await at.run({ kind: 'scale', replicas: 9 })).outcome, 'done');
  const view = await at.sim.ask((engine) => engine.target('app'));
  assert.deepEqual([view?.pods?.wanted, view?.replicas, at.world.activations.size], [9, undefined, 1]);
  await at.run(UP);
  assert.equal(at.served(), 'good/2 x9');
  at.shapes.app = { ...WEB, replicas: 2 };
  await at.run({ kind: 'up', ref: 'good/3' });
  assert.deepEqual([at.served(), await at.violations()], ['good/3 x2', []]);
});

test('I7: without room, up and scale fail with the reason of the scheduler, and the incumbent serves', async () => {
  const at = await serving(WEB);
  at.cluster.limitRoom(4);
  assert.match((await at.run(UP)).refusal?.reason ?? '', /1 of 3 pods are ready: No node has room/);
  assert.ok(at.sim.told.some((one) => one.event === 'wait' && one.wait?.what.includes('No node has room')));
  assert.match((await at.run({ kind: 'scale', replicas: 6 })).refusal?.reason ?? '', /4 of 6 pods are ready: No node/);
  assert.deepEqual([await at.violations(), at.served()], [[], 'good/1 x6']);
});

test('K4: a deployment completes while a node is lost, and down waits for the pod that it left there', async () => {
  for (const shape of [WEB, EXCLUSIVE]) {
    const at = await serving(shape);
    at.cluster.loseNode();
    assert.equal((await at.run(UP)).outcome, 'admitted');
    const down = await at.operator.give({ kind: 'down' });
    await at.sim.pass(10_000);
    assert.deepEqual([at.served(), at.incidents()], ['nothing', ['pods-not-gone']]);
    assert.deepEqual([await at.violations(), (await at.operator.resultOf(down)).outcome], [[], 'done']);
  }
});

test('K4: after an outage of the API server, the old pods stay until the proxies can have reconnected', async () => {
  for (const [outageMs, keptMs] of [
    [5_000, 30_000],
    [60_000, 120_000],
  ] as const) {
    const at = await serving(WEB);
    at.network.cut({ forMs: outageMs, noticedAfterMs: 0 });
    await at.sim.pass(outageMs);
    await at.run(UP);
    await at.sim.pass(keptMs - 1_000);
    assert.deepEqual([at.served(), at.first().deleted], ['good/2 x3', null]);
    await at.sim.pass(3_000);
    assert.equal(at.first().deleted?.by, 'idunn');
    assert.deepEqual([await at.violations(), at.incidents()], [[], []]);
  }
});

test('down does not wait for the proxies, and also stops the pods that were kept for them', async () => {
  const at = await serving(WEB);
  at.network.cut({ forMs: 60_000, noticedAfterMs: 0 });
  await at.sim.pass(60_000);
  await at.run(UP);
  await at.operator.give({ kind: 'down' });
  await at.sim.pass(10_000);
  assert.deepEqual([at.served(), at.first().deleted?.by, await at.violations()], ['nothing', 'idunn', []]);
});

test('pods that are kept for the proxies do not block a deployment that must stop them first', async () => {
  const at = await serving(WEB);
  at.network.cut({ forMs: 60_000, noticedAfterMs: 0 });
  await at.sim.pass(60_000);
  await at.run(UP);
  await at.sim.pass(10_000);
  at.shapes.app = SINGLE;
  assert.deepEqual([(await at.run({ kind: 'up', ref: 'good/3' })).outcome, at.served()], ['admitted', 'good/3 x1']);
});

test('I13: a revoked build is not kept for the proxies', async () => {
  const at = await serving(WEB);
  const build = (await at.sim.ask((engine) => engine.target('app')))?.admitted?.build ?? '';
  at.network.cut({ forMs: 60_000, noticedAfterMs: 0 });
  await at.sim.pass(60_000);
  await at.run(UP);
  await at.sim.pass(10_000);
  const by = { actor: 'ada', tenant: 'local', reason: 'a leak' };
  await at.sim.ask(({ releases }) => releases.change({ verb: 'revoke', inUse: 'stop', build, ...by }));
  await at.sim.pass(2_000);
  assert.deepEqual([at.served(), at.first().deleted?.by], ['good/2 x3', 'idunn']);
});

test('K5: a down that gives way does not leave a lost pod with an open role', async () => {
  const at = await serving(SHARED);
  at.cluster.loseNode();
  at.world.unreadable.add('lease app');
  await at.operator.give({ kind: 'down' });
  at.world.time.after(5_000, () => at.world.unreadable.clear());
  assert.deepEqual([(await at.run(UP)).outcome, await at.violations()], ['admitted', []]);
});

test('I13: revoke names a build that may still run on a lost node, and the next build serves meanwhile', async () => {
  const at = await serving(WEB);
  const build = (await at.sim.ask((engine) => engine.target('app')))?.admitted?.build ?? '';
  const unseen = async (): Promise<string> => {
    const shown = await at.sim.ask(({ releases }) => releases.show(build, 30_000));
    const listed = await at.sim.ask(({ releases }) => releases.list());
    assert.deepEqual(listed.find((one) => one.build === build)?.unseen, shown.ok && shown.value.unseen);
    return shown.ok ? shown.value.unseen.map(({ waitsOn }) => waitsOn).join() : assert.fail();
  };
  at.cluster.loseNode();
  const by = { actor: 'ada', tenant: 'local', reason: 'a leak' };
  await at.sim.ask(({ releases }) => releases.change({ verb: 'revoke', inUse: 'stop', build, ...by }));
  assert.match(`${await unseen()} ${at.served()}`, /may still run.* nothing$/);
  await at.run(UP);
  assert.match(`${await unseen()} ${at.served()}`, /may still run.* good\/2 x3$/);
  assert.deepEqual([await at.violations(), await unseen()], [[], '']);
});

test('after down, a target moves into a cluster and back by its binding, with its replicas and database', async () => {
  for (const shape of [WEB, SHARED, EXCLUSIVE]) {
    const at = await serving({ ...shape, machine: 'local' });
    for (const [machine, ref] of [
      ['raven', 'good/2'],
      ['local', 'good/3'],
    ] as const) {
      at.shapes.app = { ...shape, machine };
      assert.match((await at.run({ kind: 'up', ref })).refusal?.remedy ?? '', /Run idunn down app first/);
      await at.run({ kind: 'down' });
      assert.equal((await at.run({ kind: 'up', ref })).refusal, null);
      const count = at.cluster.selected?.wanted ?? at.world.route('app')?.members.length;
      assert.deepEqual([count, at.cluster.existing.length], [shape.replicas ?? 1, machine === 'local' ? 0 : 1]);
    }
    assert.deepEqual(await at.violations(), []);
  }
});

test('no release of the daemon’s machine is collected while that machine builds for a cluster', async () => {
  const at = await serving(WEB);
  const before = at.world.collected.length;
  at.world.slowBuilds.add('app');
  await at.operator.give(UP);
  at.cluster.delete(at.first(), 'person');
  await at.sim.pass(2_000);
  assert.deepEqual([at.served(), at.world.collected.length], ['good/1 x3', before]);
});
