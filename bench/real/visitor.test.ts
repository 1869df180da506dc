import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { urlOf } from '../deploy/contestant.ts';
import { visit } from './visitor.ts';

test('new files in an old process are not yet live, and each failed request counts', async () => {
  const answers = ['version-1', 'version-1', 'version-0', null, null, 'version-1'];
  const restarted = Promise.withResolvers<void>();
  await using server = createServer((_, response) => {
    const body = answers.shift();
    if (answers.length === 4) restarted.resolve();
    response.writeHead(body ? 200 : 502).end(body);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = urlOf((server.address() as AddressInfo).port);
  const { failed } = await visit({ url, changesInPlace: true }, 1, () => restarted.promise);
  assert.deepEqual([failed, answers], [2, []]);
});
