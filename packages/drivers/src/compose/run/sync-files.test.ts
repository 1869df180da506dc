import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { SQLITE_HEADER } from '@idunn/kernel/ownership';
import { changesOf } from './merge.ts';
import { checkMounts } from './mounts.ts';
import { displacedBy, syncFiles } from './sync-files.ts';
import { resolveInTree } from './tracked.ts';

function put(root: string, files: Record<string, string>): string {
  for (const [path, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true });
    fs.writeFileSync(join(root, path), text);
  }
  return root;
}

function bench(t: TestContext) {
  const root = fs.mkdtempSync(join(tmpdir(), 'idunn-sync-'));
  t.after(() => fs.rmSync(root, { recursive: true }));
  const placement = { target: 'shop', name: 'n', data: join(root, 'data'), privateDirectory: root, isCopy: true };
  const files = join(placement.data, 'files');
  fs.mkdirSync(placement.data);
  const sync = (release: Record<string, string>, roots = ['']) =>
    syncFiles({ placement, tree: put(fs.mkdtempSync(join(root, 'tree-')), release), roots, id: 'one' });
  const read = (path: string) => (fs.existsSync(join(files, path)) ? fs.readFileSync(join(files, path), 'utf8') : null);
  return { root, placement, files, sync, read };
}

test('tracked files follow the release, and what containers wrote stays', async (t) => {
  const { files, sync, read } = bench(t);
  await sync({ 'app.py': '1', 'old/a': '1', 'up/.gitkeep': '', notes: '1', 'swap/a': '1' });
  put(files, { 'up/photo': 'p', notes: 'edited' });
  assert.deepEqual(await sync({ 'app.py': '2', notes: '1', swap: 'file' }), []);
  assert.deepEqual(['app.py', 'up/photo', 'notes', 'old', 'swap'].map(read), ['2', 'p', 'edited', null, 'file']);
  assert.deepEqual(
    ['app.py', 'up'].map((path) => fs.statSync(join(files, path)).mode & 0o777),
    [0o644, 0o755],
  );
});

test('a conflict loses nothing, and never replaces a database', async (t) => {
  const { files, sync, read } = bench(t);
  await sync({ conf: '1', db: `${SQLITE_HEADER}seed`, dropped: '1' });
  put(files, { conf: 'edited', db: `${SQLITE_HEADER}live`, dropped: 'edited' });
  assert.equal((await sync({ conf: '2', db: `${SQLITE_HEADER}newer seed` })).length, 2);
  assert.deepEqual(['conf', '../conflicts/one/conf', 'db', 'dropped'].map(read), [
    '2',
    'edited',
    `${SQLITE_HEADER}live`,
    'edited',
  ]);
});

test('only a file that a container has changed, and that the release would replace, is asked about', async (t) => {
  const { root, placement, files, sync, read } = bench(t);
  await sync({ 'data/db.json': '[]', same: '1', untouched: '1', dropped: '1', db: `${SQLITE_HEADER}seed` });
  put(files, { 'data/db.json': '["order"]', same: 'edited', dropped: 'edited', db: `${SQLITE_HEADER}live` });
  const next = { 'data/db.json': '[ ]', same: '1', untouched: '2', db: `${SQLITE_HEADER}newer`, 'new/file': '1' };
  assert.deepEqual(await displacedBy({ placement, tree: put(join(root, 'next'), next), roots: [''] }), [
    'data/db.json',
  ]);
  assert.deepEqual(['data/db.json', 'untouched', 'new'].map(read), ['["order"]', '1', null]);
});

test('a link that a container planted is neither written through nor mounted', async (t) => {
  const { root, placement, files, sync, read } = bench(t);
  const outside = put(join(root, 'outside'), { a: 'theirs', b: '1' });
  await sync({ 'conf/a': '1', 'conf/b': '1' });
  fs.rmSync(join(files, 'conf'), { recursive: true });
  fs.symlinkSync(outside, join(files, 'conf'));
  const checked = await Promise.all(
    ['files/conf', 'files/conf/a', 'volumes/db'].map((one) => checkMounts(placement, [one])),
  );
  assert.deepEqual(
    checked.map((one) => one.ok || one.refusal.code),
    ['compose-mount-unsafe', 'compose-mount-unsafe', 'compose-volume-gone'],
  );
  await sync({ 'conf/a': '2' });
  assert.deepEqual(['conf/a', '../../outside/a', '../../outside/b'].map(read), ['2', 'theirs', '1']);
});

test('a file at which a mount begins comes back if it was deleted', async (t) => {
  const { files, sync, read } = bench(t);
  await sync({ 'nginx.conf': '1', other: '1' }, ['nginx.conf']);
  fs.rmSync(join(files, 'nginx.conf'));
  await sync({ 'nginx.conf': '1', other: '1' }, ['nginx.conf']);
  assert.deepEqual(['nginx.conf', 'other'].map(read), ['1', null]);
});

test('a writable upload keeps what a container wrote, until the upload changes too', async (t) => {
  const { root, placement, files, read } = bench(t);
  const { uid, gid } = fs.statSync(root);
  const sync = (text: string) => {
    const upload = { content: Buffer.from(text), mode: { kind: 'file', uid, gid, mode: 0o600 } } as const;
    const writableUploads = new Map([['conf/app.yml', upload]]);
    return syncFiles({ placement, tree: join(root, 'tree'), roots: ['conf'], writableUploads, id: 'one' });
  };
  put(files, { 'conf/app.yml': '' });
  assert.deepEqual(await sync('first'), [], 'the mount point of a read-only upload is no conflict');
  put(files, { 'conf/app.yml': 'saved' });
  assert.deepEqual([await sync('first'), read('conf/app.yml')], [[], 'saved']);
  assert.match((await sync('second')).join(), /^conf\/app\.yml changed in your folder and in a container/);
  assert.deepEqual(['conf/app.yml', '../conflicts/one/conf/app.yml'].map(read), ['second', 'saved']);
  assert.equal(fs.statSync(join(files, 'conf/app.yml')).mode & 0o777, 0o600);
});

test('a sync that was cut short is turned back for the earlier release', () => {
  const manifest = new Map([
    ['a', ['file:1', 'file:2']],
    ['added', [null, 'file:2']],
  ]);
  const changes = changesOf(manifest, new Map([['a', 'file:1']]), ['']);
  assert.deepEqual(
    changes.map(({ path, wanted }) => `${path} ${wanted}`),
    ['a file:1', 'added null'],
  );
});

test('tracked links are followed only inside the tree', (t) => {
  const tree = put(bench(t).root, { 'real/a': '' });
  for (const [name, to] of Object.entries({ in: 'real', up: '..', far: '/etc', loop: 'loop' })) {
    fs.symlinkSync(to, join(tree, name));
  }
  assert.deepEqual(
    ['in/new', 'up/x', 'far', 'loop'].map((path) => resolveInTree(tree, path)),
    ['real/new', null, null, null],
  );
});
