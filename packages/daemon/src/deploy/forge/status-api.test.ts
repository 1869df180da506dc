import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import type { Binding } from '@idunn/config';
import { judgeAnswer, postStatus } from './status-api.ts';

test('each forge gets its own path and state names, within its limits, and no redirect is followed', async (t) => {
  const requests: unknown[] = [];
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      requests.push([request.url, request.headers.authorization, body]);
      return response.writeHead(307, { location: '/elsewhere' }).end();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const api = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const post = async (origin: string, state: 'pending' | 'failure', url: string): Promise<string> => {
    const status = { commit: 'abc', state, url, context: 'idunn/shop', description: 'x'.repeat(200) };
    const answer = await postStatus({ source: { origin }, forge: { api } } as Binding, 'word', status, t.signal);
    return judgeAnswer(answer, 0).outcome;
  };
  assert.equal(await post('git@github.com:acme/shop.git', 'failure', 'https://a.org'), 'rejected');
  await post('git@gitlab.com:acme/web/shop.git', 'failure', `https://a.org/${'x'.repeat(255)}`);
  await post('git@gitlab.com:acme/shop.git', 'pending', 'https://a.org');
  const common = { context: 'idunn/shop', description: 'x'.repeat(140) };
  assert.deepEqual(requests, [
    ['/repos/acme/shop/statuses/abc', 'Bearer word', { ...common, state: 'failure', target_url: 'https://a.org' }],
    ['/projects/acme%2Fweb%2Fshop/statuses/abc', 'Bearer word', { ...common, state: 'failed' }],
    ['/projects/acme%2Fshop/statuses/abc', 'Bearer word', { ...common, state: 'running', target_url: 'https://a.org' }],
  ]);
});

test('an answer says whether to try again, and when the forge wants the next request', () => {
  for (const [status, headers, body, outcome, waitS] of [
    [201, { 'x-ratelimit-remaining': '7', 'x-ratelimit-reset': '1300' }, '', 'sent', 0],
    [201, { 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': '1300' }, '', 'sent', 300],
    [403, { 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': '1300' }, '', 'failed', 300],
    [403, {}, 'You have exceeded a secondary rate limit', 'failed', 60],
    [403, { 'retry-after': '5' }, '', 'failed', 5],
    [403, { 'x-ratelimit-remaining': '7' }, 'Resource not accessible by personal access token', 'rejected', 0],
    [429, { 'ratelimit-remaining': '0', 'ratelimit-reset': '1020' }, '', 'failed', 20],
    [429, { 'retry-after': '999999' }, '', 'failed', 3_600],
    [503, { 'retry-after': new Date(1_030_000).toUTCString() }, '', 'failed', 30],
    [409, {}, 'Another update to this commit status is in progress', 'failed', 0],
    [400, {}, 'Cannot transition status via :run from :running', 'sent', 0],
    [401, {}, '', 'rejected', 0],
    [422, {}, '', 'rejected', 0],
  ] as const) {
    const attempt = judgeAnswer({ status, headers, body }, 1_000_000);
    assert.deepEqual([attempt.outcome, attempt.waitMs], [outcome, waitS * 1_000], `${status} ${body}`);
  }
});
