import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openRecordStore, type RecordKey, systemClock } from '@idunn/kernel';
import { z } from 'zod';
import { withCachedRecords } from './cached-store.ts';

const schema = 'idunn.target/v1';
const key: RecordKey = { space: 'journal', kind: 'target', id: 'shop' };

test('a cached record is read once, and is never older than a commit that was begun before', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-cached-'));
  const kinds = [{ ...key, versions: { [schema]: z.object({ schema: z.string(), n: z.int() }) } }];
  const store = withCachedRecords(await openRecordStore({ file: join(directory, 'db'), kinds, clock: systemClock() }));
  t.after(() => store.close().then(() => rm(directory, { recursive: true })));
  const put = (n: number | null, expect: 'any' | 'absent' = 'any') =>
    store.commit({ mutations: [{ key, expect, next: n === null ? null : { schema, n } }] });
  const read = async () => (await store.getCached?.(key))?.value['n'];

  const all = await Promise.all([read(), put(1), read(), put(2), read(), put(3, 'absent'), read(), put(null), read()]);
  assert.deepEqual(
    all.filter((_, at) => at % 2 === 0),
    [undefined, 1, 2, 2, undefined],
  );
  await put(4);
  assert.equal(await store.getCached?.(key), await store.getCached?.(key));
  assert.deepEqual(await store.getCached?.(key), await store.get(key));
});
