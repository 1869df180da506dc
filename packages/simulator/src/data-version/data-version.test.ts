import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileWithPath } from '@idunn/kernel';
import { BACKUPS, DATABASE_PATH } from '../ports/restore.ts';
import { SHAPES, twoVersions } from './testing/two-versions.ts';

for (const [name, shape] of Object.entries(SHAPES)) {
  test(`${name}: up after a restore migrates once, and its backup names the data's commit`, async () => {
    const { run, shown, backupOfFirst, lastBackup } = await twoVersions(shape);
    const { warnings } = await run({ kind: 'restore', file: backupOfFirst });
    assert.match(String(warnings), /has not migrated it.\nTo migrate it, run: idunn up app --ref /);
    await run({ kind: 'restart' });
    assert.equal(await shown(), '2 serves the data of 1, migrated by 1, with advice');
    assert.equal(lastBackup(), '2, migrated by 2');
    assert.equal(typeof (await run({ kind: 'up', ref: 'good/2' })).migration?.tookMs, 'number');
    assert.equal(await shown(), '2 serves the data of 2, migrated by 2');
    assert.equal(lastBackup(), '1, migrated by 1');
    assert.equal((await run({ kind: 'up', ref: 'good/2' })).outcome, 'unchanged');
  });
}

test('a backup from after a rollback comes back with the older commit, and without its release command', async () => {
  const { run, shown, lastBackup } = await twoVersions();
  await run({ kind: 'rollback', to: null });
  const file = (await run({ kind: 'up', ref: 'good/3' })).migration?.backup ?? '';
  assert.equal(lastBackup(), '1, migrated by 2');
  assert.equal((await run({ kind: 'restore', file, withCode: true })).migration, undefined);
  assert.equal(await shown(), '1 serves the data of 1, migrated by 2');
});

test('one path changes the version only if it brings the database of another commit', async () => {
  const { run, shown, backupOfFirst } = await twoVersions();
  assert.equal((await run({ kind: 'restore', file: fileWithPath(backupOfFirst, 'uploads') })).warnings, undefined);
  assert.equal(await shown(), '2 serves the data of 2, migrated by 2');
  assert.equal((await run({ kind: 'up', ref: 'good/2' })).outcome, 'unchanged');

  const { warnings } = await run({ kind: 'restore', file: fileWithPath(backupOfFirst, DATABASE_PATH) });
  assert.match(String(warnings), /idunn up app/);
  assert.equal(await shown(), '2 serves the data of unknown, migrated by unknown, with advice');
  assert.equal(typeof (await run({ kind: 'up', ref: 'good/2' })).migration?.tookMs, 'number');
  assert.equal(await shown(), '2 serves the data of 2, migrated by 2');
});

test('a database from a backup of the same version leaves that version known', async () => {
  const { run, shown, backupOfFirst } = await twoVersions();
  await run({ kind: 'restore', file: backupOfFirst, withCode: true });
  await run({ kind: 'restore', file: fileWithPath(backupOfFirst, DATABASE_PATH) });
  assert.equal(await shown(), '1 serves the data of 1, migrated by 1');
});

test('a rollback onto restored data warns, and does not claim that data', async () => {
  const { run, shown, backupOfFirst } = await twoVersions();
  await run({ kind: 'restore', file: backupOfFirst, withCode: true });
  assert.match(String((await run({ kind: 'rollback', to: null })).warnings), /has not migrated it/);
  assert.equal(await shown(), '2 serves the data of 1, migrated by 1, with advice');
  await run({ kind: 'rollback', to: null });
  assert.equal(await shown(), '1 serves the data of 1, migrated by 1');
});

test('restored data that is newer than the live commit keeps its own commit', async () => {
  const { run, shown, backupOfFirst } = await twoVersions();
  const file = (await run({ kind: 'up', ref: 'good/3' })).migration?.backup ?? '';
  await run({ kind: 'restore', file: backupOfFirst, withCode: true });
  assert.match(String((await run({ kind: 'restore', file })).warnings), /keeps any migration that came after/);
  assert.equal(await shown(), '1 serves the data of 2, migrated by 2, with advice');
});

test('an undone deployment leaves the version as it was, and its data comes back with no code', async () => {
  const { world, run, shown, lastBackup } = await twoVersions();
  assert.equal((await run({ kind: 'up', ref: 'exits-after-grant/3' })).migration?.step, 'restored');
  assert.deepEqual([await shown(), lastBackup()], ['2 serves the data of 2, migrated by 2', '3, migrated by 3']);
  const file = [...world.backupVersions.keys()].at(-1) ?? '';
  assert.match((await run({ kind: 'restore', file, withCode: true })).refusal?.reason ?? '', /failed deployment/);
});

test('the live commit is deployed again on the backup from before its first deployment', async () => {
  const { world, run, shown } = await twoVersions();
  await run({ kind: 'rollback', to: null });
  const [file = ''] = world.backupVersions.keys();
  assert.equal((await run({ kind: 'restore', file, withCode: true })).migration?.step, 'proven');
  assert.equal(await shown(), '1 serves the data of 1, migrated by 1');
});

test('I10: a file without a version has no code, and its data is unknown until a deployment', async () => {
  const { run, shown } = await twoVersions();
  assert.equal((await run({ kind: 'restore', file: BACKUPS.good, withCode: true })).outcome, 'rejected');
  assert.match(String((await run({ kind: 'restore', file: BACKUPS.good })).warnings), /It is unknown/);
  assert.equal(await shown(), '2 serves the data of unknown, migrated by unknown, with advice');
  await run({ kind: 'up', ref: 'good/2' });
  assert.equal(await shown(), '2 serves the data of 2, migrated by 2');
});

test('a restore that fails deploys nothing', async () => {
  const { run, shown, world, backupOfFirst } = await twoVersions();
  world.backupVersions.set(BACKUPS.vanishing, world.backupVersions.get(backupOfFirst) ?? {});
  assert.equal((await run({ kind: 'restore', file: BACKUPS.vanishing, withCode: true })).outcome, 'aborted');
  assert.equal(await shown(), '2 serves the data of 2, migrated by 2');
});

test('I12: a command that waits behind a restore runs after its deployment', async () => {
  const { operator, run, shown, view, backupOfFirst } = await twoVersions();
  await operator.give({ kind: 'restore', file: backupOfFirst, withCode: true });
  await run({ kind: 'down' });
  assert.deepEqual([await shown(), (await view()).desired], ['nothing serves the data of 1, migrated by 1', 'down']);
});

test('the commit that migrated restored data last fits it, whichever commit served on it', async () => {
  const { run, shown } = await twoVersions();
  await run({ kind: 'rollback', to: null });
  const file = (await run({ kind: 'up', ref: 'good/2' })).migration?.backup ?? '';
  await run({ kind: 'restore', file });
  assert.equal(await shown(), '2 serves the data of 1, migrated by 2');
});

test('a start takes the commit of restored data only if no other commit has served on it', async () => {
  const { run, view, backupOfFirst } = await twoVersions();
  await run({ kind: 'restore', file: backupOfFirst });
  await run({ kind: 'down' });
  assert.equal((await view()).data?.startWith, undefined);
  await run({ kind: 'restore', file: backupOfFirst });
  const { data, down } = await view();
  assert.equal(data?.startWith, data?.revision ?? assert.fail());
  assert.notEqual(data?.startWith, down?.revision);
});
