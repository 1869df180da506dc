import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { systemClock } from '@idunn/kernel';
import { asProgram, given, PECULIAR, until } from '@idunn/kernel/testing';
import { add, failOver, needs, region, rowsOf, run, serve, take } from './testing/region.ts';

test('a moment is restored into a file; old pieces are merged, and the newest stays', needs, async (t) => {
  const clock = systemClock();
  let aheadMs = 0;
  const options = { clock: { ...clock, wallMs: () => clock.wallMs() + aheadMs }, proveEveryMs: 200 };
  const { a, b, work, keys } = await region(t, options);
  const beforeMs = Date.now() - 1;
  await serve(a);
  const moments: number[] = [];
  for (const n of [2, 3, 4, 5, 6, 7]) {
    add(a.database, n);
    await a.copied();
    moments.push(Date.now());
  }
  const file = join(work, 'moment.db');
  const early = await b.copies.restoreAt('shop', { store: 'main', atMs: beforeMs, file });
  assert.equal(early.ok || early.refusal.code, 'copy-missing');
  given(await b.copies.restoreAt('shop', { store: 'main', atMs: moments[1] ?? 0, file }));
  assert.deepEqual(rowsOf(file), [1, 2, 3]);
  await a.restart(() => (aheadMs = 3 * 3_600_000));
  given(await a.copies.send('shop', 1, null));
  await until('pieces are merged', async () => {
    add(a.database, 8);
    await a.copied();
    return (await keys(1)).some(({ key }) => /-\d{13}$/.test(key));
  });
  assert.deepEqual(await failOver(b), rowsOf(a.database));
  assert.deepEqual(a.alarms, []);
});

test(
  'the daily proof finds a damaged piece, and a full copy replaces it; so does one that has gone',
  needs,
  async (t) => {
    const { a, b, bucket, keys, fulls } = await region(t, { proveEveryMs: 100 });
    await serve(a);
    const key = (await fulls(1))[0]?.key ?? '';
    const bytes = Buffer.from(given(await bucket.get(key)).bytes);
    bytes.writeUInt8(bytes.readUInt8(bytes.length - 20) ^ 1, bytes.length - 20);
    given(
      await bucket.upload(
        key,
        (async function* () {
          yield bytes;
        })(),
      ),
    );
    await until('it is said', () => a.alarms.length > 0);
    assert.equal(a.alarms[0]?.code, 'copy-differs');
    await a.copied();
    given(await bucket.remove((await keys(1)).map((each) => each.key)));
    await until('it is copied anew', async () => (await b.copies.newest('shop', 1)).kind === 'seen');
    assert.deepEqual(await failOver(b), [1]);
  },
);

test('a database that only its program can check fails over, and the daily proof only warns', needs, async (t) => {
  const warnings: string[] = [];
  const { a, b, work } = await region(t, { proveEveryMs: 100, warn: (text) => void warnings.push(text) });
  asProgram(a.database, PECULIAR['an FTS4 index that lags'] ?? '');
  await serve(a);
  await until('it is said', () => warnings.length > 0);
  given(await a.copies.restoreAt('shop', { store: 'main', atMs: Date.now(), file: join(work, 'moment') }));
  assert.deepEqual([await failOver(b), a.alarms], [[1], []]);
});

test('the daily proof finds the damage for which a failover would refuse a database', needs, async (t) => {
  const { a, b } = await region(t, { proveEveryMs: 100 });
  run(a.database, 'CREATE TABLE cold (n)');
  writeFileSync(a.database, readFileSync(a.database).fill(0xff, 8_192, 8_212));
  await serve(a);
  await until('it is said', () => a.alarms.length > 0);
  assert.equal(a.alarms[0]?.code, 'database-damaged');
  const refused = await b.copies.install('shop', take(given(await b.copies.newest('shop', 1))));
  assert.match(JSON.stringify(refused), /copy-unfetched.*is damaged.*restore --at/);
});
