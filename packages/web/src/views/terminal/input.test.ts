import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { inputQueue } from './input.ts';

function blockedQueue() {
  const sent: string[] = [];
  const { promise, resolve } = Promise.withResolvers<void>();
  const queue = inputQueue((input) => {
    sent.push(input.kind === 'stdin' ? atob(input.data) : input.kind);
    return promise;
  });
  return { queue, sent, unblock: () => setImmediate(resolve()) };
}

test('keys keep their order, and a report does not wait for them', async () => {
  const { queue, sent, unblock } = blockedQueue();
  for (const key of 'abc\u0003') queue.type(key);
  queue.reportShown(1);
  assert.deepEqual(sent, ['a', 'shown']);
  await unblock();
  assert.deepEqual(sent, ['a', 'shown', 'bc\u0003']);
});

test('Ctrl-C drops the rest of a long paste, and closes its bracket', async () => {
  const { queue, sent, unblock } = blockedQueue();
  queue.type(`\u001b[200~${'x'.repeat(100_000)}\u001b[201~`);
  queue.type('\u0003');
  await unblock();
  assert.deepEqual(sent.slice(1), ['\u001b[201~\u0003']);
});
