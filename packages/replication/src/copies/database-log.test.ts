import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, linkSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { given, until } from '@idunn/kernel/testing';
import { markOf } from './testing/machine.ts';
import { add, failOver, needs, region, rowsOf, run, serve, take } from './testing/region.ts';

test('frames that a killed writer left with a commit mark are not copied, but their successors', needs, async (t) => {
  const { a, b, fulls } = await region(t, { isBusy: async () => true });
  await serve(a);
  await a.restart(() => {
    // The index is put back to what it was before the commit: so a writer leaves it that dies in its fsync.
    const script = `const fs = require('fs'), [path] = process.argv.slice(1), index = fs.openSync(path + '-shm', 'r+');
      const head = Buffer.alloc(96); fs.readSync(index, head, 0, 96, 0);
      new (require('node:sqlite').DatabaseSync)(path).exec('INSERT INTO rows VALUES (randomblob(30000))');
      fs.writeSync(index, head, 0, 96, 0); process.reallyExit(0);`;
    execFileSync(process.execPath, ['-e', script, a.database]);
  });
  given(await a.copies.send('shop', 1, null));
  await a.copied();
  add(a.database, 2);
  await a.copied();
  assert.deepEqual(await failOver(b), [1, 2]);
  assert.equal((await fulls(1)).length, 1);
});

test(
  'a log that ends while the daemon is away costs nothing; without the WAL reader, a full copy',
  needs,
  async (t) => {
    const { a, b, fulls } = await region(t);
    await serve(a);
    await a.restart(() =>
      run(a.database, 'INSERT INTO rows VALUES (2); PRAGMA wal_checkpoint; INSERT INTO rows VALUES (3)'),
    );
    given(await a.copies.send('shop', 1, null));
    await a.copied();
    run(a.database, 'INSERT INTO rows VALUES (4)');
    await a.copied();
    await a.killWalReader();
    await a.copied();
    assert.equal((await fulls(1)).length, 1);
    await a.restart(async () => {
      await a.killWalReader();
      run(a.database, 'INSERT INTO rows VALUES (5); PRAGMA wal_checkpoint(TRUNCATE); CREATE TABLE other (n)');
    });
    given(await a.copies.send('shop', 1, null));
    await a.copied();
    assert.equal((await fulls(1)).length, 2);
    assert.deepEqual(await failOver(b), [1, 2, 3, 4, 5]);
  },
);

test(
  'a database that is made late, or replaced by a restore, is marked and copied; a stale one is not ours',
  needs,
  async (t) => {
    const { a, b, work } = await region(t);
    given(await a.copies.writeMark('shop', markOf(5)));
    given(await a.copies.send('shop', 5, null));
    await a.copied();
    given(await b.copies.install('shop', take(given(await b.copies.newest('shop', 5)))));
    assert.deepEqual([existsSync(a.database), existsSync(b.database)], [false, false]);
    add(a.database, 1);
    await a.copied();
    const replace = (n: number): void => {
      const old = `CREATE TABLE idunn_mark (id INTEGER PRIMARY KEY, stamp, marker, release);
      INSERT INTO idunn_mark VALUES (1, 1, NULL, '')`;
      run(join(work, 'backup'), `${old}; INSERT INTO rows VALUES (${n})`);
      for (const side of ['', '-wal', '-shm']) rmSync(`${a.database}${side}`, { force: true });
      renameSync(join(work, 'backup'), a.database);
    };
    assert.deepEqual(given(await a.copies.mark('shop')), markOf(5));
    replace(8);
    writeFileSync(join(a.root, '.idunn-restored'), 'tx-1');
    assert.deepEqual(given(await a.copies.mark('shop')), markOf(5));
    await a.copied();
    given(await b.copies.install('shop', { ...take(given(await b.copies.newest('shop', 5))), stamp: 7 }));
    assert.deepEqual(rowsOf(b.database), [8]);
    given(await a.copies.halt('shop'));
    replace(9);
    assert.equal((await a.copies.mark('shop')).kind, 'absent');
  },
);

test('pieces that waited through a power cut are not uploaded', needs, async (t) => {
  let isAway = false;
  const { a, b } = await region(t, {}, (bucket) => ({
    ...bucket,
    upload: (...words) => (isAway ? Promise.reject(new Error('it is away')) : bucket.upload(...words)),
  }));
  await serve(a);
  const directory = join(a.options.directory, 'services/shop/databases/main');
  const cursor = () => JSON.parse(readFileSync(join(directory, 'cursor.json'), 'utf8'));
  const copy = given(await a.copies.newest('shop', 1));
  isAway = true;
  add(a.database, 2);
  await until('the row is cut', () => cursor().position > (copy.positions['main'] ?? 0));
  await a.restart(async () => {
    await a.killWalReader();
    writeFileSync(join(directory, 'cursor.json'), JSON.stringify({ ...cursor(), boot: 'an earlier one' }));
    for (const name of readdirSync(join(directory, 'spool'))) writeFileSync(join(directory, 'spool', name), '');
    isAway = false;
  });
  given(await a.copies.send('shop', 2, copy));
  await a.copied();
  assert.deepEqual(await failOver(b, 2), [1, 2]);
});

test('a database that is renamed into the place does not get the log of the old one', needs, async (t) => {
  const { a, b, work } = await region(t);
  await serve(a);
  add(a.database, 2);
  await a.copied();
  add(join(work, 'new'), 8);
  linkSync(a.database, join(work, 'old'));
  renameSync(join(work, 'new'), a.database);
  await a.copied();
  assert.deepEqual([await failOver(b), rowsOf(a.database), rowsOf(join(work, 'old'))], [[8], [8], [1, 2]]);
});
