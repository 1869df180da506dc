import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { BackupAnswer } from '@idunn/client';
import * as schemas from '@idunn/schemas';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { addNotes } from './lib/notes-with-uploads.ts';
import { until } from './lib/until.ts';
import { ask, journal, json, writers } from './lib/world.ts';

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

/** Restores, and answers what the command printed. */
async function restore(fleet: Fleet, target: string, file: string): Promise<string> {
  const { code, out, err } = await fleet.idunn('restore', target, '--from', file);
  assert.equal(code, 0, out + err);
  return out;
}

test('backups and restores of real services', async (t) => {
  const fleet = await makeFleet(t);
  const daemon = await fleet.daemon();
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
    assert.match((await fleet.idunn('backup', 'ghostlight', '--verify', file)).out, /intact:.*Only its digests/s);
    const { code, out } = await fleet.idunn('backup', 'ghostlight', '--try', file);
    assert.deepEqual([code, /^loaded, but not verified:.*embeds Idunn/s.test(out)], [3, true], out);
  });

  const ids = async (): Promise<readonly string[]> => (await journal(fleet.url)).map(({ id }) => id);

  await t.test('I7: a damaged file is refused, and the same process serves on', async () => {
    const cut = join(fleet.work, 'cut.tar.gz');
    await writeFile(cut, (await readFile(file)).subarray(0, -20));
    const before = await json(fleet.url, '/version');
    const { code, out } = await fleet.idunn('restore', 'ghostlight', '--from', cut);
    assert.deepEqual([code, /backup-damaged/.test(out), await json(fleet.url, '/version')], [3, true, before]);
  });

  await t.test('a restore brings the service back on the backup, and its own copy undoes it', async () => {
    await ask(fleet.url, '/events', { id: 'later', text: 'after the backup' });
    const before = await ids();
    const kept = /kept in (.+)/.exec(await restore(fleet, 'ghostlight', file))?.[1] ?? '';
    const restored = await ids();
    assert.deepEqual([restored[0], restored.includes('later')], ['first', false]);
    assert.equal((await ask(fleet.url, '/events', { id: 'on', text: 'it writes on' })).status, 201);
    await restore(fleet, 'ghostlight', kept);
    assert.deepEqual(await ids(), before);
  });

  await t.test(
    'I6: a ruined state is restored and kept as it was, though the daemon is killed on the way',
    async () => {
      const { stores } = await backUp(fleet, 'ghostlight', '--to', `${fleet.work}/`);
      assert.equal((await fleet.idunn('down', 'ghostlight')).code, 0);
      const root = join(fleet.work, 'world');
      const database = join(root, stores[0]?.path ?? '');
      // SQLite removes the WAL when the last connection closes.
      assert.ok(!(await readdir(root)).some((name) => name.endsWith('-wal')));
      await writeFile(database, 'ruined');
      const asked = await fleet.client.command({ kind: 'restore', operationId: 'ruined', target: 'ghostlight', file });
      assert.ok(asked.ok);
      await until(
        () => fleet.client.transaction(asked.value.transaction),
        (view) => view.ok && view.value.phase !== 'planned' && view.value.phase !== 'queued',
      );
      process.kill(daemon, 'SIGKILL');
      await fleet.daemon();
      const { code, out } = await fleet.idunn('restore', 'ghostlight', '--from', file, '--operation-id', 'ruined');
      assert.equal(code, 0, out);
      assert.equal(await readFile(join(/kept in (.+)/.exec(out)?.[1] ?? '', stores[0]?.path ?? ''), 'utf8'), 'ruined');
      assert.equal((await fleet.up('ghostlight')).code, 0);
      assert.ok(!(await ids()).includes('later'));
      assert.ok(!(await readdir(root)).some((name) => /incoming|restoring/.test(name)));
    },
  );

  await t.test('an unmodified program moves with its database and its files into a fresh fleet', async (its) => {
    const url = await addNotes(fleet);
    assert.equal((await fleet.up('notes')).code, 0);
    await ask(url, '/one', {});
    const taken = await backUp(fleet, 'notes');
    const other = await makeFleet(its);
    const otherUrl = await addNotes(other);
    await other.daemon();
    assert.match((await other.idunn('restore', 'notes', '--from', file)).out, /backup-foreign/);
    assert.match(await restore(other, 'notes', taken.file), /idunn up notes starts it/);
    assert.equal((await other.up('notes')).code, 0);
    assert.deepEqual(await json(otherUrl, '/two', {}), { rows: ['one', 'two'], files: ['one', 'two'] });
    await restore(other, 'notes', taken.file);
    assert.deepEqual(await json(otherUrl, '/three', {}), { rows: ['one', 'three'], files: ['one', 'three'] });
  });

  await t.test('a backup is verified only if its rows and files are there, and the app starts on them', async () => {
    const tried = async (...words: string[]) => {
      const { code, out } = await fleet.idunn('backup', 'notes', '--json', '--try', ...words);
      return { code, ...schemas.backupTrial.parse(JSON.parse(out)) };
    };
    const { file: good } = await backUp(fleet, 'notes');
    const { code, outcome, counts } = await tried();
    assert.deepEqual([code, outcome, counts], [0, 'verified', { tables: 1, rows: 1, files: 1 }]);
    assert.match((await fleet.idunn('status', 'notes')).out, /last test restore .*: verified/);

    // The digest does not cover the manifest.
    async function withRows(rows?: object): Promise<string> {
      const tar = gunzipSync(await readFile(good));
      const text = tar.toString('utf8', 512, tar.indexOf(0, 512));
      tar.write(JSON.stringify({ ...JSON.parse(text), rows }).padEnd(text.length), 512);
      await writeFile(join(fleet.work, 'edited.tar.gz'), gzipSync(tar));
      return join(fleet.work, 'edited.tar.gz');
    }
    const short = await tried(await withRows({ 'db/notes': 2 }));
    assert.deepEqual([short.code, short.reason?.endsWith('db/notes has 1 of 2 rows.')], [1, true]);
    assert.match((await tried(await withRows())).notes.join(), /records no counts/);

    using database = new DatabaseSync(join(fleet.work, 'notes/notes.db'));
    database.exec('ALTER TABLE notes RENAME id TO lost');
    await backUp(fleet, 'notes');
    database.exec('ALTER TABLE notes RENAME lost TO id');
    assert.match((await tried()).reason ?? '', /^The app does not start on it/);

    const open = [fleet.command, '--fleet', fleet.directory, 'backup', 'notes', '--open', good];
    const shell = { input: 'pwd; cat uploads/one; rm -r uploads', encoding: 'utf8', stdio: 'pipe' } as const;
    const [copy = '', upload] = execFileSync(process.execPath, open, shell).split('\n');
    assert.deepEqual([upload, await readdir(join(fleet.work, 'notes/uploads'))], ['an upload', ['one']]);
    await until(
      async () => existsSync(copy),
      (isThere) => !isThere,
    );
  });

  await t.test('another service takes a backup only on request', async () => {
    const url = await addNotes(fleet, 'staging');
    const { file } = await backUp(fleet, 'notes');
    const refused = await fleet.idunn('restore', 'staging', '--from', file);
    assert.deepEqual([refused.code, /backup-foreign.*--from-service notes/s.test(refused.out)], [3, true]);
    assert.equal((await fleet.idunn('restore', 'staging', '--from', file, '--from-service', 'shop')).code, 3);
    assert.equal((await fleet.idunn('restore', 'staging', '--from-service', 'notes', '--latest')).code, 0);
    assert.equal((await fleet.up('staging')).code, 0);
    assert.deepEqual(await json(url, '/two', {}), { rows: ['one', 'two'], files: ['one', 'two'] });
  });

  await t.test('a running server’s files are not called verified, and a link out of a store is named', async () => {
    const uploads = join(fleet.work, 'notes/uploads');
    for (const name of ['PG_VERSION', 'postmaster.pid']) await writeFile(join(uploads, name), '17');
    await symlink('/mnt/photos', join(uploads, 'photos'));
    const taken = await backUp(fleet, 'notes');
    assert.deepEqual([taken.unverified, taken.flaws.length], [true, 2]);
    const { out } = await fleet.idunn('backup', 'notes', '--verify', taken.file);
    assert.match(out, /^unchanged, but may not be consistent:.*pg_dump.*photos.*link out of the stores/s);
    assert.match(await restore(fleet, 'notes', taken.file), /may not be consistent/);
    assert.equal((await fleet.idunn('down', 'notes')).code, 0);
    assert.equal((await backUp(fleet, 'notes')).unverified, undefined);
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
