import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { ask, contractOf } from '@idunn/router/testing';
import { pairIn } from './lib/certificates.ts';
import { askOn, sessionWith } from './lib/http2-client.ts';
import { rig } from './lib/rig.ts';

const router = await rig({ after });
const accept = 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8';

test('a browser gets a page for a stopped service and an unknown name, and a program gets JSON', async () => {
  const contract = await contractOf({ name: 'stopped', names: ['shop.test'], holdMs: 1 });
  await router.serve(contract, [], 'stopped');
  for (const [host, status, title] of [
    ['shop.test', 503, /<h1>This site is not running/],
    ['other.test', 421, /<h1>There is no site/],
  ] as const) {
    const page = await ask(contract.listen.port, { headers: { host, accept } });
    assert.deepEqual([page.status, page.headers['cache-control']], [status, 'no-store']);
    assert.match(page.body, title);
    for (const other of ['*/*', 'application/json', 'text/html;q=0, */*']) {
      const answer = await ask(contract.listen.port, { headers: { host, accept: other } });
      assert.deepEqual([answer.status, answer.headers['content-type']], [status, 'application/json']);
    }
  }
});

test('HTTP/2 gets the pages too, and that of a private site still asks for the password', async (t) => {
  const tls = { certificates: [pairIn(router.directory)] };
  const contract = await contractOf({
    name: 'closed',
    names: ['a.example.org'],
    tls,
    password: { user: 'a', hash: 'b' },
  });
  await router.serve(contract, [(await router.backend('one')).member], 'closed');
  const session = sessionWith(contract.listen.port);
  t.after(() => session.destroy());
  assert.match((await askOn(session, { accept, ':authority': 'b.example.org' })).body, /There is no site/);
  const { headers, body } = await askOn(session, { accept, ':authority': 'a.example.org' });
  assert.match(`${headers['www-authenticate']} ${body}`, /^Basic .*This site is private/s);
});
