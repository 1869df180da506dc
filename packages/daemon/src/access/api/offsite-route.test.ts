import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { fastify } from 'fastify';
import { backupRoutes } from './backup-routes.ts';
import type { ApiParts } from './deps.ts';
import { type ApiVisitor, visitors } from './requester.ts';

test('a command that ends cancels its off-site backup, and a page that closes does not', async (t) => {
  const server = fastify();
  t.after(() => server.close());
  server.addHook('onRequest', async ({ raw, headers }) => {
    if (headers.cookie) visitors.set(raw, { actor: 'page', tenant: 'local' } as ApiVisitor);
  });
  const cancellable: boolean[] = [];
  const backUp = async (_by: unknown, signal?: AbortSignal) => ok({ count: cancellable.push(signal !== undefined) });
  const parts = { offsite: { backUp }, requester: async () => 'root' } as unknown as ApiParts;
  const knows = (): never => assert.fail();
  backupRoutes(server, parts, knows, knows);
  for (const headers of [{}, { cookie: 'session' }])
    await server.inject({ method: 'POST', url: '/v1/offsite/backups', headers, payload: {} });
  assert.deepEqual(cancellable, [true, false]);
});
