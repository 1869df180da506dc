// One file or store of a service with a recipe comes back, and what was written elsewhere stays.

import assert from 'node:assert/strict';
import { readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import * as schemas from '@idunn/schemas';
import { makeFleet } from './lib/fleet.ts';
import { addNotes } from './lib/notes-with-uploads.ts';
import { until } from './lib/until.ts';

async function liveNotes(t: TestContext) {
  const fleet = await makeFleet(t);
  const url = await addNotes(fleet);
  const daemonPid = await fleet.daemon();
  async function must(...words: readonly string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
    return out;
  }
  await must('up', 'notes');
  const write = async (name: string) => (await fetch(`${url}/${name}`, { method: 'POST' })).text();
  async function shown(): Promise<string> {
    const { rows, files } = (await (await fetch(url)).json()) as Record<string, string[]>;
    return `rows ${String(rows)}, files ${String(files)}`;
  }
  await write('a');
  await write('b');
  return { fleet, daemonPid, root: join(fleet.work, 'notes'), must, write, shown };
}

const leftovers = async (root: string) => (await readdir(root)).filter((name) => /draft|restoring/.test(name));

test('an upload, a store and a database each come back alone', async (t) => {
  const { fleet, root, must, write, shown } = await liveNotes(t);
  const upload = join(root, 'uploads/a');
  const metadata = async () => {
    const { uid, gid, mode, mtime } = await stat(upload);
    return [uid, gid, mode, mtime.getTime()];
  };
  const before = await metadata();
  await must('backup', 'notes');
  await write('c');
  await Promise.all([rm(upload), rm(join(root, 'uploads/b'))]);
  const listed = schemas.backupContents.parse(JSON.parse(await must('backup', 'notes', '--files', '--json')));
  assert.deepEqual(
    listed.entries.map(({ type, path, files }) => `${type} ${path} ${files}`),
    ['folder uploads 2', 'file notes.db 1'],
  );

  const restore = ['restore', 'notes', '--latest', '--path'];
  await must(...restore, './uploads/a');
  assert.deepEqual([await shown(), await metadata()], ['rows a,b,c, files a,c', before]);
  assert.match(await must(...restore, 'uploads', '--missing'), /brought back 1 file/);
  assert.equal(await shown(), 'rows a,b,c, files a,b,c');

  await must(...restore, 'notes.db');
  assert.equal(await shown(), 'rows a,b, files a,b,c');
  await write('d');
  const kept = /kept in (\/\S+)/.exec(await must(...restore, 'uploads'))?.[1] ?? '';
  assert.equal(await shown(), 'rows a,b,d, files a,b');
  assert.equal(await readFile(join(kept, 'uploads/d'), 'utf8'), 'an upload');

  await must('down', 'notes');
  await rm(join(root, 'uploads'), { recursive: true });
  assert.match(await must(...restore, 'uploads'), /idunn up notes starts it/);
  await must('up', 'notes');
  assert.equal(await shown(), 'rows a,b,d, files a,b');

  for (const words of [
    [...restore, 'uploads/never'],
    [...restore, '../notes.db'],
    ['restore', 'notes', '--latest', '--beside'],
  ])
    assert.notEqual((await fleet.idunn(...words)).code, 0, words.join(' '));
  assert.deepEqual([await shown(), await leftovers(root)], ['rows a,b,d, files a,b', []]);
});

test('I6: a long restore tells the time left, and the next daemon finishes it', async (t) => {
  const { fleet, daemonPid, root, must, write, shown } = await liveNotes(t);
  // Holes take long to read from a backup, and need no room.
  await writeFile(join(root, 'uploads/large'), '');
  await truncate(join(root, 'uploads/large'), 2 * 1_024 ** 3);
  const events = await fleet.client.followBackup('notes', {});
  assert.ok(events.ok);
  const lines = await Array.fromAsync(events.value);
  const backup = schemas.backup.parse(lines.pop());
  assert.match(JSON.stringify(lines), /the backup, \d+ % of 2\.0 GiB, about \d+ s left/);
  await write('c');

  const detached = await fleet.idunn('restore', 'notes', '--from', backup.file, '--path', 'uploads', '--detach');
  assert.match(detached.err, /look again: .* --path 'uploads' --operation-id/);
  await until(
    () => leftovers(root),
    (names) => names.length > 0,
    { limitMs: 120_000 },
  );
  process.kill(daemonPid, 'SIGKILL');
  assert.equal(await shown(), 'rows a,b,c, files a,b,c,large', 'the service runs on its data meanwhile');
  await fleet.daemon();
  await until(
    () => shown().catch(String),
    (seen) => seen === 'rows a,b,c, files a,b,large',
    { limitMs: 120_000 },
  );
  assert.deepEqual(await leftovers(root), []);
  assert.match(
    await must('restore', 'notes', '--latest', '--path', 'uploads/a'),
    /progress: restoring from the backup, \d+ %/,
  );
});
