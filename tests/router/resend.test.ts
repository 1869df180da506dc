import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { test } from 'node:test';
import { ask, rejectBeforeEffect } from '@idunn/router/testing';
import { value } from './lib/rig.ts';
import { signal } from './lib/signal.ts';
import { heldNow, metricsOf, ownContract, router } from './lib/switching.ts';

test('a request rejected before effect goes once more to the new member, its body kept', async () => {
  const { driver, backend, serve } = router;
  const contract = await ownContract();
  const rejected = signal();
  const one = await backend('one', (_request, response) => {
    rejectBeforeEffect(response);
    rejected.tell();
  });
  const two = await backend('two', (_request, response, body) => response.end(`two ${body.length}`));
  await serve(contract, [one.member]);
  const staged = value(await driver.stage('web', contract, [two.member]));
  const reply = ask(contract.listen.port, { method: 'POST', body: Buffer.alloc(200_000) });
  await rejected.happened;
  value(await driver.publish(staged));
  assert.deepEqual([(await reply).status, (await reply).body], [200, 'two 200000']);
});

test('a request that the departed member rejects after the switch goes to the new one at once', async () => {
  const { backend, serve } = router;
  const contract = await ownContract();
  const arrived = signal<ServerResponse>();
  const one = await backend('one', (_request, response) => arrived.tell(response));
  const two = await backend('two', (_request, response, body) => response.end(`two ${body.toString()}`));
  await serve(contract, [one.member]);
  const reply = ask(contract.listen.port, { method: 'POST', body: 'hello' });
  const response = await arrived.happened;
  await serve(contract, [two.member]);
  rejectBeforeEffect(response);
  assert.equal((await reply).body, 'two hello');
});

test('a request is never sent a third time, even when another switch is under way', { timeout: 20_000 }, async () => {
  const { driver, backend, serve } = router;
  const contract = await ownContract();
  const again = signal<ServerResponse>();
  const one = await backend('one', (_request, response) => rejectBeforeEffect(response));
  const two = await backend('two', (_request, response) => again.tell(response));
  await serve(contract, [one.member]);
  const staged = value(await driver.stage('web', contract, [two.member]));
  const reply = ask(contract.listen.port, { method: 'POST', body: 'hello' });
  await heldNow(contract, 1);
  value(await driver.publish(staged));
  const response = await again.happened;
  value(await driver.hold(contract.name, 5_000));
  rejectBeforeEffect(response);
  const { status, headers, body } = await reply;
  assert.deepEqual([status, headers['idunn-rejected'], body], [503, 'before-effect', 'not the writer']);
  const report = await driver.switchReport(contract.name);
  assert.deepEqual(report.kind === 'seen' && [report.value.held, report.value.failed], [0, 1]);
  assert.deepEqual([one.seen.length, two.seen.length], [1, 1]);
});

test('beyond the limit of what is kept, the rejection passes through and is not sent again', async () => {
  const { driver, backend, serve } = router;
  const contract = await ownContract();
  const one = await backend('one', (_request, response) => rejectBeforeEffect(response));
  const two = await backend('two');
  await serve(contract, [one.member]);
  value(await driver.stage('web', contract, [two.member]));
  const big = await ask(contract.listen.port, { method: 'POST', body: Buffer.alloc(262_145) });
  assert.deepEqual([big.status, big.headers['idunn-rejected'], big.body], [503, 'before-effect', 'not the writer']);
  assert.equal(one.seen.length, 1);
});

test('the bytes of a route limit what is kept of all its requests together', async () => {
  const { driver, backend, serve } = router;
  const contract = await ownContract({ holdBytes: 10_000 });
  const one = await backend('one', (_request, response) => rejectBeforeEffect(response));
  await serve(contract, [one.member]);
  value(await driver.stage('web', contract, [one.member]));
  const reply = await ask(contract.listen.port, { method: 'POST', body: Buffer.alloc(10_001) });
  assert.deepEqual([reply.status, one.seen.length], [503, 1]);
  assert.equal((await metricsOf(contract))?.keptBytes, 0);
});

test('a rejection that no switch follows passes through after a short wait', async () => {
  const { backend, serve } = router;
  const contract = await ownContract();
  const one = await backend('one', (_request, response) => rejectBeforeEffect(response));
  await serve(contract, [one.member]);
  const reply = await ask(contract.listen.port, { method: 'POST', body: 'hello' });
  assert.deepEqual([reply.status, reply.headers['idunn-rejected'], one.seen.length], [503, 'before-effect', 1]);
});
