import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { mysqlAt, startMysql, TESTED_MYSQL } from '@idunn/stores/testing';
import { build } from 'rolldown';
import { addAttended } from '../e2e/lib/attended.ts';
import { makeFleet } from '../e2e/lib/fleet.ts';
import { needsGroups } from '../e2e/lib/groups.ts';
import { byNode } from '../e2e/lib/orders.ts';
import { IS_ROOT } from '../e2e/lib/users.ts';

const [mariadb = assert.fail()] = TESTED_MYSQL;
const FIRST = ['CREATE TABLE posts (id int AUTO_INCREMENT PRIMARY KEY, body text)'];
/** It passes the rehearsal, whose server has no port, and fails half done on the live one. */
const FAILS_LIVE = ['ALTER TABLE posts DROP body', 'INSERT INTO done VALUES (IF(@@skip_networking, 99, 0))'];

test('an app on MariaDB with uploads, from its setup to its removal', {
  skip: needsGroups || mariadb.skip,
}, async (t) => {
  const fleet = await makeFleet(t);
  const server = await startMysql(t, mariadb);
  await fleet.daemon();
  const [port, root] = [Number(new URL(fleet.url).port) + 18, join(fleet.work, 'blog')];
  const input = join(import.meta.dirname, '../e2e/lib/blog-app.mjs');
  const { output } = await build({ input, platform: 'node', write: false, output: { codeSplitting: false } });
  await mkdir(root);
  await addAttended(fleet, {
    target: 'blog',
    ...(IS_ROOT && { user: 'irc' }),
    files: { 'app.mjs': output[0].code, 'migrations.json': JSON.stringify([FIRST]) },
    service: `${byNode('web')}\nrequired_environment = ["PORT", "DATABASE_URL", "UPLOADS"]
protocol = "http"\nrouted = true`,
    health: 'kind = "http"\npath = "/"',
    recipe: `[[state.store]]\nid = "db"\nkind = "mysql"
[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"
[release_command]\n${byNode('release')}\n`,
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `[state]\nroot = "${root}"\nmysql = { secret = "mysql" }\ntransition = "migrate"
[environment]\nPORT = "{endpoint-port}"\nDATABASE_URL = "{state-url:db}"\nUPLOADS = "{state-path:uploads}"\n`,
  });
  async function idunn(...words: string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn(...words);
    return `${code} ${out}${err}`;
  }
  const ask = async (method = 'GET'): Promise<unknown> =>
    (await fetch(`http://127.0.0.1:${port}`, { method, headers: { connection: 'close' } })).json();
  const migrate = (later: string[]) => fleet.commit({ 'blog/migrations.json': JSON.stringify([FIRST, later]) });

  assert.match(await idunn('up', 'blog'), /no MySQL server yet[^]*idunn mysql setup blog/);
  const words = [fleet.command, '--fleet', fleet.directory, 'mysql', 'setup', 'blog', '--sql'];
  const script = execFileSync(process.execPath, [...words, '--port', new URL(server.url).port], { encoding: 'utf8' });
  await mysqlAt(server.root, ...script.trim().split(';\n'));
  assert.match(await idunn('mysql', 'setup', 'blog'), /^0 [^]*may create users[^]*it is MariaDB/);
  assert.match(await idunn('up', 'blog'), /^0 /);
  assert.deepEqual(await ask('POST'), [1, 1]);

  await t.test('a restore takes back the rows and the files together', async () => {
    const { file } = JSON.parse((await fleet.idunn('backup', 'blog', '--json')).out);
    assert.match(await idunn('backup', 'blog', '--try'), /^0 /);
    assert.deepEqual(await ask('POST'), [2, 2]);
    assert.match(await idunn('restore', 'blog', '--from', file), /^0 /);
    assert.deepEqual(await ask(), [1, 1]);
  });

  await t.test('a migration that fails half done is undone', async () => {
    await migrate(FAILS_LIVE);
    const sql = (...statements: string[]) => mysqlAt(server.root, 'USE blog', ...statements);
    await sql('CREATE TABLE scan (ratio float, body longblob)', "INSERT scan VALUES (1234567, REPEAT(x'00', 9e6))");
    await sql('CREATE EVENT tidy ON SCHEDULE EVERY 1 SECOND DO DO 1');
    const before = await sql('SELECT CONCAT(ratio * 1e0, SHA1(body)) FROM scan');
    assert.match(await idunn('up', 'blog'), /^[1-9] [^]*drops posts\.body/);
    assert.deepEqual(await sql('SELECT CONCAT(ratio * 1e0, SHA1(body)) FROM scan'), before);
    assert.deepEqual(await sql('SELECT STATUS FROM information_schema.EVENTS'), ['ENABLED']);
    assert.deepEqual(await ask('POST'), [2, 2]);
  });

  await t.test('the console and exec write only with the lease', async () => {
    const shell = (...more: string[]) => idunn('mysql', 'shell', 'blog', '-c', 'DELETE FROM posts LIMIT 1', ...more);
    assert.match(await shell(), /^1 [^]*denied/);
    assert.match(await idunn('exec', 'blog', '--', 'printenv', 'DATABASE_URL'), /^0 mysql:\/\/blog_\w+_read:/);
    assert.match(await shell('--with-lease'), /^0 /);
    assert.deepEqual(await ask(), [1, 2]);
  });

  await t.test('a dump is imported, and the files stay', async () => {
    const dump = join(fleet.work, 'old.sql.gz');
    await writeFile(
      dump,
      gzipSync('USE `old`;\nCREATE TABLE `posts` (body text);\nINSERT INTO posts VALUES (1),(2),(3);\n'),
    );
    assert.match(await idunn('restore', 'blog', '--from', dump), /^0 [^]*does not mark its end/);
    assert.deepEqual(await ask(), [3, 2]);
  });

  assert.match(await idunn('status', 'blog'), /MySQL blog: one version writes/);
  assert.match(await idunn('remove', 'blog', '--delete-state', '--no-backup', '--confirm', 'blog'), /^0 /);
  assert.deepEqual(await mysqlAt(server.root, "SHOW DATABASES LIKE 'blog%'"), []);
});
