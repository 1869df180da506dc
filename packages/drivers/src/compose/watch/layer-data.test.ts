import assert from 'node:assert/strict';
import { linkSync, mkdirSync, writeFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { SQLITE_HEADER } from '@idunn/kernel/ownership';
import { fakeContainer } from '../testing/fake-container.ts';
import { dataIn, dataInLayer } from './layer-data.ts';

const [BUILT, STARTED, LATER, RESTARTED] = [1_000, 2_000, 3_000, 4_000];
type Files = Readonly<Record<string, number>>;

/** Both lists give each file's time in seconds. Returns the places, with a slash after each directory. */
async function found(t: TestContext, written: Files, image: Files = {}): Promise<readonly string[]> {
  const top = await mkdtemp(join(tmpdir(), 'layer-'));
  t.after(() => rm(top, { recursive: true }));
  for (const [layer, files] of Object.entries({ upper: written, lower: image })) {
    for (const [path, seconds] of Object.entries(files)) {
      const file = join(top, layer, path);
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, path.endsWith('/notes') ? SQLITE_HEADER : 'text');
      await utimes(file, seconds, seconds);
    }
  }
  const facts = {
    given: ['/data'],
    workingDirectory: '/app',
    createdMs: STARTED * 1_000,
    startedMs: RESTARTED * 1_000,
  };
  const places = await dataIn([join(top, 'upper'), join(top, 'lower')], facts, t.signal);
  return places.map(({ path, isFile }) => (isFile ? path : `${path}/`));
}

test('uploads and databases are data', async (t) => {
  const written = {
    '/app/db.sqlite3': STARTED,
    '/app/prisma/dev.db': LATER,
    '/app/public/avatars/1.png': LATER,
    '/app/public/uploads/2027/01/a': STARTED,
    '/app/public/uploads/b.txt': STARTED,
    '/home/node/.app/notes': STARTED,
    '/srv/pg/PG_VERSION': STARTED,
    '/srv/pg/base/1/PG_VERSION': STARTED,
  };
  assert.deepEqual(await found(t, written, { '/app/prisma/schema.prisma': BUILT, '/app/prisma/dev.db': BUILT }), [
    '/app/db.sqlite3',
    '/app/prisma/dev.db',
    '/app/public/avatars/',
    '/app/public/uploads/',
    '/home/node/.app/',
    '/srv/pg/',
  ]);
});

test('assets that an entry script collects late are no data, but whatever else lies beside them is', async (t) => {
  const image = { '/usr/lib/core/static/logo.png': BUILT, '/usr/lib/core/static/data/words.json': BUILT };
  const collected = {
    '/app/static/core/img/logo.png': LATER,
    '/app/static/core/img/logo.1a2b3c.png': LATER,
    '/app/static/core/data/words.json': LATER,
    '/app/static/core/data/words.json.gz': LATER,
    '/app/static/core/core.css': LATER,
  };
  assert.deepEqual(await found(t, collected, image), []);
  const own = { '/app/static/avatars/ada.png': LATER, '/app/static/db/app.db': LATER, '/app/static/uploads/a': LATER };
  assert.deepEqual(await found(t, { ...collected, ...own }, image), [
    '/app/static/avatars/',
    '/app/static/db/',
    '/app/static/uploads/',
  ]);
});

test('without an overlay, only pictures that came with the scripts count as collected', async (t) => {
  const files = { '/app/static/a.css': 'text', '/app/static/files/logo.png': 'text', '/app/static/db/a.db': 'rows' };
  const { context } = await fakeContainer(t, { files });
  assert.deepEqual(await dataInLayer(context, 'shop', 'c1'), {
    ok: true,
    value: [{ path: '/app/static/db', isFile: false }],
  });
});

test('a later search opens only the files that have changed, or that hold data', async (t) => {
  const upper = await mkdtemp(join(tmpdir(), 'layer-'));
  t.after(() => rm(upper, { recursive: true }));
  for (const name of ['first', 'other']) writeFileSync(join(upper, name), name === 'first' ? SQLITE_HEADER : 'text');
  const facts = { given: [], workingDirectory: '/app', createdMs: 0, startedMs: 0 };
  const search = async () => (await dataIn([upper], facts, t.signal)).map(({ path }) => path);
  assert.deepEqual(await search(), ['/first']);
  writeFileSync(join(upper, 'other'), SQLITE_HEADER);
  assert.deepEqual(await search(), ['/first', '/other']);

  // After a search that seems to come later than every write, a file is found only if it was opened again.
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 3_600_000 });
  writeFileSync(join(upper, 'other'), 'text');
  await search();
  writeFileSync(join(upper, 'other'), SQLITE_HEADER);
  assert.deepEqual(await search(), ['/first']);
});

test('what ordinary images write is no data', async (t) => {
  const paths = [
    '/app/.next/cache/images/a.webp',
    '/app/celerybeat-schedule.db',
    '/app/public/build/logo.png',
    '/app/staticfiles/admin/img/icon.png',
    '/app/storage/framework/views/1a2b.php',
    '/app/storage/logs/laravel.log',
    '/app/data/__pycache__/a.pyc',
    '/config/caddy/autosave.json',
    '/data/in-a-volume.db',
    '/etc/nginx/conf.d/default.conf',
    '/root/.local/share/caddy/instance.uuid',
    '/root/.pki/nssdb/cert9.db',
    '/tmp/uploads/part',
    '/usr/local/lib/python3.13/site-packages/pkg/data/words.txt',
    '/usr/share/nginx/html/env.js',
    '/var/cache/nginx/proxy_temp/1',
    '/var/lib/rpm/rpmdb.sqlite',
  ];
  assert.deepEqual(await found(t, Object.fromEntries(paths.map((path) => [path, LATER]))), []);
});

test('neither is what the entry script copies, or only gives another owner', async (t) => {
  const image = { '/app/data/countries.json': BUILT };
  assert.deepEqual(await found(t, { ...image, '/var/www/html/logo.png': STARTED }, image), []);
});

test('settings are data if the app has changed them while it ran', async (t) => {
  const written = {
    '/app/config/users.yaml': LATER,
    '/app/package-lock.json': LATER,
    '/config/app.json': LATER,
    '/opt/kafka/config/first.yaml': STARTED + 5,
    '/root/.config/configstore/update-notifier.json': LATER,
    '/usr/share/nginx/html/config.json': RESTARTED + 5,
  };
  assert.deepEqual(await found(t, written, { '/app/config/default.yaml': BUILT }), [
    '/app/config/users.yaml',
    '/config/',
  ]);
});

test('uploads are found behind any number of other files', async (t) => {
  const upper = await mkdtemp(join(tmpdir(), 'layer-'));
  t.after(() => rm(upper, { recursive: true }));
  mkdirSync(join(upper, 'app/public/uploads'), { recursive: true });
  writeFileSync(join(upper, 'app/public/uploads/photo'), 'text');
  writeFileSync(join(upper, 'empty'), '');
  for (let number = 0; number <= 20_000; number++) linkSync(join(upper, 'empty'), join(upper, `app/${number}`));
  const facts = { given: [], workingDirectory: '/app', createdMs: 0, startedMs: 0 };
  assert.deepEqual(await dataIn([upper], facts, t.signal), [{ path: '/app/public/uploads', isFile: false }]);
});

test('without an overlay, a file’s archive tells whether it is data', async (t) => {
  const files = {
    '/app/notes': SQLITE_HEADER + 'rows'.repeat(100_000),
    '/app/state': 'text',
    '/app/node_modules/a/data/words': 'text',
    '/srv/media/empty': '',
    '/srv/uploads/1a2b': 'photo',
  };
  const { context, downloads } = await fakeContainer(t, { files });
  const value = [
    { path: '/app/notes', isFile: true },
    { path: '/srv/uploads', isFile: false },
  ];
  assert.deepEqual(await dataInLayer(context, 'shop', 'c1'), { ok: true, value });
  assert.equal(downloads.length, 4);
});

test('a search that Docker fails does not say that there is no data', async (t) => {
  const { context } = await fakeContainer(t, { files: { '/srv/uploads/1a2b': 'photo' }, failing: /changes$/ });
  assert.equal((await dataInLayer(context, 'shop', 'c1')).ok, false);
});
