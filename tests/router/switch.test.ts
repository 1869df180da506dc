import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { test } from 'node:test';
import { ask, rejectBeforeEffect, startOneAtATime } from '@idunn/router/testing';
import { startLoad } from './lib/load.ts';
import { eventually, value } from './lib/rig.ts';
import { heldNow, metricsOf, ownContract, router } from './lib/switching.ts';

test('F10: 30 switches under 64 clients, politely held, and no request fails', async (t) => {
  const { driver, backend, serve, event } = router;
  // As workloads do at a handover: the one that may not write rejects posts before effect.
  let writer = 'one';
  const backends = await Promise.all(
    ['one', 'two'].map((name) =>
      backend(name, (request, response) => {
        if (request.method === 'POST' && writer !== name) rejectBeforeEffect(response);
        else response.end(name);
      }),
    ),
  );
  const contract = await ownContract();
  await serve(
    contract,
    backends.slice(0, 1).map(({ member }) => member),
  );
  const load = startLoad(contract.listen.port, 64);
  t.after(load.stop);
  let longestHoldMs = 0;
  for (let round = 1; round <= 30; round++) {
    await load.turn(); // Nobody is on the way since the switch before, so no request meets two of them.
    const next = backends[round % 2];
    assert.ok(next);
    const staged = value(await driver.stage('web', contract, [next.member]));
    value(await driver.hold(contract.name, 2_000));
    writer = 'nobody';
    await new Promise((resolve) => setImmediate(resolve));
    writer = next.name;
    value(await driver.publish(staged));
    const report = await driver.switchReport(contract.name);
    assert.ok(report.kind === 'seen' && report.value.failed === 0);
    await event((told) => told.kind === 'durable' && told.route === contract.name && told.generation === round + 1);
    longestHoldMs = Math.max(longestHoldMs, report.value.longestHoldMs);
  }
  await load.turn();
  const { requests, failures, bodies } = await load.stop();
  assert.deepEqual(failures, []);
  assert.ok(requests >= 64 * 31 && (bodies.get('one') ?? 0) > 500 && (bodies.get('two') ?? 0) > 500);
  assert.ok(longestHoldMs > 0 && longestHoldMs < 250, `longest hold ${longestHoldMs} ms`);
  const state = await driver.read(contract.name);
  assert.ok(state.kind === 'seen' && state.value.generation === 31);
});

test('held requests go to the new member, in the order in which they came', async () => {
  const { driver, backend, serve } = router;
  const contract = await ownContract();
  const one = await backend('one');
  const two = await backend('two');
  await serve(contract, [one.member]);
  const staged = value(await driver.stage('web', contract, [two.member]));
  value(await driver.hold(contract.name, 5_000));
  const asked: Promise<unknown>[] = [];
  for (let index = 0; index < 8; index++) {
    asked.push(ask(contract.listen.port, { path: `/${index}` }));
    await heldNow(contract, index + 1);
  }
  assert.equal(one.seen.length, 0);
  value(await driver.publish(staged));
  await Promise.all(asked);
  assert.deepEqual(
    two.seen.map(({ url }) => url).sort(),
    [0, 1, 2, 3, 4, 5, 6, 7].map((index) => `/${index}`),
  );
  assert.equal(two.seen[0]?.url, '/0');
  const report = await driver.switchReport(contract.name);
  assert.ok(report.kind === 'seen' && report.value.held === 8 && report.value.failed === 0);
});

test('what failed between two holds of a switch is counted until somebody has asked, and no longer', async () => {
  const { driver, backend, serve } = router;
  const contract = await ownContract({ holdRequests: 1 });
  const one = await backend('one');
  await serve(contract, [one.member]);
  const turnAway = async (holds: number): Promise<void> => {
    const asked: Promise<{ status: number }>[] = [];
    for (let hold = 1; hold <= holds; hold++) {
      value(await driver.hold(contract.name, 5_000));
      if (hold > 1) continue;
      asked.push(ask(contract.listen.port));
      await heldNow(contract, 1);
      assert.equal((await ask(contract.listen.port)).status, 503);
    }
    value(await driver.publish(value(await driver.stage('web', contract, [one.member]))));
    await Promise.all(asked);
  };
  const failed = async (): Promise<number | null> => {
    const report = await driver.switchReport(contract.name);
    return report.kind === 'seen' ? report.value.failed : null;
  };
  await turnAway(1);
  await turnAway(2);
  assert.equal(await failed(), 2);
  await turnAway(1);
  assert.equal(await failed(), 1);
  value(await driver.hold(contract.name, 5_000));
  assert.equal(await failed(), 0);
  value(await driver.release(contract.name));
});

test('a service that takes one connection at a time is blocked by none that is ahead or idle', async (t) => {
  const { driver, backend, serve } = router;
  const contract = await ownContract();
  const one = await backend('one');
  const two = await startOneAtATime();
  t.after(() => two.close());
  await serve(contract, [one.member]);
  await Promise.all(Array.from({ length: 4 }, () => ask(contract.listen.port)));
  const staged = value(await driver.stage('web', contract, [two.member]));
  const checked = (): Promise<unknown> => ask(two.member.backend.port);
  await checked();
  value(await driver.hold(contract.name, 5_000));
  await checked();
  value(await driver.publish(staged));
  const load = startLoad(contract.listen.port, 2);
  await load.turn();
  assert.deepEqual((await load.stop()).failures, []);
});

test('I3: a staged member gets connections ahead, and the held requests on those after the switch', async () => {
  const clients = 4;
  const waiting: ServerResponse[] = [];
  const incumbent = await router.backend('incumbent', (_, response) => {
    if (waiting.push(response) === clients) for (const one of waiting) one.end();
  });
  const candidate = await router.backend('candidate');
  let connections = 0;
  candidate.server.on('connection', () => {
    connections += 1;
  });
  const contract = await ownContract();
  const askAll = () => Promise.all(Array.from({ length: clients }, () => ask(contract.listen.port)));
  await router.serve(contract, [incumbent.member]);
  await askAll();
  const staged = value(await router.driver.stage('web', contract, [candidate.member]));
  await eventually('the candidate has its connections', () => connections === clients);
  value(await router.driver.hold(contract.name, 2_000));
  const held = askAll();
  await eventually('the requests are held', async () => (await metricsOf(contract))?.heldNow === clients);
  assert.equal(candidate.seen.length, 0);
  value(await router.driver.publish(staged));
  await held;
  assert.deepEqual([candidate.seen.length, connections], [clients, clients]);
});
