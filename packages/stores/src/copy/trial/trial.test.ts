import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { DEFAULT_COPY_LIMIT_BYTES, type LaunchContract, type StateContract } from '@idunn/config';
import { ok, systemTimers } from '@idunn/kernel';
import { mayOverlay, mountsBelow } from './overlays.ts';
import { onTrialCopy, removeTrialCopy, type TrialCopy } from './trial-copy.ts';

const STORES = [
  { id: 'db', kind: 'sqlite', path: 'app.db' },
  { id: 'uploads', kind: 'files', path: 'uploads' },
] as const;
const IS_ROOT = process.getuid?.() === 0;

/** A state, on a file system of its own if `disk` names one. */
function place(t: TestContext, disk?: string) {
  const top = mkdtempSync(join(tmpdir(), 'idunn-t-'));
  const [volume, root, directory] = [join(top, 'volume'), join(top, 'volume/state'), join(top, 'rehearsals/one')];
  mkdirSync(volume);
  if (disk !== undefined) {
    execFileSync('truncate', ['--size=1G', join(top, 'image')]);
    execFileSync(`mkfs.${disk}`, ['-q', join(top, 'image')], { stdio: 'ignore' });
    execFileSync('mount', ['-o', 'loop', join(top, 'image'), volume]);
  }
  t.after(() => {
    if (disk !== undefined) execFileSync('umount', ['--lazy', volume]);
    rmSync(top, { recursive: true });
  });
  mkdirSync(join(root, 'uploads'), { recursive: true });
  const copy = async (limitBytes: number): Promise<TrialCopy> => {
    await removeTrialCopy(directory);
    const state = { root, stores: STORES, lease: 'file' } as unknown as StateContract;
    const request = { target: 'shop', state, launch: {} as LaunchContract, limitBytes, runs: null, directory };
    const context = { activation: 'none', timers: systemTimers, signal: t.signal };
    const overlayUse = { isAllowed: true, note: () => assert.fail('an unconfined program got an overlay') };
    const made = await onTrialCopy({ ...request, confinement: 'nothing', overlayUse }, context, async (one) => ok(one));
    return made.ok ? made.value : assert.fail(made.refusal.reason);
  };
  return { top, volume, root, directory, file: join(root, 'app.db'), copy };
}

const valueOf = (database: DatabaseSync, query: string): unknown =>
  Object.values(database.prepare(query).get() ?? {})[0];

async function writerOn(t: TestContext, file: string) {
  const script = fileURLToPath(new URL('../testing/pair-writer.ts', import.meta.url));
  const writer = spawn(process.execPath, [script, file], { stdio: ['pipe', 'pipe', 'inherit'] });
  t.after(() => writer.kill('SIGKILL'));
  await once(writer.stdout, 'data');
  return writer;
}

for (const mode of ['wal', 'delete']) {
  test(`past the limit a copy has the whole schema and the small tables (journal: ${mode})`, async (t) => {
    const { file, copy } = place(t);
    using live = new DatabaseSync(file);
    live.exec(`PRAGMA journal_mode = ${mode}; PRAGMA user_version = 7;
      CREATE TABLE "odd ""name" (key TEXT PRIMARY KEY, n, twice AS (n * 2)) WITHOUT ROWID;
      CREATE TABLE versions (name); CREATE INDEX by_name ON versions (name);
      CREATE TABLE orders (id INTEGER PRIMARY KEY AUTOINCREMENT, text);
      CREATE TABLE refunds (paid REFERENCES orders); CREATE VIEW newest AS SELECT max(name) FROM versions;
      CREATE VIRTUAL TABLE search USING fts5 (text); CREATE VIRTUAL TABLE help USING fts5 (text);
      INSERT INTO "odd ""name" VALUES ('a', 2); INSERT INTO versions (rowid, name) VALUES (9, 'v1');
      WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < 20000)
      INSERT INTO orders SELECT id, 'order' FROM n;
      INSERT INTO refunds VALUES (1); INSERT INTO search SELECT text FROM orders; INSERT INTO help VALUES ('ask us');
      CREATE TRIGGER never AFTER INSERT ON versions BEGIN SELECT raise(FAIL, 'triggered'); END`);
    const { path, warnings } = await copy(200_000);
    assert.match(warnings.join(), /no rows of orders, refunds, search\./);
    using small = new DatabaseSync(join(path, 'app.db'));
    const same = [
      'SELECT group_concat(sql ORDER BY name) FROM sqlite_schema',
      'SELECT twice FROM "odd ""name"',
      'SELECT rowid FROM versions',
      'SELECT * FROM newest',
      'SELECT seq FROM sqlite_sequence',
      "SELECT text FROM help ('ask')",
      ...['user_version', 'journal_mode', 'integrity_check', 'foreign_key_check'].map((name) => `PRAGMA ${name}`),
    ];
    for (const query of same) assert.equal(valueOf(small, query), valueOf(live, query), query);
    assert.equal(valueOf(small, "SELECT count(*) FROM search ('order')"), 0);
  });
}

test('with the default limit, files that cannot lie under an overlay are left out and not refused', async (t) => {
  const { root, copy } = place(t);
  execFileSync('fallocate', ['--length', `${DEFAULT_COPY_LIMIT_BYTES + 1}`, join(root, 'uploads/film')]);
  writeFileSync(join(root, 'uploads/note'), 'x');
  const { path, warnings } = await copy(DEFAULT_COPY_LIMIT_BYTES);
  assert.deepEqual(readdirSync(join(path, 'uploads')), ['note']);
  assert.match(warnings.join(), /uploads had only some of its files/);
});

for (const disk of [undefined, 'xfs', 'btrfs']) {
  const isKnown = () =>
    readFileSync('/proc/filesystems', 'utf8').includes(`\t${disk}\n`) && existsSync('/dev/loop-control');
  const isAble = disk === undefined || (IS_ROOT && isKnown() && spawnSync(`mkfs.${disk}`, ['-V']).status === 0);
  const skip = !isAble && `it needs root, mkfs.${disk}, and ${disk} in the kernel`;
  test(`I7: a large database is consistent while its program writes (${disk ?? 'any disk'})`, { skip }, async (t) => {
    const { volume, directory, file, copy } = place(t, disk);
    new DatabaseSync(file).exec('CREATE TABLE photos (bytes); INSERT INTO photos VALUES (zeroblob(8000000))');
    const writer = await writerOn(t, file);
    const seen = new Set<unknown>();
    for (let round = 0; round < 5; round++) {
      const { path, warnings } = await copy(1e6);
      using database = new DatabaseSync(join(path, 'app.db'));
      assert.equal(valueOf(database, 'PRAGMA integrity_check'), 'ok');
      assert.equal(valueOf(database, 'SELECT count(DISTINCT v) FROM pairs'), 1);
      assert.equal(valueOf(database, 'SELECT count(*) FROM photos'), 1 - warnings.length);
      if (disk !== undefined) assert.deepEqual(warnings, []);
      seen.add(valueOf(database, 'SELECT max(v) FROM pairs'));
    }
    assert.equal(seen.size, 5, 'each copy has the newest rows');
    assert.equal(writer.exitCode, null, 'no write was refused');
    await removeTrialCopy(directory);
    assert.deepEqual(readdirSync(volume), ['state']);
  });
}

/** Starts a process that holds the overlays of a copy, as a daemon does. It prints what a confined program sees. */
function daemonOn({ top, root, directory }: ReturnType<typeof place>, confinement: string, uid = 0) {
  const path = join(directory, 'copy/state');
  mkdirSync(join(path, 'uploads'), { recursive: true });
  writeFileSync(join(root, 'uploads/photo'), 'live');
  execFileSync('chown', ['-R', `${uid}:${uid}`, top]);
  const copy = JSON.stringify({ path, live: root, overlays: [{ store: 'uploads', masked: ['a/b-wal'] }] });
  const program = `
    const { withOverlays } = await import('${new URL('overlays.ts', import.meta.url).href}');
    const outcome = await withOverlays({ copy: ${copy} }, '${confinement}', (enter) => {
      const [file, ...words] = [...enter, 'sh', '-c', 'cd ${path}/uploads; printf +trial >> photo; cat photo'];
      console.log(child_process.execFileSync(file, words, { encoding: 'utf8' }));
      return new Promise(() => {});
    });
    console.log(outcome.refusal.reason);`;
  return spawn(process.execPath, ['--conditions=source', '-e', program], {
    uid,
    gid: uid,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
}

const mounterOf = (pid?: number): string => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();

for (const [confinement, uid, kills] of [
  ['sandbox', 0, 'both'],
  ['sandbox', 64_901, 'both'],
  ['manager', 0, 'daemon'],
  ['manager', 0, 'both'],
] as const) {
  const isAble = () => spawnSync('unshare', ['--user', process.execPath, '-v'], { uid, gid: uid }).status === 0;
  const skip = !IS_ROOT || !mayOverlay(confinement) || !isAble();
  test(`I6: no mount is left after a crash (${confinement}, user ${uid}, killed: ${kills})`, { skip }, async (t) => {
    const state = place(t);
    const daemon = daemonOn(state, confinement, uid);
    t.after(() => daemon.kill('SIGKILL'));
    assert.equal(String(await once(daemon.stdout, 'data')), 'live+trial\n');
    assert.equal(mountsBelow(state.top).length, confinement === 'manager' ? 1 : 0);
    const mounter = mounterOf(daemon.pid);
    const ended = once(spawn('tail', [`--pid=${mounter}`, '--sleep-interval=0.02', '-f', '/dev/null']), 'exit');
    if (kills === 'both') process.kill(Number(mounter), 'SIGKILL');
    daemon.kill('SIGKILL');
    await ended;
    if (confinement === 'manager' && kills === 'both') await removeTrialCopy(state.directory);
    assert.deepEqual(mountsBelow(state.top), []);
    assert.equal(readFileSync(join(state.root, 'uploads/photo'), 'utf8'), 'live');
  });
}
