import assert from 'node:assert/strict';
import { execFileSync, fork, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, realpathSync } from 'node:fs';
import { appendFile, lstat, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { PreviewSettings } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import { noPostgres, startMysql, startPostgres, TESTED_MYSQL } from '@idunn/stores/testing';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { NO_PODMAN, type Podman, startPodman, writeImageArchive } from './lib/podman.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const skip = (!IS_ROOT && 'previews need root') || needsGroups;
/** Every value that must not reach a preview begins so. */
const SECRET = 'zqsecret';
const USERS = { shop: 'irc', one: 'list', two: 'proxy' } as const;

/** Serves, or runs the SQL of its argument in its database. */
const APP = `import { execFileSync } from 'node:child_process';
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const [sql, { DB, PORT }] = [process.argv[2], process.env];
const client = (name, ...words) => execFileSync(name, words, { stdio: 'inherit' });
if (sql === undefined) createServer((_, response) => response.end()).listen(Number(PORT), '127.0.0.1');
else if (DB.startsWith('postgres')) client('/usr/bin/psql', '-qAt', '-vON_ERROR_STOP=1', '-c', sql, DB);
else if (DB.startsWith('mysql')) {
  const { hostname, port, username, password, pathname } = new URL(DB);
  const login = ['-h' + hostname, '-P' + port, '-u' + decodeURIComponent(username), '-p' + password];
  const plain = ['--no-defaults', '--default-character-set=utf8mb4'];
  client('/usr/bin/mariadb', ...plain, ...login, '-Ne', sql, pathname.slice(1));
} else if (!sql.startsWith('SELECT')) new DatabaseSync(DB).exec(sql);
else for (const row of new DatabaseSync(DB).prepare(sql).all()) console.log(Object.values(row).join());
`;
const PEOPLE = `CREATE TABLE people (id int PRIMARY KEY, email varchar(99), phone varchar(99));
  CREATE INDEX by_email ON people (email);
  INSERT INTO people VALUES (1, '${SECRET}ada', '${SECRET}1'), (2, '${SECRET}bo', '${SECRET}2'), (3, '${SECRET}', '');
  DELETE FROM people WHERE id = 3;`;
const byApp = (sql: string): string[] => ['node', 'app.mjs', sql];
/** The command sees what the statements did. */
const SCRUB = {
  neutralise: [{ what: 'phones', statement: "UPDATE people SET phone = 'a;'; UPDATE people SET phone = 'nö'" }],
  scrub: byApp("UPDATE people SET email = 'nobody' WHERE phone = 'nö'"),
};

const IDLE = [
  { what: 'no match', statement: 'DELETE FROM people WHERE id = 9' },
  { what: 'no count', statement: 'DROP TABLE IF EXISTS absent' },
];
const IDLE_ROWS = [
  { what: 'no match', rows: 0 },
  { what: 'no count', rows: null },
];

/** The files whose name or raw bytes have the secret. */
function secretsIn(...directories: readonly string[]): string[] {
  const found = spawnSync('grep', ['-rlaD', 'skip', SECRET, ...directories], { encoding: 'utf8' });
  const named = execFileSync('find', [...directories, '-name', `*${SECRET}*`], { encoding: 'utf8' });
  return `${found.stdout}${named}`.split('\n').filter(Boolean);
}

function must<T>(outcome: Outcome<T>): T {
  assert.ok(outcome.ok, JSON.stringify(outcome));
  return outcome.value;
}

function reasonOf(outcome: Outcome<unknown>): string {
  assert.ok(!outcome.ok);
  return `${outcome.refusal.code}: ${outcome.refusal.reason}`;
}

async function shopFleet(t: TestContext, kind: 'sqlite' | 'postgres' | 'mysql', engine?: () => Promise<Podman>) {
  // The daemon must end before its fleet, whose programs it would start again.
  t.after(() => kill());
  const fleet = await makeFleet(t);
  if (engine)
    await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${(await engine()).socket}"\n`);
  async function prepend(target: string, line: string): Promise<void> {
    const file = join(fleet.directory, `bindings/${target}.toml`);
    await writeFile(file, `${line}\n${await readFile(file, 'utf8')}`);
  }
  const asPreview = (target: string): Promise<void> => prepend(target, 'preview_of = "shop"');
  async function start() {
    const child = fork(join(import.meta.dirname, 'lib/data-daemon.mjs'), [fleet.directory], { execArgv: [] });
    // A wait for a message then fails at once. A test that kills the daemon leaves no exit code.
    child.once('exit', (code) => code === null || child.emit('error', new Error(`the daemon exited with ${code}`)));
    await once(child, 'message');
    return child;
  }
  let [daemon, port] = [await start(), Number(new URL(fleet.url).port) + 14];
  async function kill(): Promise<void> {
    if (daemon.kill('SIGKILL')) await once(daemon, 'exit');
  }
  async function call<T>(name: string, order: object | string): Promise<Outcome<T>> {
    daemon.send({ name, order });
    return (await once(daemon, 'message'))[0];
  }
  async function idunn(...words: readonly string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, err + out);
    return out.trim();
  }
  /** Binds `shop` or one of its previews. */
  async function bind(target: keyof typeof USERS, url?: string): Promise<string> {
    const root = join(fleet.work, target);
    await mkdir(root);
    const [path, slot] = kind === 'sqlite' ? ['path = "data/app.db"', 'path'] : ['', 'url'];
    await addAttended(fleet, {
      target,
      user: USERS[target],
      files: { 'app.mjs': APP },
      service: `path = "app.mjs"\ninterpreter = "node"\nrequired_environment = ["PORT", "DB", "FILES"]
protocol = "http"\nrouted = true`,
      health: 'kind = "http"\npath = "/"',
      recipe: `[[state.store]]\nid = "db"\nkind = "${kind}"\n${path}
[[state.store]]\nid = "files"\nkind = "files"\npath = "data"\n`,
      interpreter: { name: 'node', path: realpathSync(process.execPath) },
      port: port++,
      binding: `[state]\nroot = "${root}"\nbackup_schedule = false\n${url ? `${kind} = { secret = "server" }` : ''}
[environment]\nPORT = "{endpoint-port}"\nDB = "{state-${slot}:db}"\nFILES = "{state-path:files}"\n`,
    });
    await (target === 'shop' ? prepend(target, 'accept = ["unscrubbed:no match"]') : asPreview(target));
    const words = [fleet.command, '--fleet', fleet.directory, 'secret', 'set', target, 'server'];
    if (url) execFileSync(process.execPath, words, { input: url });
    return root;
  }
  const scratch = ['.copies', '.database-copies'].map((name) => join(fleet.work, 'releases', name));
  return {
    fleet,
    idunn,
    bind,
    asPreview,
    call,
    sql: (target: string, text: string) => idunn('exec', target, '--with-lease', '--', ...byApp(text)),
    copy: (into: string, settings: Partial<PreviewSettings>) =>
      call<{ backup: string; commit: string; changedRows: unknown }>('copyData', {
        from: 'shop',
        into,
        settings: { neutralise: [], uploads: false, ...settings },
      }),
    /** The working copies, without the empty servers that temporary ones start from. */
    copies: async () =>
      (await Promise.all(scratch.map((path) => readdir(path).catch(() => []))))
        .flat()
        .filter((name) => !name.startsWith('template-')),
    crash: async () => {
      await kill();
      daemon = await start();
    },
  };
}

test('a preview gets a scrubbed copy of SQLite data, or none', { skip }, async (t) => {
  const { fleet, idunn, bind, call, sql, copy, copies, crash } = await shopFleet(t, 'sqlite');
  const live = await bind('shop');
  const root = await bind('one');
  assert.match(reasonOf(await copy('one', SCRUB)), /^preview-not-copied: shop has never served/);
  await idunn('up', 'shop');
  await sql('shop', `PRAGMA journal_mode = WAL; ${PEOPLE}`);
  await writeFile(join(live, `data/${SECRET}.jpg`), 'a photo');
  assert.equal(must(await call('serverOf', 'shop')), null);

  await t.test('a failed scrub shows its output, and leaves no copy', async () => {
    const failed = await copy('one', { scrub: ['sh', '-c', 'echo no such column >&2; exit 4'] });
    assert.match(reasonOf(failed), /^scrub-failed: .*the scrub ended with exit code 4.*\| no such column/s);
    const wrong = await copy('one', { neutralise: [{ what: 'mail', statement: 'DELETE FROM outbox' }] });
    assert.match(reasonOf(wrong), /^scrub-failed: .*"mail": no such table: outbox/);
    assert.match(reasonOf(await copy('one', { scrub: ['absent'] })), /^scrub-failed: .*has absent/);
    assert.deepEqual([await copies(), await readdir(root)], [[], []]);
  });

  await t.test('the next daemon deletes the copy of one that died', async () => {
    void copy('one', { scrub: ['sh', '-c', 'touch "$FILES/begun"; sleep 600'] });
    const hasBegun = (name: string) => existsSync(join(fleet.work, 'releases/.copies', name, 'state/data/begun'));
    await until(copies, (names) => names.some(hasBegun));
    await crash();
    await until(copies, (names) => names.length === 0);
    assert.deepEqual(await readdir(root), []);
  });

  await t.test('the live release scrubs, without a network, and the uploads stay behind', async () => {
    const [{ file }] = JSON.parse(await idunn('backup', 'shop', '--list', '--json')).backups;
    await fleet.commit({ 'shop/app.mjs': `${APP}// Only the next release has this line.\n` });
    const isConfined = '! grep -q "next release" app.mjs && test $(grep -c : /proc/net/dev) = 1';
    const scrub = ['sh', '-c', `${isConfined} && exec "$@"`, 'sh', realpathSync(process.execPath)];
    assert.equal(must(await copy('one', { ...SCRUB, scrub: [...scrub, ...SCRUB.scrub.slice(1)] })).backup, file);
    assert.deepEqual([secretsIn(root), await copies()], [[], []]);
    assert.notDeepEqual(secretsIn(live), []);
    await idunn('up', 'one');
    assert.equal(await sql('one', 'SELECT * FROM people'), '1,nobody,nö\n2,nobody,nö');
    assert.equal(await sql('shop', 'SELECT email FROM people WHERE id = 1'), `${SECRET}ada`);
  });

  await t.test('a seed writes, and one that fails shows its output', async () => {
    must(await call('seedData', { into: 'one', argv: byApp("INSERT INTO people VALUES (7, 'seeded', '')") }));
    assert.equal(await sql('one', 'SELECT email FROM people WHERE id = 7'), 'seeded');
    const failed = await call('seedData', { into: 'one', argv: byApp('DELETE FROM absent') });
    assert.match(reasonOf(failed), /^seed-failed: .*exit code 1.*no such table: absent/s);
  });

  await t.test('a new release gets a new backup, which may be copied as it is, with its uploads', async () => {
    const second = await bind('two');
    const { revision } = (await fleet.up('shop')).outcome;
    // The head of the branch declares another database than the live release.
    await fleet.edit('deployment/two.toml', (text) => text.replace('app.db', 'next.db'));
    const { backup, commit } = must(await copy('two', { scrub: false, uploads: true }));
    const { backups } = JSON.parse(await idunn('backup', 'shop', '--list', '--json'));
    assert.deepEqual([commit, backups.map((one: { file: string }) => one.file)], [revision, [backup]]);
    assert.deepEqual(secretsIn(join(second, 'data')), [
      join(second, 'data/app.db'),
      join(second, `data/${SECRET}.jpg`),
    ]);
  });
});

test('no old row of PostgreSQL reaches the preview’s server', { skip: skip || noPostgres() }, async (t) => {
  await using hosted = await startPostgres();
  await using own = await startPostgres();
  execFileSync(join(hosted.bin, 'psql'), [hosted.superuserUrl, '-qc', 'ALTER ROLE idunn BYPASSRLS']);
  const { idunn, bind, call, sql, copy, copies } = await shopFleet(t, 'postgres');
  await bind('shop', hosted.url);
  const root = await bind('one', own.url);
  await idunn('up', 'shop');
  const derived = 'CREATE MATERIALIZED VIEW emails AS SELECT email FROM people; ANALYZE people';
  const hidden = `CREATE TABLE hidden AS SELECT '${SECRET}' AS note;
    ALTER TABLE hidden ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY`;
  await sql('shop', `${PEOPLE} ${derived}; ${hidden}`);
  assert.match(String(must(await call('serverOf', 'shop'))), /^postgres:\d\d$/);
  const wrong = await copy('one', { neutralise: [{ what: 'mail', statement: 'DELETE FROM outbox' }] });
  assert.match(reasonOf(wrong), /^scrub-failed: .*"mail": .*"outbox" does not exist/);
  const idle = await copy('one', { neutralise: [{ what: 'typo', statement: 'DELETE FROM people WHERE id = 9' }] });
  assert.match(reasonOf(idle), /^scrub-failed: .*"typo" changed no row/);
  const neutralise = [...SCRUB.neutralise, { what: 'notes', statement: 'DELETE FROM hidden' }, ...IDLE];
  const { changedRows } = must(await copy('one', { ...SCRUB, neutralise }));
  assert.deepEqual(changedRows, [{ what: 'phones', rows: 4 }, { what: 'notes', rows: 1 }, ...IDLE_ROWS]);
  await idunn('up', 'one');
  assert.equal(await sql('one', 'SELECT * FROM people, emails LIMIT 1'), '1|nobody|nö|nobody');
  for (const { bin, superuserUrl } of [hosted, own]) execFileSync(join(bin, 'psql'), [superuserUrl, '-qcCHECKPOINT']);
  assert.deepEqual([secretsIn(root, own.directory), await copies()], [[], []]);
  assert.notDeepEqual(secretsIn(hosted.directory), []);
  assert.equal(await sql('shop', 'SELECT email FROM people WHERE id = 1'), `${SECRET}ada`);
});

const LISTENER = String.raw`socket(S, 2, 1, 0); bind(S, pack("Snx12", 2, 80)); listen(S, 9); $SIG{PIPE} = "IGNORE";
  while (accept(C, S)) { sysread(C, $_, 9999); syswrite(C, "HTTP/1.0 200 OK\r\n\r\n"); close(C) }`;
const [MARIADB] = TESTED_MYSQL;

test('a hosted MariaDB is copied into one of idunn add', { skip: skip || (MARIADB?.skip ?? true) }, async (t) => {
  assert.ok(MARIADB);
  const hosted = await startMysql(t, MARIADB);
  const { fleet, idunn, bind, asPreview, call, sql, copy, copies } = await shopFleet(t, 'mysql');
  await bind('shop', hosted.url);
  const root = await bind('one');
  await idunn('up', 'shop');
  await sql('shop', `${PEOPLE} CREATE FULLTEXT INDEX words ON people (email); CREATE VIEW v AS SELECT * FROM people`);
  assert.equal(must(await call('serverOf', 'shop')), 'mariadb');
  await idunn('add', 'mariadb', '--to', 'one', '--port', String(Number(new URL(fleet.url).port) + 19));
  await asPreview('one-mariadb');
  await idunn('up', 'one-mariadb');
  const { changedRows } = must(await copy('one', { ...SCRUB, neutralise: [...SCRUB.neutralise, ...IDLE] }));
  assert.deepEqual(changedRows, [{ what: 'phones', rows: 4 }, ...IDLE_ROWS]);
  await idunn('up', 'one');
  assert.equal(await sql('one', 'SELECT * FROM v'), '1\tnobody\tnö\n2\tnobody\tnö');
  await idunn('down', 'one');
  await idunn('down', 'one-mariadb');
  const server = join(fleet.directory, 'data/one-mariadb');
  assert.equal(spawnSync('grep', ['-rqa', 'nobody', server]).status, 0);
  assert.deepEqual([secretsIn(root, server), await copies()], [[], []]);
});

test('the scrub of an image runs in its container, and the files keep their owners', {
  skip: skip || NO_PODMAN,
}, async (t) => {
  const { fleet, idunn, asPreview, copy, copies } = await shopFleet(t, 'sqlite', () => startPodman(t));
  await writeImageArchive(join(fleet.repository, 'app.tar'), {
    programs: ['perl', 'test', 'chown', 'cat'].map((name) => `/usr/bin/${name}`),
    config: { Entrypoint: ['perl'], Cmd: ['-e', LISTENER], StopSignal: 'SIGKILL' },
  });
  const model = await readFile(join(fleet.directory, 'bindings/ghostlight.toml'), 'utf8');
  for (const [at, target] of (['shop', 'one'] as const).entries()) {
    await mkdir(join(fleet.work, target));
    await fleet.commit({
      [`${target}.toml`]: `schema = "idunn.recipe/v1"\ntarget = "${target}"
health = { kind = "command", argv = ["test", "-d", "/data"] }
artifact = [{ id = "app", kind = "file", path = "app.tar" }]
service = { image = { artifact = "app" }, port = 80, protocol = "http", routed = true }
state.store = [{ id = "data", kind = "files", path = "data", mount = "/data" }]\n`,
    });
    const source = model.match(/^(?:origin|ref|minimum_revision) = .*$/gm)?.join('\n');
    await writeFile(
      join(fleet.directory, `bindings/${target}.toml`),
      `schema = "idunn.binding/v1"\ntarget = "${target}"\n[source]\n${source}\nrecipe = "${target}.toml"
[workload]\ndriver = "container"\nuser = "${USERS[target]}"\ncontainer_root = "mapped"
[endpoint]\n[route]\nlisten.port = ${Number(new URL(fleet.url).port) + 14 + at}
[state]\nroot = "${join(fleet.work, target)}"\n`,
    );
  }
  await asPreview('one');
  await idunn('up', 'shop');
  await idunn('exec', 'shop', '--with-lease', '--', 'sh', '-c', `echo ${SECRET} > /data/a; chown 33:44 /data/a`);
  must(await copy('one', { scrub: ['sh', '-c', 'echo nobody > /data/a'], uploads: true }));
  await idunn('up', 'one');
  assert.equal(await idunn('exec', 'one', '--', 'cat', '/data/a'), 'nobody');
  const { uid, gid } = await lstat(join(fleet.work, 'one/data/a'));
  assert.deepEqual([uid % 65_536, gid % 65_536, secretsIn(join(fleet.work, 'one')), await copies()], [33, 44, [], []]);
  assert.equal(await idunn('exec', 'shop', '--', 'cat', '/data/a'), SECRET);
});
