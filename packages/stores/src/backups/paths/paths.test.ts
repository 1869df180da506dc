import assert from 'node:assert/strict';
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { type LaunchContract, PROJECT_STORE, type StateContract } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import { removeTree, SQLITE_HEADER } from '@idunn/kernel/ownership';
import { firstIdOf, RESTING } from '@idunn/system/user/id-range';
import { packExact } from '../../exact/pack.ts';
import { describeTree, plantOddTree } from '../../exact/testing/trees.ts';
import { placesFile } from '../../outside/places.ts';
import { finishExchange, isRestoredBy, isRestoring } from '../../sqlite-lease/exchange.ts';
import { FACTS, STATE } from '../testing/state.ts';
import { writeArchive } from '../write-archive.ts';
import { addMissing, beginSwap, besideIn, draftIn, finishSwap, keptIn, placeBeside, unfinishedSwap } from './place.ts';
import { UNKNOWN_IMAGE } from './servers.ts';
import { browseBackup, type StageOrders, stagePath } from './stage.ts';

type Files = Readonly<Record<string, string>>;

const PROJECT = {
  ...STATE,
  schema: 'v1',
  stores: [PROJECT_STORE],
  project: { unprotected: [] },
} as unknown as StateContract;
const NO_ROOT = process.geteuid?.() !== 0 && 'it needs root';
const SHOP: Files = {
  'volumes/uploads/2027/a b é.jpg': 'photo',
  'volumes/uploads/2027/b.jpg': 'other',
  'volumes/uploads/app.sqlite': `${SQLITE_HEADER}old`,
  'volumes/uploads/app.sqlite-wal': 'old log',
  'volumes/pg/PG_VERSION': '15\n',
  'volumes/pg/global/pg_control': 'control',
  'volumes/pg/pg_wal/archive_status/ready': '',
  'files/media/logo.png': 'logo',
  'beside/1/2/files/note': 'note',
  'beside/home/music/song': 'song',
  'plain/compose.yaml': 'Idunn’s own',
};

function plant(top: string, files: Files): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(top, path)), { recursive: true });
    writeFileSync(join(top, path), text);
  }
}

/** A state with these files, and a backup of it. */
async function backedUp(t: TestContext, files: Files, { kind = PROJECT, more = (_data: string): void => {} } = {}) {
  const home = mkdtempSync(join(tmpdir(), 'idunn paths '));
  t.after(() => removeTree(home));
  const [root, file] = [join(home, 'root'), join(home, 'backup.tar.gz')];
  const state = { ...kind, root };
  const data = kind === PROJECT ? join(root, PROJECT_STORE.path) : root;
  plant(data, files);
  more(data);
  writeFileSync(file, '');
  await (kind === PROJECT ? packExact : writeArchive)(root, file, { ...FACTS, stores: [...state.stores] });
  const source = { file, state, lists: join(home, 'lists') };
  const browse = (path?: string, query = {}) =>
    browseBackup({ ...source, query: { offset: 0, limit: 99, ...(path && { path }), ...query } });
  const stage = (path: string, mode: StageOrders['mode']) =>
    stagePath({ ...source, launch: {} as LaunchContract, path, mode, draft: draftIn(state, 'one') });
  async function replace(path: string, after?: () => void): Promise<void> {
    const { paths, images } = must(await stage(path, 'replace'));
    const swap = { id: 'one', paths, images };
    beginSwap(state, swap);
    finishSwap(state, swap, after);
  }
  const read = (path: string): string => readFileSync(join(data, path), 'utf8');
  return { home, file, state, data, browse, stage, replace, read };
}

const reasonOf = (outcome: Outcome<unknown>): string =>
  outcome.ok ? 'accepted' : `${outcome.refusal.reason} ${outcome.refusal.remedy}`;

test('a backup is listed in the names of the compose file, with what is missing now', async (t) => {
  const { browse, data } = await backedUp(t, SHOP);
  rmSync(join(data, 'volumes/uploads/2027/b.jpg'));
  const listed = async (path?: string, query = {}) =>
    must(await browse(path, query)).entries.map(
      (one) => `${one.type} ${one.path} ${one.files}${one.isMissing ? '!' : ''}`,
    );
  assert.deepEqual(await listed(), [
    'volume pg 3',
    'volume uploads 4',
    'folder ../files 1',
    'folder ~/music 1',
    'folder ./media 1',
  ]);
  assert.deepEqual(await listed('uploads//2027/'), ['file uploads/2027/a b é.jpg 1', 'file uploads/2027/b.jpg 1!']);
  assert.deepEqual(await listed('uploads/2027', { search: 'É' }), ['file uploads/2027/a b é.jpg 1']);
  assert.deepEqual(await listed('uploads/2027', { offset: 1 }), ['file uploads/2027/b.jpg 1!']);
  for (const name of ['./media', 'media']) assert.deepEqual(await listed(name), ['file ./media/logo.png 1']);
  assert.deepEqual(await listed('./../files'), ['file ../files/note 1']);
  for (const name of ['.', '/etc', 'uploads/../../plain', '../../../../plain', '../../../home', './uploads'])
    assert.match(reasonOf(await browse(name)), /The backup has no .* begins with one of: /, name);
  assert.match(reasonOf(await browse('uploads/2027/c.jpg')), /It has uploads\/2027\./);
});

test('a path that a volume lacks is not taken from the mounted folder of the same name', async (t) => {
  const { browse, stage } = await backedUp(t, { 'volumes/data/a': 'a', 'files/data/b': 'b' });
  assert.match(reasonOf(await stage('data/b', 'replace')), /The backup has no data\/b\. It has data\./);
  assert.equal(must(await browse('./data/b')).entry?.path, './data/b');
});

test('only a plain path that is gone comes back without a stop, and no part of a database ever does', async (t) => {
  const { browse, data } = await backedUp(t, SHOP);
  async function wayOf(path: string): Promise<string | undefined> {
    const { inPlace } = must(await browse(path));
    return inPlace?.kind === 'refused' ? inPlace.refusal.remedy.split('.  ')[0] : inPlace?.kind;
  }
  assert.equal(await wayOf('uploads/2027/b.jpg'), 'replace');
  for (const path of ['uploads/2027', 'uploads/app.sqlite', 'pg/global'])
    rmSync(join(data, 'volumes', path), { recursive: true });
  rmSync(join(data, 'files/media'), { recursive: true });
  const ways = await Promise.all(['uploads/2027/b.jpg', 'uploads/app.sqlite', './media/logo.png', 'pg'].map(wayOf));
  assert.deepEqual(ways, ['add', 'replace', 'replace', 'replace']);
  assert.match((await wayOf('pg/global/pg_control')) ?? '', /^Restore all of pg instead/);
  assert.match((await wayOf('uploads/app.sqlite-wal')) ?? '', /^Restore all of uploads\/app\.sqlite instead/);
  plant(data, { 'volumes/uploads/WiredTiger': 'a database that came after the backup' });
  assert.match((await wayOf('uploads/2027/b.jpg')) ?? '', /^Restore all of uploads instead/);
});

test('another version of PostgreSQL, half a server, another schema and a lease are refused', async (t) => {
  const { stage, data } = await backedUp(t, { ...SHOP, 'volumes/wal/archive_status/ready': '' });
  plant(data, { 'volumes/pg/PG_VERSION': '17\n' });
  assert.match(reasonOf(await stage('pg', 'replace')), /PostgreSQL 15, and 17 runs now/);
  assert.match(reasonOf(await stage('wal', 'replace')), /only some files of a PostgreSQL server/);
  const files = { 'app.db': 'encrypted', 'uploads/a': 'a' };
  assert.match(reasonOf(await (await backedUp(t, files, { kind: STATE })).stage('app.db', 'replace')), /schema v1/);
  const managed = await backedUp(t, files, { kind: { ...STATE, schema: 'v1', lease: 'rows' } });
  assert.match(reasonOf(await managed.stage('app.db', 'replace')), /holds the lease/);
  assert.equal(reasonOf(await managed.stage('uploads', 'replace')), 'accepted');
});

test('after the restore of a server, the ledger names the image that has used those files', async (t) => {
  const [ofPg, ofOther] = [{ 'volumes/pg': 'bookworm' }, { 'volumes/other': 'bookworm' }];
  const live = { volumes: ['volumes/pg'], postgresImages: { 'volumes/pg': 'alpine', 'volumes/other': 'alpine' } };
  for (const [ledger, image] of [
    [{ postgresImages: { ...ofPg, ...ofOther } }, 'bookworm'],
    [{ postgresImages: ofPg, wrongIndexes: { 'volumes/pg': {} } }, UNKNOWN_IMAGE],
    [{}, UNKNOWN_IMAGE],
  ] as const) {
    const { data, replace, read } = await backedUp(t, { ...SHOP, 'project.json': JSON.stringify(ledger) });
    plant(data, { 'project.json': JSON.stringify(live) });
    await replace('pg');
    const postgresImages = { ...live.postgresImages, 'volumes/pg': image };
    assert.deepEqual(JSON.parse(read('project.json')), { ...live, postgresImages });
  }
});

test('the restore of a server makes its failed rebuild of indexes due again', async (t) => {
  const failed = { service: 'db', reason: 'Duplicates.', hasFailed: true };
  const postgresImages = { 'volumes/pg': 'alpine', 'volumes/other': 'alpine' };
  const wrongIndexes = { 'volumes/pg': failed, 'volumes/other': failed };
  const { data, replace, read } = await backedUp(t, { ...SHOP, 'project.json': JSON.stringify({ postgresImages }) });
  plant(data, { 'project.json': JSON.stringify({ postgresImages, wrongIndexes }) });
  await replace('pg');
  assert.deepEqual(JSON.parse(read('project.json')).wrongIndexes, {
    'volumes/pg': { ...failed, hasFailed: false },
    'volumes/other': failed,
  });
});

test('a server that reads another folder now is refused', async (t) => {
  const ledger = (directory: string, image: string): Files => ({
    'project.json': JSON.stringify({ postgresImages: { [directory]: image } }),
  });
  const { data, stage } = await backedUp(t, { ...SHOP, ...ledger('volumes/pg', 'bookworm') });
  rmSync(join(data, 'volumes/pg/PG_VERSION'));
  plant(data, ledger('volumes/pg/18/docker', 'trixie'));
  assert.match(reasonOf(await stage('pg', 'replace')), /PostgreSQL 15, and the present server would not find it/);
});

test('a volume comes back exactly, its present files are kept, and no other volume changes', async (t) => {
  const more = (data: string) => plantOddTree(join(data, 'volumes/odd'));
  const { state, data, replace, read } = await backedUp(t, SHOP, { more });
  const volume = join(data, 'volumes/odd');
  const before = describeTree(volume);
  rmSync(join(volume, 'db'), { recursive: true });
  plant(data, { 'volumes/odd/newer': 'newer', 'volumes/uploads/2027/b.jpg': 'changed since' });
  const ruined = describeTree(volume);
  await replace('odd');
  assert.deepEqual(describeTree(volume), before);
  assert.deepEqual(describeTree(join(keptIn(state, 'one'), 'odd')), ruined);
  assert.equal(read('volumes/uploads/2027/b.jpg'), 'changed since');
});

test('a copy beside the data has a hard link’s content, though its first name lies elsewhere', async (t) => {
  const { state, data, stage } = await backedUp(t, {}, { more: (top) => plantOddTree(join(top, 'volumes/odd')) });
  const before = describeTree(data);
  const location = placeBeside(state, { id: 'one', paths: must(await stage('odd/one', 'beside')).paths });
  assert.deepEqual([readFileSync(location, 'utf8'), statSync(location).nlink], ['linked', 1]);
  assert.deepEqual([readdirSync(besideIn(state, 'one')), describeTree(data)], [['one'], before]);
});

test('missing files come back, and no newer file and no database changes', async (t) => {
  const { state, data, stage, read } = await backedUp(t, { ...SHOP, 'volumes/uploads/race': 'old' });
  for (const path of ['2027/b.jpg', 'race', 'app.sqlite-wal']) rmSync(join(data, 'volumes/uploads', path));
  plant(data, { 'volumes/uploads/2027/a b é.jpg': 'edited', 'volumes/uploads/2027/new': 'new' });
  assert.match(String(must(await stage('uploads', 'missing')).warnings), /databases in uploads were left/);
  plant(data, { 'volumes/uploads/race': 'written meanwhile' });
  addMissing(state, 'one');
  const texts = ['2027/a b é.jpg', '2027/b.jpg', '2027/new', 'race'].map((path) => read(`volumes/uploads/${path}`));
  assert.deepEqual(texts, ['edited', 'other', 'new', 'written meanwhile']);
  assert.ok(!existsSync(join(data, 'volumes/uploads/app.sqlite-wal')));
});

test('a link in the live data is not followed, also if it appears after the check', async (t) => {
  const { home, state, data, stage, replace } = await backedUp(t, SHOP);
  const [folder, outside] = [join(data, 'volumes/uploads/2027'), join(home, 'outside')];
  plant(outside, { 'a b é.jpg': 'not the service’s' });
  rmSync(join(folder, 'b.jpg'));
  must(await stage('uploads/2027/b.jpg', 'missing'));
  rmSync(folder, { recursive: true });
  symlinkSync(outside, folder);
  addMissing(state, 'one');
  await removeTree(draftIn(state, 'one'));
  for (const mode of ['missing', 'replace'] as const)
    assert.match(reasonOf(await stage('uploads/2027/b.jpg', mode)), /uploads\/2027 is now a link/);
  await replace('uploads/2027');
  assert.deepEqual([readdirSync(outside), readdirSync(folder)], [['a b é.jpg'], ['a b é.jpg', 'b.jpg']]);
});

test('I6: after a death at any step nothing starts on a mixed database, and a repeat finishes', async (t) => {
  const present = { 'volumes/uploads/app.sqlite': 'new', 'volumes/uploads/app.sqlite-shm': 'new index' };
  for (let steps = 0, hasDied = true; hasDied; steps += 1) {
    const { state, data, replace, read } = await backedUp(t, SHOP);
    plant(data, present);
    let left = steps;
    hasDied = await replace('uploads/app.sqlite', () => assert.ok(left-- > 0)).then(
      () => false,
      () => true,
    );
    assert.equal(isRestoring(state), hasDied);
    if (hasDied) finishSwap(state, unfinishedSwap(state) ?? assert.fail());
    assert.deepEqual(readdirSync(join(data, 'volumes/uploads')), ['2027', 'app.sqlite', 'app.sqlite-wal']);
    assert.deepEqual(readdirSync(keptIn(state, 'one')), ['app.sqlite', 'app.sqlite-shm', 'app.sqlite-wal']);
    assert.ok(read('volumes/uploads/app.sqlite').endsWith('old') && isRestoredBy(state, 'one') && !isRestoring(state));
    assert.ok(hasDied || steps > 5, `only ${steps} steps`);
  }
});

test('an exchange clears an unfinished swap, and moves no store for it', async (t) => {
  const { state, replace, read } = await backedUp(t, SHOP);
  await assert.rejects(
    replace('pg', () => assert.fail('dies')),
    /dies/,
  );
  assert.equal(must(finishExchange(state, { id: 'two', keepsOld: false })), false);
  assert.deepEqual(
    [isRestoring(state), read('files/media/logo.png'), readdirSync(keptIn(state, 'one'))],
    [false, 'logo', ['pg']],
  );
});

test('a backup that was damaged after it was listed restores nothing', async (t) => {
  const { file, browse, stage } = await backedUp(t, SHOP);
  must(await browse());
  truncateSync(file, statSync(file).size - 40);
  assert.match(reasonOf(await stage('~/music', 'beside')), /not an intact backup/);
});

test('a file of a service with a recipe gets its present user or range of ids', { skip: NO_ROOT }, async (t) => {
  const first = firstIdOf(900);
  for (const [liveOwner, expected] of [
    [900, 900],
    [first + 7, first + 33],
  ] as const) {
    const more = (root: string) => chownSync(join(root, 'uploads/a'), RESTING + 33, RESTING + 33);
    const { state, data, stage } = await backedUp(t, { 'uploads/a': 'a' }, { kind: STATE, more });
    rmSync(join(data, 'uploads/a'));
    chownSync(join(data, 'uploads'), liveOwner, liveOwner);
    must(await stage('uploads/a', 'missing'));
    addMissing(state, 'one');
    const { uid, gid, nlink } = statSync(join(data, 'uploads/a'));
    assert.deepEqual([uid, gid, nlink], [expected, expected, 1]);
  }
});

test('a folder of the machine is named by its path, and gets its missing files back where it lies', async (t) => {
  const { home, state, data, browse, stage } = await backedUp(t, {
    'outside/%2Fsrv%2Fapp/a/gone': 'back',
    'outside/%2Fsrv%2Fapp/a/changed': 'old',
    'outside/media/song': 'song',
  });
  rmSync(join(data, 'outside'), { recursive: true });
  const source = join(home, 'app');
  plant(source, { 'a/changed': 'new' });
  writeFileSync(placesFile(state), JSON.stringify([{ name: '/srv/app', source }]));
  const listed = async (path?: string) =>
    must(await browse(path)).entries.map((one) => `${one.path}${one.isMissing ? '!' : ''}`);
  assert.deepEqual(await listed(), ['/srv/app', 'media!']);
  assert.deepEqual(await listed('/srv/app/a/'), ['/srv/app/a/changed', '/srv/app/a/gone!']);
  assert.match(reasonOf(await stage('media/song', 'replace')), /does not back up now.*--beside/);
  must(await stage('/srv/app', 'missing'));
  addMissing(state, 'one');
  const read = (name: string): string => readFileSync(join(source, 'a', name), 'utf8');
  assert.deepEqual([read('gone'), read('changed'), readdirSync(data)], ['back', 'new', []]);
});
