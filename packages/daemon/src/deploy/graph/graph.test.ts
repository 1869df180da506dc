import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import type { Binding, Fleet } from '@idunn/config';
import { refusal, refused } from '@idunn/kernel';
import type { ReleasePort } from '@idunn/release';
import { declarations, resolveWith } from './graph.ts';
import { probeExternal } from './probe.ts';

/** The sources that an `up` of all these targets reads. */
async function fetched(bindings: Readonly<Record<string, Partial<Binding>>>): Promise<string[]> {
  const read: string[] = [];
  const fleet = { bindings: new Map(Object.entries(bindings).map(([target, binding]) => [target, { binding }])) };
  const release: Pick<ReleasePort, 'declare'> = {
    async declare({ target }) {
      read.push(target);
      return refused(refusal('target-unknown', 'It has no source here.'));
    },
  };
  const targets = Object.keys(bindings);
  const asked = targets.map((target) => ({ target, ref: null }));
  const declare = declarations(fleet as unknown as Fleet, release as ReleasePort, asked, new AbortController().signal);
  assert.ok((await resolveWith(declare, targets, new Map(), async () => false)).ok);
  return read;
}

test('a source is read once, and only if its binding ties it to another target', async () => {
  const untied = { plain: {}, db: { capabilities: ['db'] }, mail: { capabilities: ['mail'] } };
  assert.deepEqual(await fetched(untied), []);
  assert.deepEqual(await fetched({ ...untied, web: { uses: ['db'] }, late: { peers: ['web'] } }), [
    'db',
    'web',
    'late',
  ]);
});

test('an HTTP probe of an external provider judges the status, and shows no body', async (t) => {
  const server = createServer(({ url }, response) => response.writeHead(url === '/up' ? 200 : 503).end('private'));
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const probe = (path: string) => probeExternal({ kind: 'http', path, statuses: [200], address, timeoutMs: 10_000 });
  assert.deepEqual([await probe('/up'), await probe('/down')], [null, 'GET /down answered 503']);
});
