import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ask, rejectBeforeEffect, wire } from '@idunn/router/testing';
import { value } from './lib/rig.ts';
import { heldNow, metricsOf, ownContract, router } from './lib/switching.ts';

test('a hold ends by itself at its term, towards what is served', async () => {
  const { driver, backend, serve } = router;
  const contract = await ownContract();
  const one = await backend('one');
  await serve(contract, [one.member]);
  value(await driver.hold(contract.name, 1_000));
  const reply = await ask(contract.listen.port);
  assert.equal(reply.body, 'one');
  const report = await driver.switchReport(contract.name);
  assert.ok(report.kind === 'seen' && report.value.held === 1 && report.value.longestHoldMs >= 500);
});

test('a request is held no longer than the contract says in all, also when it is rejected after a hold', async () => {
  const { driver, backend, serve } = router;
  const contract = await ownContract({ holdMs: 1_000 });
  const one = await backend('one', (_request, response) => rejectBeforeEffect(response));
  const two = await backend('two');
  await serve(contract, [one.member]);
  value(await driver.stage('web', contract, [two.member]));
  value(await driver.hold(contract.name, 800));
  const reply = await ask(contract.listen.port, { method: 'POST', body: Buffer.from('a write') });
  assert.deepEqual([reply.status, reply.headers['retry-after']], [503, '1'], 'the rejection itself');
  assert.equal(one.seen.length, 1);
  const report = await driver.switchReport(contract.name);
  assert.ok(report.kind === 'seen' && report.value.longestHoldMs >= 900 && report.value.longestHoldMs < 1_500);
});

test('release lets held requests go to what is served', async () => {
  const { driver, backend, serve } = router;
  const contract = await ownContract();
  await serve(contract, [(await backend('one')).member]);
  value(await driver.hold(contract.name, 60_000));
  const reply = ask(contract.listen.port);
  await heldNow(contract, 1);
  value(await driver.release(contract.name));
  assert.equal((await reply).body, 'one');
});

for (const { limit, contract: more, code, held } of [
  { limit: 'time', contract: { holdMs: 40 }, code: 'request-hold-expired', held: 1 },
  { limit: 'count', contract: { holdRequests: 0 }, code: 'request-hold-full', held: 0 },
  { limit: 'bytes', contract: { holdBytes: 60_000 }, code: 'request-hold-full', held: 0 },
] as const) {
  test(`the limit of ${limit} of a hold answers 503 with Retry-After and the reason`, async () => {
    const { driver, backend, serve } = router;
    const contract = await ownContract(more);
    const one = await backend('one');
    await serve(contract, [one.member]);
    value(await driver.hold(contract.name, 60_000));
    const reply = await ask(contract.listen.port, { method: 'POST', body: Buffer.alloc(61_000) });
    assert.equal(reply.status, 503);
    assert.equal(reply.headers['retry-after'], '1');
    assert.equal((JSON.parse(reply.body) as { code: string }).code, code);
    assert.equal(one.seen.length, 0);
    const report = await driver.switchReport(contract.name);
    assert.deepEqual(report.kind === 'seen' && [report.value.held, report.value.failed], [held, 1]);
  });
}

test('the body of a held request is not read beyond the socket and stream buffers', async () => {
  const { driver, backend, serve } = router;
  const contract = await ownContract();
  const one = await backend('one', (_request, response, body) => response.end(String(body.length)));
  await serve(contract, [one.member]);
  value(await driver.hold(contract.name, 60_000));
  const size = 64 * 1_048_576;
  const client = await wire(contract.listen.port);
  client.write(`POST / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: ${size}\r\n\r\n`);
  client.socket.write(Buffer.alloc(size));
  await heldNow(contract, 1);
  const metrics = await metricsOf(contract);
  assert.ok((metrics?.keptBytes ?? 0) > 60_000 && (metrics?.keptBytes ?? 0) <= 70_000);
  const written = client.socket.bytesWritten - client.socket.writableLength;
  assert.ok(written < size / 4, `${written} bytes were taken while the request was held`);
  value(await driver.release(contract.name));
  assert.match(await client.ended(), new RegExp(`${size}$`));
});

test('a client that leaves while it is held is forgotten', async () => {
  const { driver, backend, serve } = router;
  const contract = await ownContract();
  const one = await backend('one');
  await serve(contract, [one.member]);
  value(await driver.hold(contract.name, 60_000));
  const client = await wire(contract.listen.port);
  client.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
  await heldNow(contract, 1);
  client.socket.destroy();
  await heldNow(contract, 0);
  value(await driver.release(contract.name));
  assert.equal(one.seen.length, 0);
});
