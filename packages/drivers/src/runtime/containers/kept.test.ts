import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import type { ContainerEngine } from './engine.ts';
import { keptContainers } from './kept.ts';
import type { Container } from './model.ts';

test('a kept container that makes room for newer ones is named with what it held', async () => {
  const all = [9, 1, 1, 1].map((ranMs, at) => ({
    Id: `c${at}`,
    Name: `/c${at}-kept`,
    Config: { Labels: { 'idunn.target': 'shop' } },
    HostConfig: { ReadonlyRootfs: false },
    State: { StartedAt: new Date(at * 10).toISOString(), FinishedAt: new Date(at * 10 + ranMs).toISOString() },
  })) as unknown as Container[];
  const [removed, warning] = [[] as string[], Promise.withResolvers<string>()];
  const engine = {
    list: async () => ok(all),
    inspect: async (id: string) => ok(all.find(({ Id }) => Id === id)),
    changes: async () => ok([{ Path: '/notes.db', Kind: 1 }]),
    endAs: async () => ok(null),
    remove: async (id: string) => ok(removed.push(id)),
  } as unknown as ContainerEngine;
  const kept = keptContainers(engine, {}, 'daemon', (text, target) => warning.resolve(`${target}: ${text}`));
  await kept.remove(all[3] ?? assert.fail());
  assert.equal(removed.length, 0, 'the caller does not wait for the diff');
  assert.match(await warning.promise, /^shop: The kept container c1-kept was deleted, with \/notes\.db,/);
  assert.deepEqual(removed, ['c1']);
});
