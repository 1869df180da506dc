import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import Fastify from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { type ApiVisitor, visitors } from '../../access/api/requester.ts';
import { newServiceRoutes } from './routes.ts';

test('Git reads a path for a session of idunn open, and only an address for an invited person', async () => {
  const read: string[] = [];
  const look = async ({ origin }: { origin: string }) => {
    read.push(origin);
    return refused(refusal('source-unreachable', origin));
  };
  const context = { fleet: { read: async () => null, directory: '/fleet' }, machine: { account: { home: '/home/x' } } };
  const server = Fastify();
  server.addHook('onRequest', async ({ raw, headers }) => {
    visitors.set(raw, { actor: headers['actor'], tenant: 'local', rights: ['operate'] } as unknown as ApiVisitor);
  });
  const parts = { drafting: { context, drivers: { source: { look } } } } as unknown as ApiParts;
  newServiceRoutes(server, parts, async () => ok('known'));
  async function readFor(actor: string, origin: string): Promise<string[]> {
    const wishes = { origin, port: 8_080 };
    await server.inject({ method: 'POST', url: '/v1/services/draft', headers: { actor }, body: wishes });
    await server.inject({ method: 'POST', url: '/v1/services', headers: { actor }, body: { wishes, digest: '' } });
    return read.splice(0);
  }
  for (const path of ['/srv/app', '~/app', 'file:///srv/app', '../app'])
    assert.deepEqual(await readFor('person:ada', path), [], path);
  for (const address of ['https://git.example.org/app', 'git@git.example.org:app'])
    assert.deepEqual(await readFor('person:ada', address), [address, address]);
  assert.deepEqual(await readFor('user:root/page', '/srv/app'), ['/srv/app', '/srv/app']);
});
