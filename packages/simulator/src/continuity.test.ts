import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_FAULTS } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { admitted, ROUTED } from './testing/admitted.ts';
import { say } from './world/send-presence.ts';
import { refOf } from './world/sources.ts';

test('I9: a killed process is replaced at once, under a new activation, epoch and port', async () => {
  const { simulation, view, started } = await admitted();
  const before = await view();
  simulation.kill('app');
  const killedMs = simulation.time.nowMs;
  await simulation.pass(200);
  const after = await view();
  assert.ok((started().at(-1) ?? 0) - killedMs < 50, 'F25: nothing is waited for before the first restart');
  assert.notEqual(after.admitted?.activation, before.admitted?.activation);
  assert.equal(after.admitted?.incarnation, before.admitted?.incarnation);
  assert.equal(after.admitted?.admittedAt, before.admitted?.admittedAt);
  assert.deepEqual([before.lease?.epoch, after.lease?.epoch], [1, 2]);
  assert.equal(after.lease?.activation, after.admitted?.activation);
  // F14: the route follows the incarnation to its new port.
  assert.notEqual(after.route?.members[0]?.backend, before.route?.members[0]?.backend);
  assert.equal(simulation.world.route('app')?.members[0]?.activation, after.admitted?.activation);
  assert.deepEqual([after.incidents, after.transaction], [[], null]);
});

test('F25: a death that is told while its process is looked at is not lost', async () => {
  const { simulation, started } = await admitted();
  simulation.world.endingMs = 4;
  simulation.kill('app');
  const killedMs = simulation.time.nowMs;
  await simulation.pass(5_000);
  assert.equal(started().length, 2);
  assert.ok((started().at(-1) ?? 0) - killedMs < 50, `after ${(started().at(-1) ?? 0) - killedMs} ms`);
});

test('I5: the lease of a dead process is never reused; the replacement writes only after its own warming', async () => {
  const { simulation } = await admitted();
  simulation.kill('app');
  await simulation.pass(500);
  const granted = simulation.world.ledger.of('granted');
  assert.deepEqual(
    granted.map(({ epoch }) => epoch),
    [1, 2],
  );
  const [dead, next] = granted.map(({ activation }) => activation);
  assert.notEqual(dead, next);
  const { entries } = simulation.world.ledger;
  const inOrder = [
    entries.findLastIndex((entry) => entry.kind === 'write' && entry.activation === dead),
    entries.findLastIndex((entry) => entry.kind === 'told-phase' && entry.phase === 'warming'),
    entries.findIndex((entry) => entry.kind === 'row' && entry.activation === next),
    entries.findIndex((entry) => entry.kind === 'write' && entry.activation === next),
  ];
  assert.deepEqual(
    inOrder,
    inOrder.toSorted((a, b) => a - b),
  );
  assert.ok(!inOrder.includes(-1));
});

test('I9, F29: the wait doubles from 5 s to 300 s, six attempts in an hour page, none is the last', async () => {
  const { simulation, view, started } = await admitted('lies-when-relaunched');
  simulation.kill('app');
  simulation.time.stepWall(-3_600_000);
  await simulation.pass(1_400_000);
  const waits = started()
    .slice(2)
    .map((atMs, index) => Math.round((atMs - (started()[index + 1] ?? 0)) / 1_000));
  assert.deepEqual(waits, [0, 5, 10, 20, 40, 80, 160, 300, 300, 300]);
  const codes = (await view()).incidents.map(({ code }) => code);
  assert.deepEqual(codes.toSorted(), ['admitted-process-lost', 'restarted-too-often']);
  const { nextAttemptAt, lastFailure } = (await view()).continuity;
  assert.ok(nextAttemptAt);
  assert.equal(lastFailure?.code, 'incarnation-mismatch');
});

test('I9: the binding’s settings shape the backoff, and the restarts still never end', async () => {
  const backoff = { immediateRestarts: 3, backoffMs: 1_000, maxBackoffMs: 3_000 };
  const { simulation, started } = await admitted('lies-when-relaunched', { ...ROUTED, backoff });
  simulation.kill('app');
  await simulation.pass(14_000);
  const restarts = started().slice(1);
  const waits = restarts.slice(1).map((atMs, index) => Math.round((atMs - (restarts[index] ?? 0)) / 1_000));
  assert.deepEqual(waits, [0, 0, 1, 2, 3, 3, 3]);
});

test('I9: a run of ten minutes forgives what was charged before it', async () => {
  const { simulation, view, started } = await admitted();
  for (const runMs of [1_000, 8_000, 650_000]) {
    simulation.kill('app');
    await simulation.pass(runMs);
  }
  assert.equal((await view()).continuity.streak, 3);
  simulation.kill('app');
  const killedMs = simulation.time.nowMs;
  await simulation.pass(400);
  assert.ok((started().at(-1) ?? 0) - killedMs < 50);
  assert.equal((await view()).continuity.streak, 1);
});

test('I6: lost to a reboot it is brought back at once and without charge, once for each admission', async () => {
  const { simulation, view, started } = await admitted();
  simulation.reboot();
  await simulation.pass(400);
  assert.equal((await view()).admitted?.processes.length, 1);
  assert.equal((await view()).continuity.streak, 0);
  simulation.reboot();
  await simulation.pass(400);
  assert.equal((await view()).continuity.streak, 1);
  assert.equal(started().length, 3);
});

test('F22: a deployment replaces an incumbent that dies again and again', async () => {
  const { simulation, up, view } = await admitted('lies-when-relaunched');
  simulation.kill('app');
  await simulation.pass(30_000);
  const taken = await up('op-2', refOf('good', 2));
  assert.ok(taken.ok);
  const result = await simulation.resultOf(taken.value.transaction);
  assert.equal(result.outcome, 'admitted');
  assert.ok(result.durationMs < 5_000, `${result.durationMs} ms`);
  await simulation.pass(1_000);
  assert.deepEqual((await view()).incidents, []);
});

test('I9: another release that is admitted owes nothing for the restarts of the one before it', async () => {
  const { simulation, up, view, started } = await admitted('lies-when-relaunched');
  simulation.kill('app');
  await simulation.pass(400_000);
  assert.ok((await view()).continuity.streak > 5);
  assert.ok((await view()).incidents.some(({ code }) => code === 'restarted-too-often'));
  const taken = await up('op-2', refOf('good', 2));
  assert.ok(taken.ok);
  assert.equal((await simulation.resultOf(taken.value.transaction)).outcome, 'admitted');
  await simulation.pass(1_000);
  const after = await view();
  assert.deepEqual([after.continuity.streak, after.incidents], [0, []]);
  const before = started().length;
  simulation.kill('app');
  await simulation.pass(400);
  assert.equal(started().length, before + 1, 'at once, not after the wait of the other');
  assert.equal((await view()).continuity.streak, 1);
  const restart = await simulation.ask((engine) =>
    engine.submit({ kind: 'restart', target: 'app', operationId: 'op-3', actor: 'ada', tenant: 'local' }),
  );
  assert.ok(restart.ok);
  assert.equal((await simulation.resultOf(restart.value.transaction)).outcome, 'admitted');
  assert.equal((await view()).continuity.streak, 1, 'the same release restarted is no admission of its own');
});

test('F22: a restart that cannot prove its route gives way to a deployment', async () => {
  const { simulation, up, view } = await admitted();
  // Its next launch holds the lease and is never seen to be active.
  simulation.world.mute = 'never-active';
  simulation.kill('app');
  await simulation.pass(20_000);
  const hanging = await view();
  assert.equal(hanging.transaction?.kind, 'continuity');
  assert.deepEqual(
    hanging.incidents.map(({ code }) => code),
    ['restart-overdue'],
  );
  simulation.world.mute = null;
  const taken = await up('op-2', refOf('good', 2));
  assert.ok(taken.ok);
  assert.equal((await simulation.resultOf(taken.value.transaction)).outcome, 'admitted');
  await simulation.pass(2_000);
  assert.equal([...simulation.world.processes.values()].filter(({ alive }) => alive).length, 1);
});

test('I9: a restart never stops its live candidate; expire ends it, and the next launch follows', async () => {
  const { simulation, view, started } = await admitted();
  simulation.world.mute = 'never-active';
  simulation.kill('app');
  await simulation.pass(900_000);
  assert.equal(started().length, 2, 'however long it takes');
  const id = (await view()).transaction?.id ?? '';
  simulation.world.mute = null;
  const about = { transaction: id, actor: 'ada', tenant: 'local' };
  const cancelled = await simulation.ask((engine) => engine.submit({ ...about, kind: 'cancel', operationId: 'c' }));
  assert.equal(cancelled.ok ? null : cancelled.refusal.code, 'too-late-to-cancel');
  const expired = await simulation.ask((engine) => engine.submit({ ...about, kind: 'expire', operationId: 'e' }));
  assert.ok(expired.ok);
  assert.equal((await simulation.resultOf(id)).outcome, 'expired');
  await simulation.pass(10_000);
  assert.equal((await view()).admitted?.processes.length, 1);
  assert.deepEqual((await view()).incidents, []);
});

test('a presence that says failed is a death: its process is ended, seen gone, and replaced', async () => {
  const { simulation, view } = await admitted();
  const first = [...simulation.world.processes.values()].at(-1);
  assert.ok(first);
  say(simulation.world, first, 'failed');
  await simulation.pass(500);
  assert.equal(first.alive, false);
  const after = await view();
  assert.notEqual(after.admitted?.activation, first.id);
  assert.equal(after.admitted?.processes.length, 1);
});

test('a degraded presence is no death', async () => {
  const { simulation, started } = await admitted();
  const first = [...simulation.world.processes.values()].at(-1);
  assert.ok(first);
  say(simulation.world, first, 'degraded');
  await simulation.pass(60_000);
  assert.deepEqual([first.alive, started().length], [true, 1]);
});

test('a restart goes on without the observer, which gets its publications later', async () => {
  const { simulation, view } = await admitted();
  simulation.observer(false);
  await simulation.pass(100);
  simulation.kill('app');
  await simulation.pass(500);
  const alone = await view();
  assert.equal(alone.admitted?.processes.length, 1);
  assert.equal(simulation.world.route('app')?.members[0]?.activation, alone.admitted?.activation);
  simulation.observer(true);
  await simulation.pass(2_000);
  const [projection] = [...simulation.world.projections.values()];
  assert.equal(projection?.activation?.activation, alone.admitted?.activation);
});

test('restart hands a running target over to the same release, and is refused if nothing runs', async () => {
  const simulation = new Simulation({ ...NO_FAULTS, seed: 5, shapes: { app: ROUTED }, deploys: [] });
  simulation.begin();
  const restart = (operationId: string) =>
    simulation.ask((engine) =>
      engine.submit({ kind: 'restart', target: 'app', operationId, actor: 'ada', tenant: 'local' }),
    );
  const refused = await restart('r-0');
  assert.equal(refused.ok ? null : refused.refusal.code, 'nothing-to-restart');
  assert.equal((await simulation.ask((engine) => engine.target('app')))?.queued.length, 0, 'F21');
  const whole = await admitted();
  const before = await whole.view();
  const taken = await whole.simulation.ask((engine) =>
    engine.submit({ kind: 'restart', target: 'app', operationId: 'r-1', actor: 'ada', tenant: 'local' }),
  );
  assert.ok(taken.ok);
  assert.equal((await whole.simulation.resultOf(taken.value.transaction)).outcome, 'admitted');
  await whole.simulation.pass(1_000);
  const after = await whole.view();
  assert.equal(after.admitted?.incarnation, before.admitted?.incarnation);
  assert.notEqual(after.admitted?.activation, before.admitted?.activation);
  assert.equal([...whole.simulation.world.processes.values()].filter(({ alive }) => alive).length, 1);
});
