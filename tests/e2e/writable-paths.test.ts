import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';
import { json } from './lib/world.ts';

/** Finds its root as frameworks do, and is told nothing of its state. Each role leaves its name everywhere. */
const APP = `import { appendFileSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
const root = dirname(realpathSync(import.meta.filename));
const [role, port] = process.argv.slice(2);
const database = new DatabaseSync(root + '/db.sqlite3', { timeout: 5000 });
appendFileSync(root + '/tmp/pids/roles', role + ' ');
appendFileSync('.next/cache/entry', role);
database.exec('PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS roles (name TEXT)');
database.prepare('INSERT INTO roles VALUES (?)').run(role);
appendFileSync(root + '/storage/roles', role + ' ');
const seen = () => ({
  rows: database.prepare("SELECT group_concat(name, ' ') AS roles FROM roles").get().roles,
  files: readFileSync('storage/roles', 'utf8').trim(),
  scratch: readFileSync('tmp/pids/roles', 'utf8').trim(),
  storage: readdirSync('storage'),
});
if (role === 'web') createServer((_, answer) => answer.end(JSON.stringify(seen()))).listen(port, '127.0.0.1');
if (role === 'worker') setInterval(() => {}, 1e6);
`;

const runs = (role: string): string => `interpreter = "node"\npath = "app.mjs"\nargs = ["${role}"]`;
const RECIPE = `[state]
schema = "shop/1"
store = [
  { id = "db", kind = "sqlite", path = "data/shop.db", mount = "db.sqlite3" },
  { id = "uploads", kind = "files", path = "uploads", mount = "storage" },
]
[[process]]
id = "worker"
settle_ms = 200
${runs('worker')}
[[job]]
id = "nightly"
schedule = "0 0 29 2 *"
${runs('job')}
[[migration]]
${runs('migration')}
`;

const skip = existsSync('/usr/bin/bwrap') ? needsGroups : 'bubblewrap is not installed';

test('every process writes scratch paths and stores in its own tree', { skip }, async (t) => {
  const fleet = await makeFleet(t);
  const root = join(fleet.work, 'shop state');
  await mkdir(root);
  // The last of the fleet's block, which no endpoint gets.
  const port = Number(new URL(fleet.url).port) + 19;
  await addAttended(fleet, {
    target: 'shop',
    files: {
      'app.mjs': APP,
      'db.sqlite3': 'a development database',
      'storage/.keep': '',
      'tmp/pids/roles': 'sealed ',
      '.next/BUILD_ID': '1',
    },
    service: `interpreter = "node"\npath = "app.mjs"\nargs = ["web", "{endpoint-port}"]
protocol = "http"\nrouted = true\nscratch = ["tmp", ".next/cache"]`,
    health: 'kind = "http"\npath = "/"',
    interpreter: { name: 'node', path: process.execPath },
    port,
    recipe: RECIPE,
    binding: `[state]\nroot = "${root}"\ntransition = "migrate"\n`,
    ...(IS_ROOT && { user: 'games' }),
  });
  const url = `http://127.0.0.1:${port}`;
  const seen = () => json<{ rows: string; files: string; scratch: string; storage: string[] }>(url, '/');
  const whenWorking = () => until(seen, ({ files }) => files.endsWith('worker'));
  const up = async (): Promise<void> => {
    const { outcome } = await fleet.up('shop');
    assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome));
  };
  await fleet.daemon();
  await up();

  // No rehearsal has left its name in the state.
  const first = 'migration web worker';
  assert.deepEqual(await whenWorking(), {
    rows: first,
    files: first,
    scratch: 'sealed web worker',
    storage: ['.keep', 'roles'],
  });
  assert.deepEqual(await readdir(join(root, 'data')), ['shop.db', 'shop.db-shm', 'shop.db-wal']);

  assert.equal((await fleet.idunn('job', 'run', 'shop', 'nightly')).code, 0);
  const plain = await fleet.idunn('exec', 'shop', '--', 'node', 'app.mjs', 'plain');
  assert.match(plain.err, /readonly database/);
  const upload = await fleet.idunn('exec', 'shop', '--', 'touch', 'storage/new');
  assert.match(upload.err, /Read-only file system/);
  const leased = await fleet.idunn('exec', 'shop', '--with-lease', '--', 'node', 'app.mjs', 'leased');
  assert.equal(leased.code, 0, leased.err);
  const { rows, scratch } = await seen();
  assert.deepEqual([rows, scratch], [`${first} job leased`, 'sealed web worker job plain leased']);
  for (const path of ['new', '.next/new']) {
    const elsewhere = await fleet.idunn('exec', 'shop', '--with-lease', '--', 'touch', path);
    assert.match(elsewhere.err, /Read-only file system/, path);
  }
  const verified = await fleet.idunn('verify', 'shop');
  assert.equal(verified.code, 0, verified.out + verified.err);

  await fleet.commit({ 'shop/NOTES.md': 'a change' });
  await up();
  const next = await whenWorking();
  assert.deepEqual([next.rows, next.scratch], [`${first} job leased ${first}`, 'sealed web worker']);

  await fleet.idunn('down', 'shop');
  await until(
    () => readdir(join(fleet.work, 'state/.scratch')),
    (left) => left.length === 0,
  );
});
