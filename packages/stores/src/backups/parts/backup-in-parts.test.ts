import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { removeTree } from '@idunn/kernel/ownership';
import { asProgram, cipherText } from '@idunn/kernel/testing';
import { firstIdOf, RESTING } from '@idunn/system/user/id-range';
import * as fc from 'fast-check';
import { backUpFor, prepareFor } from '../before-migration.ts';
import { countUnpacked, whyCountsDiffer } from '../counts.ts';
import { hasOwnName, listBackups, removeBackup } from '../directory.ts';
import { backupContext } from '../testing/site.ts';
import { describe, plant, trees } from '../testing/trees.ts';
import { unpack } from '../unpack.ts';
import { CHANGES, PART_LIST, sharedIn } from './layout.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const LONG_AGO = new Date(1e12);

/** A state with a database, and enough uploads for its backups to be in parts. */
function deployed(t: TestContext) {
  const site = backupContext(t);
  const { top, root, uploads, plan, driver } = site;
  Object.assign(plan.state, { backupInParts: true });
  asProgram(join(root, 'app.db'), 'CREATE TABLE notes (text)');
  const write = (path: string, content: string | Uint8Array): void => {
    fs.mkdirSync(join(uploads, path, '..'), { recursive: true });
    fs.writeFileSync(join(uploads, path), content);
    fs.utimesSync(join(uploads, path), LONG_AGO, LONG_AGO);
  };
  write('film/large', Buffer.alloc(17_000_000, 'film'));
  for (const path of ['a/1', 'a/2', 'b/deep/3']) write(path, 'old');
  let count = 0;
  const tryBackUp = () => {
    const place = { id: `deployment-${++count}`, directory: top, atMs: count * 1_000, revision: 'old' };
    return backUpFor(driver, { plan, from: 'v1', keepsSchema: true }, place, t.signal);
  };
  const shared = sharedIn(top, plan);
  return {
    ...site,
    write,
    shared,
    tryBackUp,
    prepare: async () => must(await prepareFor(driver, plan, top, t.signal)),
    backUp: async () => must(await tryBackUp()),
    parts: () => fs.readdirSync(shared).filter((name) => name.endsWith('.tar.gz')),
    now: () => describe(root, 'uploads'),
    async contentOf(file: string) {
      const to = join(top, `unpacked-${++count}`);
      const manifest = must(await unpack(file, to, plan.state));
      assert.equal(whyCountsDiffer(manifest, countUnpacked(to, plan.state)), null);
      return describe(to, 'uploads');
    },
  };
}

const changesIn = (backup: string): readonly string[] =>
  execFileSync('tar', ['-tzf', join(backup, CHANGES)], { encoding: 'utf8' })
    .split('\n')
    .flatMap((name) => (name.startsWith('state/') ? [name.slice('state/'.length)] : []));

test('a backup copies only the databases and what changed, and outlives the others', async (t) => {
  const site = deployed(t);
  await site.prepare();
  const [first, atFirst] = [await site.backUp(), site.now()];
  assert.deepEqual(changesIn(first.file), ['app.db', 'uploads']);

  // Only the ctime shows this write.
  site.write('a/1', 'new');
  fs.rmSync(join(site.uploads, 'b/deep'), { recursive: true });
  site.write('b/deep', 'a file now');
  const second = await site.backUp();
  const changed = ['uploads/a', 'uploads/a/1', 'uploads/b', 'uploads/b/deep'];
  assert.deepEqual(changesIn(second.file), ['app.db', 'uploads', ...changed]);
  assert.equal(fs.statSync(join(second.file, site.parts()[0] ?? '')).nlink, 3);
  assert.deepEqual(await site.contentOf(first.file), atFirst);
  const whole = await site.take();
  assert.deepEqual([second.manifest.entries, second.manifest.contentBytes], [9, whole.manifest.contentBytes]);

  const { backups } = await listBackups(site.top, site.plan.target);
  assert.deepEqual(
    backups.filter(hasOwnName).map(({ file }) => file),
    [second.file, first.file],
  );
  await removeBackup(first.file);
  await removeTree(site.shared);
  const elsewhere = join(site.top, 'copied');
  fs.cpSync(second.file, elsewhere, { recursive: true });
  await removeBackup(second.file);
  assert.deepEqual([first.file, second.file].filter(fs.existsSync), []);
  assert.deepEqual(await site.contentOf(elsewhere), site.now());
});

test('a rehearsal’s backup takes no copy of the parts, and its deletion leaves them', async (t) => {
  const { top, plan, driver, ...site } = deployed(t);
  await site.prepare();
  const directory = fs.mkdtempSync(join(top, 'rehearsal'));
  const place = { id: 'rehearsal', directory, preparedIn: top, atMs: 0, revision: 'old' };
  const { file } = must(await backUpFor(driver, { plan, from: 'v1', keepsSchema: false }, place, t.signal));
  const [part = ''] = site.parts();
  assert.ok(fs.lstatSync(join(file, part)).isSymbolicLink());
  await removeTree(directory);
  assert.deepEqual(site.parts(), [part]);
});

test('a restore brings the state back, and its backup of the old state shares the parts too', async (t) => {
  const site = deployed(t);
  await site.prepare();
  const [{ file }, before] = [await site.backUp(), site.now()];
  site.write('a/half-migrated', 'text');
  const broken = site.now();
  const { keptIn } = await site.restore(file);
  assert.deepEqual(site.now(), before);
  assert.equal(keptIn.length, 1);
  assert.deepEqual(changesIn(keptIn[0] ?? ''), ['app.db', 'uploads', 'uploads/a', 'uploads/a/half-migrated']);
  assert.deepEqual(await site.contentOf(keptIn[0] ?? ''), broken);
});

test('a file with a new ctime stays shared if, and only if, its bytes are the same', async (t) => {
  const site = deployed(t);
  await site.prepare();
  const parts = site.parts();
  const { uid, gid } = fs.statSync(site.uploads);
  for (const path of ['film/large', 'a/2']) fs.chownSync(join(site.uploads, path), uid, gid);
  site.write('a/1', 'new');
  await site.prepare();
  const { file } = await site.backUp();
  assert.deepEqual([site.parts(), changesIn(file)], [parts, ['app.db', 'uploads', 'uploads/a', 'uploads/a/1']]);
  assert.deepEqual(await site.contentOf(file), site.now());
});

test('a database among the uploads is copied each time, with the rows that are only in its log', async (t) => {
  const site = deployed(t);
  using database = new DatabaseSync(join(site.uploads, 'a/inner.db'));
  database.exec('PRAGMA journal_mode = WAL; CREATE TABLE rows (n); PRAGMA wal_checkpoint(TRUNCATE)');
  await site.prepare();
  database.exec('INSERT INTO rows VALUES (7)');
  const to = join(site.top, 'unpacked');
  must(await unpack((await site.backUp()).file, to, site.plan.state));
  using copy = new DatabaseSync(join(to, 'uploads/a/inner.db'));
  assert.equal(copy.prepare('SELECT n FROM rows').get()?.['n'], 7);
});

test('generated trees come back equal from every backup, while parts are added and dropped', async (t) => {
  const site = deployed(t);
  const taken: (readonly [file: string, content: readonly string[]])[] = [];
  for (const [round, tree] of (await fc.sample(trees, { seed: SEED, numRuns: 4 })).entries()) {
    const directory = join(site.uploads, `${round % 2}`);
    await removeTree(directory);
    site.write(`${round % 2}/new`, cipherText(1_100_001 + round));
    plant(directory, tree, fs.mkdtempSync(join(site.top, 'drafts')));
    await site.prepare();
    taken.push([(await site.backUp()).file, site.now()]);
  }
  assert.equal(site.parts().length, 3);
  for (const [file, content] of taken) assert.deepEqual(await site.contentOf(file), content);
});

test('a part that a crash left unfinished, or that was changed, is packed again', async (t) => {
  const site = deployed(t);
  await site.prepare();
  const [changed = ''] = site.parts();
  fs.truncateSync(join(site.shared, changed), 100);
  fs.writeFileSync(join(site.shared, 'unfinished.tar.gz'), 'half');
  const whole = await site.backUp();
  assert.ok(fs.statSync(whole.file).isFile());
  await site.prepare();
  assert.deepEqual(
    site.parts().map((name) => [changed, 'unfinished.tar.gz'].includes(name)),
    [false],
  );
  for (const { file } of [whole, await site.backUp()]) assert.deepEqual(await site.contentOf(file), site.now());
});

/** Changes bytes of an archive as a failing disk does, which keeps its size and time. */
function rot(archive: string): void {
  const times = `${archive}.times`;
  fs.writeFileSync(times, '');
  execFileSync('touch', ['-r', archive, times]);
  fs.writeFileSync(archive, fs.readFileSync(archive).fill(7, 5_000, 5_100));
  execFileSync('touch', ['-r', times, archive]);
  fs.rmSync(times);
}

test('once a part was found damaged, no later backup shares it', async (t) => {
  const site = deployed(t);
  await site.prepare();
  const { file } = await site.backUp();
  rot(join(site.shared, site.parts()[0] ?? ''));
  assert.equal((await site.verify(file)).ok, false);
  await site.prepare();
  assert.deepEqual(await site.contentOf((await site.backUp()).file), site.now());
});

test('a restore does not trust the old files to a part that it has not verified', async (t) => {
  const site = deployed(t);
  await site.prepare();
  const [{ file }, [older]] = [await site.backUp(), site.parts()];
  site.write('a/newer', cipherText(1_100_001));
  await site.prepare();
  rot(join(site.shared, site.parts().find((name) => name !== older) ?? ''));
  const replaced = site.now();
  const { keptIn } = await site.restore(file);
  assert.deepEqual(await site.contentOf(keptIn[0] ?? ''), replaced);
});

test('without backup_in_parts, a large backup is one file, and the shared parts go', async (t) => {
  const { top, driver, ...site } = deployed(t);
  await site.prepare();
  const { backupInParts: _, ...state } = site.plan.state;
  const plan = { ...site.plan, state };
  const place = { id: 'whole', directory: top, atMs: 0, revision: 'old' };
  const { file } = must(await backUpFor(driver, { plan, from: 'v1', keepsSchema: true }, place, t.signal));
  assert.equal(execFileSync('tar', ['-xzOf', file, 'state/uploads/a/1'], { encoding: 'utf8' }), 'old');
  must(await prepareFor(driver, plan, top, t.signal));
  assert.equal(fs.existsSync(site.shared), false);
});

test('a backup with a missing, exchanged or altered file is refused, and so is a part alone', async (t) => {
  const site = deployed(t);
  await site.prepare();
  const { file } = await site.backUp();
  const [part = ''] = site.parts();
  const whyRefused = async (path: string): Promise<string> => {
    const verified = await site.verify(path);
    return verified.ok ? 'accepted' : verified.refusal.reason;
  };
  const harms: readonly (readonly [harm: (copy: string) => void, reason: RegExp])[] = [
    [(copy) => fs.rmSync(join(copy, part)), /no such file/],
    [(copy) => fs.truncateSync(join(copy, part), 5_000), /unexpected end/i],
    [(copy) => fs.copyFileSync(join(copy, CHANGES), join(copy, part)), /another digest than parts.json says/],
    [(copy) => fs.writeFileSync(join(copy, PART_LIST), '[]'), /another digest than its manifest says/],
  ];
  for (const [index, [harm, reason]] of harms.entries()) {
    const copy = join(site.top, `${index}-${basename(file)}`);
    fs.cpSync(file, copy, { recursive: true });
    harm(copy);
    assert.match(await whyRefused(copy), reason);
  }
  assert.match(await whyRefused(join(file, CHANGES)), /only one part of a backup/);
});

test('a name that is not UTF-8 still refuses the backup, and leaves none', async (t) => {
  const site = deployed(t);
  await site.prepare();
  fs.writeFileSync(Buffer.concat([Buffer.from(join(site.uploads, 'a/')), Buffer.of(0xff)]), '');
  const taken = await site.tryBackUp();
  assert.equal(taken.ok || taken.refusal.code, 'migration-backup-incomplete');
  const { backups, unreadable } = await listBackups(site.top, site.plan.target);
  assert.deepEqual([backups, unreadable], [[], []]);
});

const NOT_ROOT = process.geteuid?.() !== 0 && 'only root changes owners';

test('parts keep a container’s owners, and a new owner is a change', { skip: NOT_ROOT }, async (t) => {
  const site = deployed(t);
  const identity = { users: [{ name: 'games', uid: 5 }], group: { name: 'games', gid: 60 } };
  Object.assign(site.plan.launch, { identity, manager: { driver: 'container', root: 'mapped' } });
  const own = (path: string, id: number) =>
    fs.chownSync(join(site.uploads, path), firstIdOf(5) + id, firstIdOf(5) + id);
  for (const path of ['a/1', 'a/2', 'b']) own(path, 33);
  await site.prepare();
  own('a/2', 44);
  await site.prepare();
  const { file } = await site.backUp();
  assert.ok(!changesIn(file).includes('uploads/a/1'));
  const to = join(site.top, 'unpacked');
  must(await unpack(file, to, site.plan.state));
  const owners = ['a/1', 'a/2', 'b'].map((path) => fs.statSync(join(to, 'uploads', path)).uid - RESTING);
  assert.deepEqual(owners, [33, 44, 33]);
});
