import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { test } from 'node:test';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { DIARY, makeDiary } from './lib/diary.ts';
import { makeFleet, type Outcome } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { addOrders, BREAKING, COMPATIBLE } from './lib/orders.ts';
import { IS_ROOT } from './lib/users.ts';

test('shared_writers decides for each command whether two versions overlap', { skip: needsGroups }, async (t) => {
  const diary = await makeDiary(t, {});
  const { fleet } = diary;
  await fleet.daemon();
  async function run(...words: readonly string[]): Promise<Outcome> {
    const { code, out, err } = await fleet.idunn(...words, DIARY, '--json');
    assert.equal(code, 0, `${out.slice(-2_000)}${err}`);
    return JSON.parse(out.trimEnd().split('\n').at(-1) ?? '') as Outcome;
  }
  const pauses = async (...words: readonly string[]): Promise<boolean> => (await run(...words)).pause !== undefined;
  await diary.commit();
  await run('up');

  await t.test('a compatible migration, a rollback, a restart and a new variable pause nobody', async () => {
    await diary.commit({ kind: 'adds', by: 'start' });
    const { migration, pause } = await run('up');
    assert.deepEqual([pause, migration?.overlap], [undefined, true]);
    assert.deepEqual(migration?.database?.changes, ['adds oldest.added_2', 'adds the table spare_2']);
    assert.deepEqual([await pauses('rollback'), await pauses('restart')], [false, false]);
    await fleet.bind((text) => text.replace('"first"', '"second"'));
    assert.equal(await pauses('up'), false);
    assert.match((await fleet.idunn('status', DIARY)).out, /old and new version both write/);
  });

  await t.test('an old version that does not start on the migrated copy stops first', async () => {
    await diary.commit({ kind: 'bars', by: 'start' });
    const { migration, pause } = await run('up');
    assert.match(migration?.database?.breaksOld[0] ?? '', /the old build does not start/);
    assert.notEqual(pause, undefined);
  });

  await t.test('outside WAL mode one version writes at a time, and says why', async () => {
    await diary.commit(undefined, 'DELETE');
    assert.match((await run('up')).migration?.database?.unshared ?? '', /not in WAL mode after the new version/);
    const { warnings, pause } = await run('restart');
    assert.match(warnings?.[0] ?? '', /diary.db is not in WAL mode/);
    assert.notEqual(pause, undefined);
    await diary.commit();
    assert.match((await fleet.idunn('up', DIARY)).out, /must stop first: diary.db is not in WAL mode \(/);
  });

  await t.test('the last process closes the state', { skip: !IS_ROOT }, async () => {
    assert.notEqual(statSync(diary.root).uid, 0);
    await run('down');
    assert.equal(statSync(diary.root).uid, 0);
  });

  await t.test('without the setting, status promises one writer, and no rollback brings the setting back', async () => {
    await run('up');
    await fleet.bind((text) => text.replace('shared_writers = true', ''));
    await diary.commit();
    assert.equal(await pauses('up'), true);
    assert.match((await fleet.idunn('status', DIARY)).out, /one version writes at a time/);
    assert.match((await fleet.idunn('rollback', DIARY, '--json')).out, /may write to its files beside another build/);
  });

  await t.test('the first deployment with the setting pauses, and says why', async () => {
    await fleet.bind((text) => text.replace('[state]\n', '$&shared_writers = true\n'));
    const { pause, warnings } = await run('up');
    assert.notEqual(pause, undefined);
    assert.match(warnings?.join() ?? '', /deployed without shared_writers/);
  });
});

test('PostgreSQL with uploads overlaps, unless its migration breaks', {
  skip: needsGroups || noPostgres(),
}, async (t) => {
  await using server = await startPostgres();
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const recipe = '\n[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"\n';
  const orders = await addOrders(fleet, server.url, { state: 'shared_writers = true', recipe });
  async function overlaps(): Promise<boolean> {
    const { outcome } = await fleet.up('orders');
    assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome.refusal));
    assert.equal((await fetch(orders.url, { method: 'POST' })).ok, true);
    return outcome.migration?.overlap === true && outcome.pause === undefined;
  }
  await overlaps();
  await orders.migrate(COMPATIBLE);
  assert.equal(await overlaps(), true);
  await orders.migrate(BREAKING);
  assert.equal(await overlaps(), false);
});
