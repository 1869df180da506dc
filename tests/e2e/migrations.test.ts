import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readdirSync, statSync, watch } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeFleet, refusalOf } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { EDITS_UPLOADS, Migrating } from './lib/migrations.ts';
import { until } from './lib/until.ts';
import { journal, json } from './lib/world.ts';

test('a migration that fails is undone by its backup, and the mended one only on request', {
  skip: needsGroups,
}, async (t) => {
  const fleet = await makeFleet(t);
  const world = new Migrating(fleet);
  await world.permit();
  await fleet.daemon();
  const first = (await fleet.up('ghostlight')).outcome;
  assert.equal(first.outcome, 'admitted');
  for (const id of ['a', 'b']) await json(fleet.url, '/events', { id, text: id });
  const before = await journal(fleet.url);

  await world.commit(2);
  await world.fault('fail');
  const failed = (await fleet.up('ghostlight')).outcome;
  assert.equal(failed.outcome, 'rolled-back', JSON.stringify(failed));
  assert.match(refusalOf(failed).reason, /exit code 1.*half of the journal is gone/s);
  assert.deepEqual([await journal(fleet.url), world.shape()], [before, 'ghostlight/1']);

  await world.fault(null);
  const { outcome } = await fleet.up('ghostlight');
  assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome));
  assert.deepEqual([await journal(fleet.url), world.shape()], [before, 'ghostlight/2 v2']);
  assert.match((await fleet.idunn('logs', 'ghostlight', '--process', 'migration')).out, /user [1-9]/);
  const listed = await fleet.client.backups('ghostlight');
  const [newest] = listed.ok ? listed.value.backups : [];
  assert.deepEqual([newest?.file, newest?.kind], [outcome.migration?.backup, 'migration']);

  const foreseen = async () => JSON.parse((await fleet.idunn('plan', 'ghostlight', '--json')).out).stateChange;
  const restore = () => fleet.idunn('restore', 'ghostlight', '--from', newest?.file ?? '');
  const refused = await restore();
  assert.match(refused.out + refused.err, /backup-not-accepted.*idunn down/s);
  await fleet.idunn('down', 'ghostlight');
  assert.equal((await foreseen()).migration, null);
  assert.equal((await restore()).code, 0);
  assert.deepEqual(
    (await foreseen()).migration?.from,
    'ghostlight/1',
    'a preview goes by the state, not by the release',
  );
  assert.equal((await fleet.up('ghostlight', '--ref', first.revision ?? '')).outcome.outcome, 'admitted');
  assert.deepEqual([await journal(fleet.url), world.shape()], [before, 'ghostlight/1']);
});

test('I6: a backup in parts outlasts a killed daemon, and brings the uploads back', {
  skip: needsGroups,
}, async (t) => {
  const fleet = await makeFleet(t);
  const world = new Migrating(fleet);
  await world.addUploads();
  await world.permit();
  const disk = join(fleet.work, 'disk');
  mkdirSync(disk);
  await fleet.bind((text) => text.replace('[state]\n', `[state]\nbackup_root = "${disk}"\n`));
  const pid = await fleet.daemon();
  assert.equal((await fleet.up('ghostlight')).outcome.outcome, 'admitted');
  const before = world.uploads();

  await world.commit(2, { more: EDITS_UPLOADS });
  const isDraft = (name: string): boolean => name.endsWith('.partial');
  const watcher = watch(disk);
  t.after(() => watcher.close());
  await fleet.idunn('up', 'ghostlight', '--detach');
  while (!readdirSync(disk).some(isDraft)) await once(watcher, 'change');
  process.kill(pid, 'SIGKILL');
  assert.deepEqual(world.uploads(), before, 'the rehearsal changed no upload');
  await fleet.daemon();
  await until(
    () => fleet.client.status(),
    (status) => status.ok && status.value.targets.every(({ transaction }) => transaction === null),
  );
  assert.deepEqual([world.shape(), world.uploads()['4']], ['ghostlight/2 v2', 'UPLOAD 4']);
  assert.deepEqual(readdirSync(disk).filter(isDraft), []);

  const listed = JSON.parse((await fleet.idunn('backup', 'ghostlight', '--list', '--json')).out);
  assert.deepEqual(listed.unreadable, []);
  const [{ file }] = listed.backups;
  assert.match(file, /\.parts$/);
  await fleet.idunn('down', 'ghostlight');
  assert.equal((await fleet.idunn('restore', 'ghostlight', '--from', `${file}/`)).code, 0);
  assert.deepEqual(world.uploads(), before);

  await fleet.bind((text) => text.replace('backup_in_parts = true\n', ''));
  const { outcome } = await fleet.up('ghostlight');
  assert.ok(statSync(outcome.migration?.backup ?? '').isFile(), JSON.stringify(outcome));
});
