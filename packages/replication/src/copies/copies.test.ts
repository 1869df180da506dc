import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, type TestContext, test } from 'node:test';
import { systemClock } from '@idunn/kernel';
import { asProgram, given, PECULIAR, until } from '@idunn/kernel/testing';
import type { BlobBucket, Copy, InstallRequest } from '@idunn/region';
import { NO_MINIO, startMinio } from '../s3/testing/minio.ts';
import { CopyingMachine, type MachineOptions, markOf, RELEASE } from './testing/machine.ts';

const minio = NO_MINIO ? null : await startMinio({ after });
const needs = { skip: NO_MINIO };
let regions = 0;

async function region(t: TestContext, options: MachineOptions = {}, wrap = (bucket: BlobBucket) => bucket) {
  const bucket = wrap((await minio?.bucket(`r${++regions}`)) as BlobBucket);
  const work = mkdtempSync('/tmp/copies-');
  const [a, b] = ['a', 'b'].map((name) => new CopyingMachine(join(work, name), bucket, options)) as [
    CopyingMachine,
    CopyingMachine,
  ];
  t.after(async () => {
    await Promise.all([a, b].map(({ copies }) => copies.end(0)));
    rmSync(work, { recursive: true, force: true });
  });
  const keys = async (stamp: number) => given(await bucket.list(`data/shop/${stamp}/db/main/`));
  const fulls = async (stamp: number) => (await keys(stamp)).filter(({ key }) => key.includes('/000000000000-'));
  return { a, b, bucket, work, keys, fulls };
}

function run(path: string, sql: string): void {
  using database = new DatabaseSync(path, { timeout: 10_000 });
  database.exec(`CREATE TABLE IF NOT EXISTS rows (n); ${sql}`);
}
const add = (path: string, n: number): void => run(path, `INSERT INTO rows VALUES (${n})`);
function rowsOf(path: string): readonly unknown[] {
  using database = new DatabaseSync(path, { timeout: 10_000 });
  return database
    .prepare('SELECT n FROM rows')
    .all()
    .map(({ n }) => n);
}

async function serve(machine: CopyingMachine): Promise<void> {
  add(machine.database, 1);
  given(await machine.copies.writeMark('shop', markOf(1)));
  given(await machine.copies.send('shop', 1, null));
  await machine.copied();
}
const finish = async ({ copies }: CopyingMachine, stamp = 1): Promise<Copy> =>
  given(await copies.finish('shop', markOf(stamp, 'end'), 60_000));
const take = (copy: Copy | null, marker: string | null = null): InstallRequest => ({
  stamp: (copy?.stamp ?? 1) + 1,
  copy,
  marker,
  released: marker !== null,
  release: RELEASE,
});
async function failOver(to: CopyingMachine, stamp = 1): Promise<readonly unknown[]> {
  given(await to.copies.install('shop', take(given(await to.copies.newest('shop', stamp)))));
  return rowsOf(to.database);
}
const asideOf = ({ options }: CopyingMachine): readonly { state: string; path: string }[] =>
  readdirSync(join(options.directory, 'aside'))
    .filter((name) => name.endsWith('.json'))
    .map((name) => JSON.parse(readFileSync(join(options.directory, 'aside', name), 'utf8')));

test('a service moves there and back, and only its first home uploads a full copy', needs, async (t) => {
  const uploaded: string[] = [];
  const { a, b } = await region(t, {}, (bucket) => ({
    ...bucket,
    upload: (key, ...rest) => (uploaded.push(key), bucket.upload(key, ...rest)),
  }));
  await serve(a);
  for (const [stamp, from, to] of [
    [1, a, b],
    [2, b, a],
  ] as const) {
    given(await to.copies.follow('shop', stamp, 'close'));
    await until('the copy is current', () => to.copies.following('shop')?.state === 'current');
    add(from.database, stamp + 1);
    const copy = await finish(from, stamp);
    assert.equal(from.copies.sending('shop'), null);
    const installed = given(await to.copies.install('shop', take(copy, 'end')));
    assert.deepEqual([installed.mark, installed.fetched], [markOf(stamp + 1), true]);
    given(await to.copies.send('shop', stamp + 1, copy));
    given(await from.copies.setAside('shop', copy));
    assert.equal((await from.copies.mark('shop')).kind, 'absent');
    await until('the old data is proven', () => asideOf(from)[0]?.state === 'equal');
    await to.copied();
  }
  assert.deepEqual(await failOver(b, 3), [1, 2, 3]);
  assert.equal(uploaded.filter((key) => key.includes('/000000000000-')).length, 1);
  assert.deepEqual([...a.alarms, ...b.alarms, ...a.copies.kept(), ...b.copies.kept()], []);
});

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

test('a taker gets exactly the named position, though its follower has seen later ones', needs, async (t) => {
  const { a, b } = await region(t);
  await serve(a);
  const named = given(await b.copies.newest('shop', 1));
  add(a.database, 2);
  await a.copied();
  given(await b.copies.follow('shop', 1, 'warm'));
  await until('the copy is current', () => b.copies.following('shop')?.state === 'current');
  await b.restart();
  const unreleased = await b.copies.install('shop', take(named, 'end'));
  assert.equal(unreleased.ok || unreleased.refusal.code, 'copy-incomplete');
  assert.equal(existsSync(b.database), false);
  given(await b.copies.install('shop', take(named)));
  assert.deepEqual(rowsOf(b.database), [1]);
  assert.deepEqual(
    [
      given(await a.copies.reaches('shop', named)),
      given(await a.copies.reaches('shop', { ...named, positions: { main: 99 } })),
    ],
    [true, false],
  );
});

test('a new path shows nothing until it holds the whole source', needs, async (t) => {
  let copiesLeft = 1;
  const { a, b } = await region(t, {}, (bucket) => ({
    ...bucket,
    copy: (from, to) => (copiesLeft-- > 0 ? bucket.copy(from, to) : Promise.reject(new Error('it is away'))),
  }));
  await serve(a);
  const copy = await finish(a);
  given(await b.copies.install('shop', take(copy, 'end')));
  given(await b.copies.send('shop', 2, copy));
  await until('it is said', () => b.copies.sending('shop')?.problem === 'main: it is away');
  assert.deepEqual([b.copies.sending('shop')?.whole, (await a.copies.newest('shop', 2)).kind], [false, 'absent']);
  copiesLeft = Number.POSITIVE_INFINITY;
  await b.copied();
  assert.deepEqual(await failOver(a, 2), [1]);
});

test('a new path is begun once the program serves, and at once for a flush', needs, async (t) => {
  let [asked, copies] = [0, 0];
  const isArriving = () => ++asked > 0;
  const { a, b } = await region(t, { isArriving }, (bucket) => ({
    ...bucket,
    copy: (from, to) => (copies++, bucket.copy(from, to)),
  }));
  await serve(a);
  const copy = await finish(a);
  given(await b.copies.install('shop', take(copy, 'end')));
  given(await b.copies.send('shop', 2, copy));
  await until('it has asked again', () => asked > 1);
  assert.equal(copies, 0);
  await finish(b, 2);
  assert.deepEqual(await failOver(a, 2), [1]);
});

test('a home that cannot flush is refused in time, goes on, and later takes its own data again', needs, async (t) => {
  let isAway = false;
  const { a, b, fulls } = await region(t, {}, (bucket) => ({
    ...bucket,
    upload: (...words) => (isAway ? Promise.reject(new Error('it is away')) : bucket.upload(...words)),
  }));
  await serve(a);
  isAway = true;
  const refused = await a.copies.finish('shop', markOf(1, 'first'), 200);
  assert.equal(refused.ok || refused.refusal.code, 'copy-unfinished');
  isAway = false;
  given(await a.copies.send('shop', 1, null));
  add(a.database, 2);
  const copy = await finish(a);
  assert.equal(given(await a.copies.install('shop', take(copy, 'end'))).fetched, false);
  given(await a.copies.send('shop', 2, copy));
  await a.copied();
  assert.deepEqual(await failOver(b, 2), [1, 2]);
  assert.match((await fulls(2)).map(({ key }) => key).join(), /^[^,]*-000000000001-\d+$/);
});

test(
  'data that is not the source is kept until it is dismissed, and so is released data that differs',
  needs,
  async (t) => {
    const { a, b } = await region(t);
    await serve(a);
    const copy = await finish(a);
    add(b.database, 7);
    given(await b.copies.install('shop', take(copy, 'end')));
    await b.restart();
    const [kept] = b.copies.kept();
    assert.deepEqual(rowsOf(join(kept?.path ?? '', 'shop.db')), [7]);
    given(await b.copies.dismiss('shop'));
    assert.deepEqual([b.copies.kept(), existsSync(kept?.path ?? '')], [[], false]);
    add(a.database, 2);
    given(await a.copies.setAside('shop', copy));
    await until('it is said', () => a.alarms.length > 0);
    assert.deepEqual([a.alarms[0]?.code, a.copies.kept().length], ['copy-differs', 1]);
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

test(
  'files and two databases, one of them among the files, travel together; no store is no obstacle',
  needs,
  async (t) => {
    const stores = [
      { id: 'main', kind: 'sqlite', path: 'shop.db' },
      { id: 'index', kind: 'sqlite', path: 'media/index.db' },
      { id: 'media', kind: 'files', path: 'media' },
    ] as const;
    const { a, b } = await region(t, { stores });
    mkdirSync(join(a.root, 'media'));
    add(join(a.root, 'media/index.db'), 3);
    await serve(a);
    writeFileSync(join(a.root, 'media/photo'), 'bytes');
    const copy = await finish(a);
    given(await b.copies.install('shop', take(copy, 'end')));
    assert.deepEqual(
      [rowsOf(join(b.root, 'media/index.db')), readFileSync(join(b.root, 'media/photo'), 'utf8')],
      [[3], 'bytes'],
    );
    given(await a.copies.setAside('shop', copy));
    await until('the old data is proven', () => asideOf(a)[0]?.state !== 'unproven');
    assert.deepEqual([a.alarms, readdirSync(a.root)], [[], []]);

    const bare = await region(t, { stores: [] });
    given(await bare.b.copies.install('shop', take(await finish(bare.a), 'end')));
    given(await bare.b.copies.send('shop', 2, null));
    assert.deepEqual(
      [given(await bare.b.copies.mark('shop')), bare.b.copies.sending('shop')?.whole],
      [markOf(2), true],
    );
  },
);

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

test('files that are copied at intervals are not late, and catch up before a release', needs, async (t) => {
  const { a } = await region(t, { stores: [{ id: 'uploads', kind: 'files', path: 'uploads' }] });
  given(await a.copies.send('shop', 1, null));
  await until('the next copy is planned', () => (a.copies.sending('shop')?.dueMs ?? 0) > Date.now() + 600_000);
  mkdirSync(join(a.root, 'uploads'));
  writeFileSync(join(a.root, 'uploads/photo'), 'new');
  a.copies.hasten?.('shop');
  await until('the file is stored', () => a.copies.sending('shop')?.positions['uploads'] === 2);
});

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
