import assert from 'node:assert/strict';
import { realpathSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const open = (sql: string): string =>
  `const database = new (await import('node:sqlite')).DatabaseSync(process.argv[2] + '/app.db');
database.exec('${sql}');\n`;
const server = (atStart: string): string => `import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
const uploads = process.argv[2] + '/uploads';
${open('CREATE TABLE IF NOT EXISTS notes (text); CREATE TABLE IF NOT EXISTS tags (name)')}${atStart}
mkdirSync(uploads + '/photos', { recursive: true });
createServer(({ method, url }, response) => {
  if (method === 'POST') {
    database.exec('INSERT INTO notes VALUES (1), (2); INSERT INTO tags VALUES (1)');
    writeFileSync(uploads + '/photos' + url, '');
  }
  response.end();
}).listen(Number(process.argv[3]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

test('a service with a recipe is stopped if its start or its migration loses the data', {
  skip: needsGroups,
}, async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const [port, root] = [Number(new URL(fleet.url).port) + 18, join(fleet.work, 'notes')];
  await mkdir(root);
  await addAttended(fleet, {
    target: 'notes',
    ...(IS_ROOT && { user: 'irc' }),
    files: { 'server.mjs': server(''), 'release.mjs': open('SELECT 1') },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nargs = ["{state-root}", "{endpoint-port}"]\n' +
      'protocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/health"\ninterval_ms = 200',
    recipe:
      '[[state.store]]\nid = "app"\nkind = "sqlite"\npath = "app.db"\n\n' +
      '[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"\n\n' +
      '[release_command]\npath = "release.mjs"\ninterpreter = "node"\nargs = ["{state-root}"]\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `[state]\nroot = "${root}"\ntransition = "migrate"\n`,
  });
  async function up(atStart: string, migration: string, expected: 'passes' | 'stops'): Promise<string> {
    await fleet.commit({ 'notes/server.mjs': server(atStart), 'notes/release.mjs': open(migration) });
    const { code, out, err } = await fleet.idunn('up', 'notes');
    assert.equal(code === 0 ? 'passes' : 'stops', expected, err + out);
    return (err + out).replaceAll(/\s+/g, ' ');
  }
  await up('', 'SELECT 2', 'passes');
  for (const name of 'abcdefghijkl') await fetch(`http://127.0.0.1:${port}/${name}`, { method: 'POST' });

  const deleted = await up(`rmSync(uploads + '/photos', { recursive: true });`, 'SELECT 1', 'stops');
  assert.match(deleted, /loses nearly all files of the data directory: uploads\/photos\/ \(12 → 0 files\)/);
  assert.match(await up('', 'DROP TABLE notes; DROP TABLE tags', 'stops'), /--accept loss:notes --accept loss:tags/);

  await fleet.idunn('down', 'notes');
  const whileDown = await up(`rmSync(uploads + '/photos', { recursive: true });`, 'SELECT 4', 'stops');
  const [, advice = ''] = /notes stays down\. idunn (rollback notes --to \w+) starts/.exec(whileDown) ?? [];
  assert.equal((await fleet.idunn(...advice.split(' '))).code, 0, whileDown);
  assert.equal((await fetch(`http://127.0.0.1:${port}/`)).status, 200);
  assert.match(await up('', 'SELECT 3', 'passes'), /rows and files are all there/);

  assert.match(await up('', 'DELETE FROM tags', 'stops'), /deletes every row of tags.* --accept loss:tags/);
  const accepted = await fleet.idunn('up', 'notes', '--accept', 'loss:tags');
  assert.equal(accepted.code, 0, accepted.err + accepted.out);
});

test('a start that migrates is backed up, and asks if it would break the live version', {
  skip: needsGroups,
}, async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const root = join(fleet.work, 'notes');
  await mkdir(root);
  await addAttended(fleet, {
    target: 'notes',
    ...(IS_ROOT && { user: 'irc' }),
    files: { 'server.mjs': server('') },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nargs = ["{state-root}", "{endpoint-port}"]\n' +
      'protocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/health"\ninterval_ms = 200',
    recipe: '[[state.store]]\nid = "app"\nkind = "sqlite"\npath = "app.db"\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port: Number(new URL(fleet.url).port) + 18,
    binding: `[state]\nroot = "${root}"\n`,
  });
  const countBackups = async (): Promise<number> =>
    JSON.parse((await fleet.idunn('backup', 'notes', '--list', '--json')).out).backups.filter(
      ({ kind }: { kind: string }) => kind === 'deployment',
    ).length;
  assert.equal((await fleet.idunn('up', 'notes')).code, 0);

  const renames = `try { database.exec('ALTER TABLE notes RENAME text TO body'); } catch {}`;
  await fleet.commit({ 'notes/server.mjs': server(renames) });
  const asked = await fleet.idunn('up', 'notes');
  assert.match(asked.err + asked.out, /notes\.text[^]*backup_on_deploy[^]*--accept\s+no-undo/);
  await until(countBackups, (count) => count === 0);

  const accepted = await fleet.idunn('up', 'notes', '--accept', 'no-undo');
  assert.equal(accepted.code, 0, accepted.err + accepted.out);
  assert.equal(await countBackups(), 1);
});
