import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import type { ContainerEngine } from './engine.ts';
import { type FindData, keptContainers } from './kept.ts';
import type { Container } from './model.ts';

/** Four kept containers, of which the first ran longest. Each has written a file, and some have data. */
function fourKept(data: Readonly<Record<string, string>>, mountOfLast = '/other') {
  const all = [9, 1, 1, 1].map((ranMs, at) => ({
    Id: `c${at}`,
    Name: `/c${at}-kept`,
    Config: { Labels: { 'idunn.target': 'shop' } },
    HostConfig: { ReadonlyRootfs: false },
    Mounts: at === 3 ? [{ Destination: mountOfLast }] : [],
    State: { StartedAt: new Date(at * 10).toISOString(), FinishedAt: new Date(at * 10 + ranMs).toISOString() },
  })) as unknown as Container[];
  const [removed, warnings] = [[] as string[], [] as string[]];
  const engine = {
    list: async () => ok(all),
    inspect: async (id: string) => ok(all.find(({ Id }) => Id === id)),
    changes: async () => ok([{ Path: '/notes.txt', Kind: 1 }]),
    endAs: async () => ok(null),
    remove: async (id: string) => ok(removed.push(id)),
  } as unknown as ContainerEngine;
  const findData: FindData = async (_target, id) => ok(data[id] === undefined ? [] : [{ path: data[id] }]);
  const kept = keptContainers(engine, {}, 'daemon', findData, (text, target) => warnings.push(`${target}: ${text}`));
  return { kept, removed, warnings, last: all[3] ?? assert.fail() };
}

/** `forget` takes its turn after the tidying, and then removes all four. Returns what was removed before that. */
async function tidied({ kept, removed }: ReturnType<typeof fourKept>): Promise<readonly string[]> {
  await kept.forget('shop');
  return removed.slice(0, -4);
}

test('a kept container that makes room for newer ones is named with what it held', async () => {
  const four = fourKept({});
  await four.kept.remove(four.last);
  assert.equal(four.removed.length, 0, 'the caller does not wait for the diff');
  assert.deepEqual(await tidied(four), ['c1']);
  assert.match(four.warnings.join(), /^shop: The kept container c1-kept was deleted, with \/notes\.txt,/);
});

test('D1: a kept container with data stays, and is reported, until its loss is accepted', async () => {
  const untouched = fourKept({ c1: '/app/uploads' });
  await untouched.kept.remove(untouched.last);
  assert.deepEqual(await tidied(untouched), []);

  const { kept, removed } = fourKept({ c1: '/app/uploads' });
  const reported = { container: 'c1-kept', isKept: true, places: ['/app/uploads'] };
  assert.deepEqual([await kept.data('shop', 'kept', ['drop:shop:/app']), removed], [ok([reported]), []]);
  assert.deepEqual([await kept.data('shop', 'kept', ['drop:shop:/app/uploads']), removed], [ok([]), ['c1']]);
});

test('the data that has filled a new store is not reported, but that of an earlier container is', async () => {
  const { kept, removed } = fourKept({ c1: '/app/uploads', c2: '/app/uploads' }, '/app/uploads');
  const found = await kept.data('shop', 'kept', []);
  assert.deepEqual([found.ok && found.value.map(({ container }) => container), removed], [['c1-kept'], []]);
});
