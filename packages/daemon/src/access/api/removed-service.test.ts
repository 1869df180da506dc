import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Backups } from '@idunn/client';
import { KEY_ADDED_HEADER, KEY_HEADER } from '@idunn/client/api';
import { type HistoryEntry, ok, type RecordStore } from '@idunn/kernel';
import { pino } from 'pino';
import { FakeEngine, fakeParts } from '../../testing/fake-deps.ts';
import { sessionVisitor } from '../page/visitor.ts';
import { backupRoutes } from './backup-routes.ts';
import { refuseEndedKeys } from './deploy-keys.ts';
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

test('a deploy key from before a removal reaches no later service of that name', async () => {
  const server = bareServer(pino({ level: 'silent' }));
  refuseEndedKeys(server, historyParts({ history }, new FakeEngine()));
  for (const route of ['/v1/commands', '/v1/targets/:target/pushes']) server.post(route, async () => 'done');
  const addedAt = (ms: number) => ({ [KEY_HEADER]: 'ci', [KEY_ADDED_HEADER]: String(ms) });
  for (const request of [{ url: '/v1/commands', body: { target: 'shop' } }, { url: '/v1/targets/shop/pushes' }]) {
    const answer = async (headers = {}) => (await server.inject({ method: 'POST', ...request, headers })).body;
    assert.match(await answer(addedAt(500)), /access-denied/);
    assert.deepEqual([await answer(addedAt(1_500)), await answer()], ['done', 'done']);
  }
});
