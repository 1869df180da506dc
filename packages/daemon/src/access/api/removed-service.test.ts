import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Backups } from '@idunn/client';
import { type HistoryEntry, ok, type RecordStore } from '@idunn/kernel';
import { pino } from 'pino';
import { FakeEngine, fakeParts } from '../../testing/fake-deps.ts';
import { sessionVisitor } from '../page/visitor.ts';
import { backupRoutes } from './backup-routes.ts';
import { historyParts } from './history.ts';
import { visitors } from './requester.ts';
import { bareServer } from './server.ts';

const entries = ['planned', 'removing', 'planned'].map((phase, at) => {
  return { sequence: at + 1, atMs: at * 1_000, body: { phase, transaction: `tx-${at}` } } as unknown as HistoryEntry;
});
const history: RecordStore['history'] = async () => entries;
const knows = async () => ok('known' as const);

test('a person gets neither the history nor the backups of a removed service of the same name', async () => {
  const engine = new FakeEngine();
  const parts = { ...fakeParts(engine), ...historyParts({ history }, engine) };
  assert.deepEqual(await parts.history({ limit: 9 }, ['shop']), entries.slice(2));
  assert.deepEqual(await parts.history({ limit: 9 }), entries);

  const own = { target: 'shop', fleet: (await parts.version()).fleet };
  const backups = [1_500, 500].map((ms) => ({
    ...own,
    file: `/kept/shop_${ms}.tar.gz`,
    takenAt: new Date(ms).toISOString(),
  }));
  const rights = { roles: ['steward:shop' as const], services: ['shop'] };
  const person = sessionVisitor({ actor: 'person:bo', tenant: 'local' }, rights, {
    ...parts,
    targetOf: async () => null,
  });
  const server = bareServer(pino({ level: 'silent' }));
  server.addHook('onRequest', async ({ raw, headers }) => void (headers['x-person'] && visitors.set(raw, person)));
  const list = async () => ok({ backups } as Backups);
  backupRoutes(server, { ...parts, backups: { ...parts.backups, list } }, knows, knows);
  const [url, headers] = ['/v1/targets/shop/backups', { 'x-person': 'bo' }];
  assert.deepEqual((await server.inject({ url })).json(), { backups });
  assert.deepEqual((await server.inject({ url, headers })).json(), { backups: backups.splice(0, 1) });
  for (const body of [{ target: 'shop', file: 'shop_500.tar.gz' }, { target: 'shop' }]) {
    assert.match(
      (await server.inject({ method: 'POST', url: '/v1/backups/try', headers, body })).body,
      /has no backup/,
    );
  }
});
