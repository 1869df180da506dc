import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PageRequest } from './ask.ts';
import { withLogins } from './private.ts';

const REQUEST: PageRequest = {
  method: 'GET',
  path: '/inbox',
  headers: { host: 'a', cookie: 'lang=en; session=1', 'x-api-key': 'k' },
  timeoutMs: 1,
  isPrivate: true,
};

/** An app that accepts each session only once. */
function app(body = 'your inbox') {
  const sent: PageRequest['headers'][] = [];
  let session = 1;
  const ask = withLogins(async ({ headers }, _index, read) => {
    sent.push(headers);
    const response = { fault: null, neededNetwork: false, mediaType: 'text/html' };
    if (!headers['cookie']?.endsWith(`session=${session}`))
      return { ...response, status: 302, location: '/login?session=1', bytes: 0 };
    read?.({ headers: { 'set-cookie': [`session=${++session}; Path=/`] }, body: Buffer.from(body) });
    return { ...response, status: 200, location: null, bytes: body.length };
  });
  return { ask, sent };
}

test('a private page is asked once without credentials, and then with the cookies that the copy has set', async () => {
  const { ask, sent } = app();
  for (let round = 0; round < 3; round++)
    assert.partialDeepStrictEqual(await ask(REQUEST, 0), { status: 200, withoutLogin: { status: 302, bytes: 0 } });
  assert.deepEqual([sent.length, sent[1], sent[3]?.['cookie']], [4, { host: 'a' }, 'lang=en; session=3']);
});

test('S1: only a public request reports where it was redirected', async () => {
  const { ask } = app();
  const { isPrivate, ...stranger } = { ...REQUEST, headers: {} };
  assert.equal((await ask(stranger, 0)).location, '/login?session=1');
  assert.equal((await ask({ ...stranger, isPrivate }, 1)).location, null);
});

test('an error page after half a page is a fault, and a page about an error is none', async () => {
  const faultOf = async (body: string): Promise<unknown> => (await app(body).ask(REQUEST, 0)).fault;
  const begun = '<html><title>Dashboard</title><div><!DOCTYPE html><html lang="en">';
  assert.equal(await faultOf(`${begun}<title>Internal Server Error - Gitea</title>`), 'error');
  assert.equal(await faultOf(`${begun}<title>Serverfehler</title><div class="page-content status-page-500">`), 'error');
  assert.equal(await faultOf('<html><title>Internal Server Error: /orders/ - Bugsink</title>'), null);
});
