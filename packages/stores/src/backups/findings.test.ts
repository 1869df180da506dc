import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { LOSSES, OMISSIONS } from '@idunn/kernel/state-files';
import { asProgram, cipherText, PECULIAR } from '@idunn/kernel/testing';
import type { WhileFrozen } from '../store/port.ts';
import { readManifest } from './read-archive.ts';
import { backupContext } from './testing/site.ts';
import { describe } from './testing/trees.ts';

function write(top: string, files: Readonly<Record<string, string | Uint8Array>>): void {
  for (const [path, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(top, path)), { recursive: true });
    writeFileSync(join(top, path), bytes);
  }
}

test('what a backup does not keep is named in its manifest, and many of one kind hide no other', async (t) => {
  const { uploads, root, take, restore } = backupContext(t);
  write(uploads, { first: 'text', tool: 'text' });
  chmodSync(join(uploads, 'tool'), 0o4755);
  for (let count = 10; count < 40; count++) linkSync(join(uploads, 'first'), join(uploads, `link-${count}`));
  symlinkSync('/mnt/big disk', join(uploads, 'photos'));
  symlinkSync('../app.db', join(uploads, 'database'));
  symlinkSync(join(root, 'uploads/first'), join(uploads, 'latest'));
  execFileSync('mkfifo', [join(uploads, 'queue')]);
  const { file } = await take();
  assert.equal((await restore(file)).keptIn.length, 1, 'no byte is lacking, so the old files need not stay');
  assert.deepEqual((await readManifest(file)).flaws.slice(9), [
    `uploads/link-18 ${OMISSIONS.hardLink}`,
    `each of 21 more ${OMISSIONS.hardLink}`,
    `uploads/photos (to /mnt/big disk) ${OMISSIONS.linkOut}`,
    `uploads/queue ${OMISSIONS.special}`,
    `uploads/tool ${OMISSIONS.setId}`,
  ]);
  symlinkSync(Buffer.from('caf\xe9', 'latin1'), join(uploads, 'odd'));
  const lossy = await take();
  const text = `uploads/odd (a link to caf\uFFFD) ${LOSSES['odd-name']}`;
  assert.deepEqual([lossy.manifest.losses, lossy.manifest.flaws[0]], [[{ kind: 'odd-name', text }], text]);
  assert.equal((await restore(file)).keptIn.length, 2, 'the backup of the old state lacks a file');
});

test('the files of a database server are unverified if it may have run', async (t) => {
  const { uploads, take, check } = backupContext(t);
  write(uploads, { 'stopped/PG_VERSION': '17', 'stopped/mongod.lock': '', 'stopped/CURRENT': 'text' });
  assert.equal((await take()).manifest.unverified, undefined);
  write(uploads, { 'a/PG_VERSION': '17', 'a/postmaster.pid': '1', 'b/ibtmp1': '', 'c/mongod.lock': '1' });
  write(uploads, { 'd/appendonlydir/appendonly.aof.manifest': '' });
  const { manifest } = await check((await take()).file);
  assert.equal(manifest.unverified, true);
  assert.match(manifest.flaws.join('\n'), /a holds.*pg_dump.*\n.*b holds.*MySQL.*\n.*c holds.*Mongo.*\n.*Redis/);
  const stopped = (await take(false)).manifest;
  assert.deepEqual([stopped.unverified, stopped.flaws], [undefined, []]);
});

test('a database that only its program can check is backed up and restored, with a warning', async (t) => {
  const { root, uploads, take, verify, restore } = backupContext(t);
  const log = Buffer.concat([Buffer.from('377f0682', 'hex'), cipherText(4_148, 1)]);
  write(root, { 'app.db': cipherText(8_192), 'app.db-wal': log });
  asProgram(join(uploads, 'people.db'), PECULIAR['an index on its own lower()'] ?? '');
  const { file, manifest } = await take();
  assert.deepEqual(manifest.flaws, []);
  assert.match(manifest.warnings?.join('\n') ?? '', /people.db .*by_name.*\napp.db \(it seems to be encrypted/);
  assert.match(JSON.stringify(await verify(file)), /"warnings":.*people.db/);
  write(root, { 'app.db': cipherText(8_192, 2), 'app.db-wal': '' });
  await restore(file);
  assert.deepEqual(
    [readFileSync(join(root, 'app.db')), readFileSync(join(root, 'app.db-wal'))],
    [cipherText(8_192), log],
  );
});

test('a file that is only named like one of SQLite’s comes back, and a spent journal does no harm', async (t) => {
  const { uploads, take, restore } = backupContext(t);
  for (const name of ['x.db', 'y.db']) asProgram(join(uploads, name), 'CREATE TABLE a (b)');
  asProgram(join(uploads, 'z.db'), 'PRAGMA journal_mode = PERSIST; CREATE TABLE a (b); INSERT INTO a VALUES (1)');
  const data = Buffer.concat([Buffer.alloc(16), cipherText(32_752)]);
  write(uploads, { 'x.db-journal': data, 'y.db-wal': data, 'y.db-shm': cipherText(32_768) });
  write(uploads, { 'p.zip': cipherText(8_192), 'p.zip-shm': cipherText(32_768, 1) });
  const before = describe(uploads);
  const { file, manifest } = await take();
  assert.deepEqual([manifest.flaws, manifest.warnings, describe(uploads)], [[], undefined, before]);
  await restore(file);
  assert.deepEqual(describe(uploads), before);
});

const mounts = {
  skip: spawnSync('unshare', ['-m', 'mount', '-t', 'tmpfs', 'tmpfs', tmpdir()]).status !== 0 && 'needs root',
};

test('I7: a restore that the state’s disk has no room for is refused, and a backup warns', mounts, async (t) => {
  const { root, uploads, take, check, verify, restore } = backupContext(t, (point) => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=8M,nr_inodes=100', 'tmpfs', point]);
    return () => void execFileSync('umount', ['--lazy', point]);
  });
  write(uploads, { 'deep/photo': cipherText(2_000_000), holes: 'text' });
  truncateSync(join(uploads, 'holes'), 20_000_000);
  const before = describe(uploads);
  const { file, manifest } = await take();
  assert.equal(manifest.warnings, undefined);
  write(root, { filler: cipherText(4_000_000) });
  assert.match(JSON.stringify(await verify(file)), /backup-no-space.*MiB beside the old state/);
  assert.deepEqual(readdirSync(root).toSorted(), ['filler', 'uploads']);
  for (const one of [await take(), await check(file)])
    assert.match(one.manifest.warnings?.[0] ?? '', /would be refused/);
  rmSync(join(root, 'filler'));
  write(root, Object.fromEntries(Array.from({ length: 85 }, (_, count) => [`many/${count}`, ''])));
  assert.match(JSON.stringify(await verify(file)), /backup-no-space.*inodes/);
  rmSync(join(root, 'many'), { recursive: true });
  await restore(file);
  assert.deepEqual(describe(uploads).toSorted(), before.toSorted());
});

test('I7: a restore is refused if the service is to start again and lacks a secret', async (t) => {
  const { top, verify } = backupContext(t);
  assert.match(JSON.stringify(await verify(join(top, 'none'), true)), /secret-missing/);
  assert.match(JSON.stringify(await verify(join(top, 'none'))), /backup-unreadable/);
});

test('D3: a running server’s files are copied again while it is frozen, and count only if that lasted', async (t) => {
  const { uploads, take, restore } = backupContext(t);
  const freezer = (isWhole: boolean) => async (): Promise<WhileFrozen> => async (_limitMs, work) => {
    write(uploads, { journal: 'at the freeze' });
    return { isWhole, result: await work() };
  };
  await take(true, () => assert.fail('nothing is frozen for plain files'));
  write(uploads, { 'mongod.lock': '1', journal: 'earlier' });
  const { file, manifest } = await take(true, freezer(true));
  assert.deepEqual([manifest.unverified, manifest.flaws], [undefined, []]);
  assert.equal((await take(true, freezer(false))).manifest.unverified, true);

  write(uploads, { journal: 'later' });
  await restore(file);
  assert.equal(readFileSync(join(uploads, 'journal'), 'utf8'), 'at the freeze');
});

test('D2: data beside the stores or behind a link is named, and a log or an empty folder is not', async (t) => {
  const { top, root, uploads, take } = backupContext(t);
  write(root, { 'avatars/a/1.png': 'x', 'app.log': 'x', 'cache/page': 'x', 'exports/.keep': '' });
  write(top, { 'disk/1.png': 'x' });
  symlinkSync(join(top, 'disk'), join(uploads, 'photos'));
  assert.deepEqual((await take()).manifest.flaws, [
    `uploads/photos (to ${join(top, 'disk')}) ${OMISSIONS.linkToData}`,
    `avatars ${OMISSIONS.undeclared}`,
  ]);
});
