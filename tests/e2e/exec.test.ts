import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { begin } from './lib/begin.ts';
import { type Fleet, IDUNN, makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';
import { json } from './lib/world.ts';

const NODE = realpathSync(process.execPath);
const SECRET = 'hunter2-of-the-notes';

/** It closes its database after each request, so no `-wal` or `-shm` file is there for a reader. */
const SERVICE = `import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const count = (before) => {
  using database = new DatabaseSync(process.env.DATABASE, { timeout: 5000 });
  database.exec(before);
  return database.prepare('SELECT count(*) AS notes FROM notes').get();
};
count('PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS notes (id)');
createServer(({ url }, response) => {
  response.end(JSON.stringify(url === '/' ? {} : count(url === '/add' ? 'INSERT INTO notes VALUES (1)' : '')));
}).listen(Number(process.argv[2]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** Runs each line of its input as SQL. */
const SQL = `import { createInterface } from 'node:readline';
import { DatabaseSync } from 'node:sqlite';
const database = new DatabaseSync(process.env.DATABASE, { timeout: 5000 });
for await (const line of createInterface({ input: process.stdin })) {
  try { console.log(JSON.stringify(database.prepare(line).get() ?? 'done')); }
  catch (error) { console.log(error.message); }
}
`;

/** The commands and keepers of these runs that are left. */
const leftOf = (runs: readonly string[]): readonly string[] =>
  readdirSync('/proc').filter((pid) => {
    try {
      const said = ['environ', 'cmdline'].map((file) => readFileSync(`/proc/${pid}/${file}`, 'latin1')).join();
      return /^\d+$/.test(pid) && runs.some((run) => said.includes(run));
    } catch {
      return false;
    }
  });

const canConfine =
  spawnSync('bwrap', ['--unshare-pid', '--dev-bind', '/', '/', '--proc', '/proc', 'true']).status === 0;

// As root, because few other users may make control groups. The service has a user of its own.
test('commands run beside a service', { skip: !IS_ROOT || !canConfine }, async (t) => {
  const fleet: Fleet = await makeFleet(t);
  let daemon = await fleet.daemon();
  const port = Number(new URL(fleet.url).port) + 18;
  const url = `http://127.0.0.1:${port}`;
  const root = join(fleet.work, 'notes');
  await mkdir(root);
  await writeFile(join(fleet.work, 'token'), SECRET, { mode: 0o600 });
  await addAttended(fleet, {
    target: 'notes',
    files: { 'notes.mjs': SERVICE, 'sql.mjs': SQL },
    service: `path = "notes.mjs"\ninterpreter = "node"\nargs = [{ slot = "endpoint-port" }]\nprotocol = "http"
routed = true\nsecrets = ["token"]\nrequired_environment = ["DATABASE", "TOKEN"]`,
    health: 'kind = "http"\npath = "/"\ninterval_ms = 200\ntimeout_ms = 1000\nfreshness_ms = 5000',
    recipe: '\n[state]\nschema = "notes/1"\n\n[[state.store]]\nid = "notes"\nkind = "sqlite"\npath = "notes.db"\n',
    interpreter: { name: 'node', path: NODE },
    port,
    user: 'irc',
    binding: `\n[environment]\nDATABASE = "{state-path:notes}"\nTOKEN = { secret = "token" }\n
[state]\nroot = "${root}"\n\n[secret.token]\nfile = "${join(fleet.work, 'token')}"\n`,
  });
  const words = [IDUNN, '--fleet', fleet.directory, 'exec'];
  const start = (...more: readonly string[]) => begin(NODE, [...words, ...more]);
  const fed = (input: string | Uint8Array, ...more: readonly string[]) => {
    const started = start(...more);
    started.child.stdin.end(input);
    return started.ended;
  };
  /** A command with a child, both of which outlive a closed input. */
  const lasting = async (...more: readonly string[]) => {
    const started = start(...more, '--', 'sh', '-c', 'sleep 1000 & echo $IDUNN_ACTIVATION; wait');
    return { ...started, run: (await started.says(/^exec-\w+\n/)).trim() };
  };
  const gone = (...runs: readonly string[]) =>
    until(
      () => leftOf(runs),
      (left) => left.length === 0,
    );
  const history = async (): Promise<string> => (await fleet.idunn('history', 'notes')).out;

  const early = await fed('', 'notes', '--', 'true');
  assert.deepEqual([early.code, early.err.split(/\W\s/)[0]], [3, 'exec-not-serving']);
  for (const { code, outcome } of await Promise.all([
    fleet.up('notes', '--reason', 'the first'),
    fleet.up('ghostlight'),
  ])) {
    assert.equal(code, 0, JSON.stringify(outcome));
  }

  await t.test('with its user, directory and secrets; the record has who, why, what and the exit (F30)', async () => {
    const line = `id -un; ls; echo "$TOKEN"; cat "$IDUNN_ACTIVATION_DIRECTORY/secrets/token" > /dev/stderr; exit 7`;
    const ran = await fed('', 'notes', '--reason', `a look at ${SECRET}`, '--', 'sh', '-c', line, SECRET);
    assert.deepEqual([ran.code, ran.out, ran.err], [7, `irc\nnotes.mjs\nsql.mjs\n${SECRET}\n`, SECRET]);
    assert.equal((await fed('', 'notes', '--', 'no-such-program')).code, 127);
    assert.match(
      await history(),
      /deploy \w+ +\w+:\w+ +admitted +the first\n.*exec sh -c .* exit 7 +a look at \[secret token\]/,
    );
    assert.ok(!(await fleet.idunn('history', '--json')).out.includes(SECRET));
  });

  await t.test('bytes pass unchanged, and a signal passes input that is not read', async () => {
    const bytes = randomBytes(1_000_000);
    assert.ok((await fed(bytes, 'notes', '--', 'cat', '/dev/stdin')).bytes.equals(bytes));
    const deaf = start('notes', '--', 'sh', '-c', 'trap "exit 9" INT; echo ready; while :; do sleep 1; done');
    deaf.child.stdin.on('error', () => {}).write(bytes);
    await deaf.says(/ready/);
    deaf.child.kill('SIGINT');
    assert.equal((await deaf.ended).code, 9);
  });

  await t.test('I1: a WAL database is read as it changes, and written only with the lease', async () => {
    await json(url, '/count');
    assert.equal(existsSync(join(root, 'notes.db-wal')), false);
    const reader = start('notes', '--', 'node', 'sql.mjs');
    reader.child.stdin.write('SELECT count(*) AS notes FROM notes\n');
    await reader.says(/"notes":0/);
    await json(url, '/add');
    reader.child.stdin.end('SELECT count(*) AS notes FROM notes\nDELETE FROM notes\n');
    assert.match((await reader.ended).out, /"notes":1\}\nattempt to write a readonly database/);
    assert.match((await fed('rm "$DATABASE"', 'notes')).err, /Read-only file system/);
    await fed('INSERT INTO notes VALUES (2)\n', 'notes', '--with-lease', '--', 'node', 'sql.mjs');
    assert.deepEqual(await json(url, '/count'), { notes: 2 });
  });

  for (const mode of ['', '--with-lease']) {
    await t.test(`a shell has a terminal with the window's size and job control ${mode}`, async () => {
      const line = `stty rows 31 cols 97; ${[NODE, ...words].map((word) => `'${word}'`).join(' ')} notes ${mode}`;
      const shell = begin('script', ['-qefc', line, '/dev/null']);
      await shell.says(/\$ $/);
      shell.child.stdin.write(`stty size < /dev/tty; sh -c 'echo sleeps$((1+1)); exec sleep 1000'\r`);
      await shell.says(/31 97\s+sleeps2/);
      shell.child.stdin.write('\u0003');
      await shell.says(/\^C[^$]*\$ $/);
      shell.child.stdin.write('code=$?; seq 20000; exit $code\r');
      const { code, out } = await shell.ended;
      assert.deepEqual([code, out.includes('\r\n20000\r\n')], [130, true]);
    });
  }

  await t.test('I1: a fence ends it and says whose it was, with the row in a file or in the database', async () => {
    const all = await Promise.all([
      lasting('notes'),
      lasting('notes', '--with-lease'),
      lasting('ghostlight', '--with-lease'),
    ]);
    for (const { code, out } of await Promise.all(['notes', 'ghostlight'].map((one) => fleet.idunn('restart', one)))) {
      assert.equal(code, 0, out);
    }
    for (const { code, err } of await Promise.all(all.map(({ ended }) => ended))) {
      assert.equal(code, 5);
      assert.match(err, /Idunn ended the command: .*\(restart by \w+:\w+, tx-/s);
    }
    assert.match((await all[2].ended).err, /was fenced/);
    assert.deepEqual(leftOf(all.map(({ run }) => run)), []);
  });

  await t.test('a caller that is killed leaves nothing', async () => {
    const both = await Promise.all([lasting('notes'), lasting('notes', '--with-lease')]);
    assert.ok(both.every(({ run }) => leftOf([run]).length >= 3));
    for (const { child } of both) child.kill('SIGKILL');
    await gone(...both.map(({ run }) => run));
    await until(history, (text) => text.match(/caller-gone/g)?.length === 2);
  });

  for (const [signal, code, outcome] of [
    ['SIGKILL', 1, /daemon-died/g],
    ['SIGTERM', 5, /daemon-stopped/g],
  ] as const) {
    await t.test(`I6: a daemon that gets ${signal} leaves nothing, and the end is recorded`, async () => {
      const both = await Promise.all([lasting('notes'), lasting('notes', '--with-lease')]);
      process.kill(daemon, signal);
      for (const { ended } of both) assert.equal((await ended).code, code);
      await gone(...both.map(({ run }) => run));
      await until(
        () => existsSync(`/proc/${daemon}/fd/0`),
        (lives) => !lives,
      );
      daemon = await fleet.daemon();
      assert.equal((await history()).match(outcome)?.length, 2);
      assert.deepEqual(await json(url, '/count'), { notes: 2 });
    });
  }
});
