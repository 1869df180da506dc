import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import type { BackupAnswer } from '@idunn/client';
import * as schemas from '@idunn/client/schemas';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';
import { ask, writers } from './lib/world.ts';

async function backUp(fleet: Fleet, ...words: readonly string[]): Promise<BackupAnswer> {
  const { code, out, err } = await fleet.idunn('backup', ...words, '--json');
  assert.equal(code, 0, out + err);
  return schemas.backup.parse(JSON.parse(out));
}

const incidentsOf = async ({ client }: Fleet): Promise<readonly string[]> => {
  const answer = await client.incidents();
  assert.ok(answer.ok);
  return answer.value.incidents.map(({ code }) => code);
};

test('backups and restores of real services', async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  assert.equal((await fleet.up('ghostlight')).code, 0);
  await ask(fleet.url, '/events', { id: 'first', text: 'before the backup' });
  const file = join(fleet.work, 'my world.tar.gz');

  await t.test('I7: a backup under writes fails none, and opens with tar and SQLite', async () => {
    const writing = writers(fleet.url, 2, 5);
    const taken = await backUp(fleet, 'ghostlight', '--to', file, '--reason', 'before the move');
    assert.deepEqual((await writing.stop()).failed, []);
    assert.deepEqual([taken.file, taken.reason, taken.flaws], [file, 'before the move', []]);
    const opened = join(fleet.work, 'opened');
    await mkdir(opened);
    execFileSync('tar', ['-xzf', file, '-C', opened]);
    assert.equal(JSON.parse(await readFile(join(opened, 'backup.json'), 'utf8')).digest, taken.digest);
    using database = new DatabaseSync(join(opened, 'state', taken.stores[0]?.path ?? ''));
    assert.equal(database.prepare('SELECT activation FROM idunn_lease').get()?.['activation'], null);
    const again = await fleet.idunn('backup', 'ghostlight', '--to', file);
    assert.deepEqual([again.code, /replaces nothing/.test(again.err)], [3, true]);
    assert.match((await fleet.idunn('backup', 'ghostlight', '--verify', file)).out, /verified/);
  });

  await t.test(
    'a schedule that fails is an incident; then it keeps its newest, and what was taken by hand',
    async () => {
      const root = join(fleet.work, 'backups');
      const lines = `backup_root = "${root}"\nbackup_schedule = "* * * * * *"\nbackup_keep = 1\n`;
      await fleet.bind((text) => text.replace('[state]\n', `[state]\n${lines}`));
      assert.match((await fleet.idunn('backup', 'ghostlight', '--list')).out, /no backup.*\n.*keeping 1 scheduled/);
      await until(
        () => incidentsOf(fleet),
        (codes) => codes.includes('backup-failed'),
      );
      await mkdir(root);
      const manual = await backUp(fleet, 'ghostlight');
      await until(
        () => fleet.client.history({ subject: 'ghostlight' }),
        (history) => history.ok && history.value.entries.some(({ kind }) => kind === 'backup.deleted'),
      );
      await fleet.bind((text) => text.replace(/^backup_(?:schedule|keep) .*\n/gm, ''));
      await fleet.client.backups('ghostlight');
      await until(
        () => readdir(root),
        (names) => names.length === 2,
      );
      const { backups } = schemas.backups.parse(
        JSON.parse((await fleet.idunn('backup', 'ghostlight', '--list', '--json')).out),
      );
      assert.deepEqual(backups.map(({ kind }) => kind).toSorted(), ['manual', 'scheduled']);
      assert.ok(backups.some((one) => one.file === manual.file));
    },
  );
});
