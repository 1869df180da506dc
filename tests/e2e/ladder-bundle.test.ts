import assert from 'node:assert/strict';
import { mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { mysqlAt, noPostgres, sqlAt, startMysql, startPostgres, TESTED_MYSQL } from '@idunn/stores/testing';
import { type Fleet, makeFleet } from './lib/fleet.ts';

/** Writes a ladder of `qa` and `live`. Returns a function that runs a command on it, and checks its exit code. */
async function ladderOf(fleet: Fleet, place: (name: string) => object) {
  const { work } = fleet;
  const slots = [
    { name: 'qa', namespace: 'qa', role: 'qa', guarded: false, promotes_to: ['live'] },
    { name: 'live', namespace: 'live', role: 'production', guarded: true },
  ];
  const places = { apiVersion: 'idunn.places/v1', audit: 'audit.log', slots: { qa: place('qa'), live: place('live') } };
  await writeFile(join(work, 'ladder.yaml'), JSON.stringify({ apiVersion: 'idunn.ladder/v1', slots }));
  await writeFile(join(work, 'places.yaml'), JSON.stringify(places));
  return async (words: readonly string[], succeeds = true): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words, '--ladder', join(work, 'ladder.yaml'));
    assert.equal(code === 0, succeeds, out + err);
    return succeeds ? out : err;
  };
}

/** Newer than Debian's programs, whose `pg_dump` refuses it. */
const VERSION = 18;

test('a bundle of PostgreSQL and files moves with the programs that Idunn installed', {
  skip: noPostgres(VERSION),
}, async (t) => {
  await using server = await startPostgres({ version: VERSION });
  const fleet = await makeFleet(t);
  const { work } = fleet;
  await mkdir(join(work, 'releases/tools'), { recursive: true });
  await symlink(dirname(server.bin), join(work, `releases/tools/postgres-${VERSION}.0`));
  const sql = (database: string, text: string) => sqlAt(server.url.replace(/idunn$/, database), text);
  await sql('idunn', 'CREATE DATABASE live');
  await sql('live', "CREATE TABLE users (email text); INSERT INTO users VALUES ('ada'), ('bo')");
  await mkdir(join(work, 'live'));
  await writeFile(join(work, 'live/photo'), 'bytes');
  await writeFile(join(work, 'pgpass'), `*:*:*:idunn:${new URL(server.url).password}\n`, { mode: 0o600 });

  const login = { host: '127.0.0.1', port: server.port, user: 'idunn', password_file: 'pgpass' };
  const neutralise = [
    { what: 'addresses', statement: "UPDATE users SET email = 'nobody'" },
    { what: 'admins', statement: "DELETE FROM users WHERE email = 'root'" },
  ];
  const place = (name: string) => ({
    data: {
      kind: 'postgres',
      description: 'shop',
      standstill: 'nothing-runs',
      database: name,
      neutralise,
      ...login,
      watermark: { count: ['users'] },
      further_stores: { uploads: { kind: 'directory', path: name } },
    },
  });
  const idunn = await ladderOf(fleet, place);

  const bundle = join(work, 'live.bundle');
  assert.match(await idunn(['bundle', 'seal', 'live', bundle]), /complete\.$/m);
  assert.match(
    await idunn(['bundle', 'load', bundle, 'qa', '--accept', 'unscrubbed:admins']),
    /addresses: 2 rows[^]*warning: .*"admins" changed no row/,
  );
  assert.deepEqual(
    [await sql('qa', 'TABLE users'), await readdir(join(work, 'qa'))],
    [['nobody', 'nobody'], ['photo']],
  );

  await sql('live', "INSERT INTO users VALUES ('cy')");
  assert.match(await idunn(['ladder', 'compare', 'live', 'qa']), /store main .* 3 users .* 2 users\nstore uploads /);
  assert.match(
    await idunn(['ladder', 'copy', 'live', 'qa', '--confirm', 'qa', '--accept', 'unscrubbed:admins']),
    /addresses: 3 rows/,
  );
});

for (const version of TESTED_MYSQL) {
  test(`a bundle of ${version.product} ${version.major} and files is sealed, loaded and compared`, {
    skip: version.skip,
  }, async (t) => {
    const server = await startMysql(t, version);
    const fleet = await makeFleet(t);
    const { work } = fleet;
    const sql = (...statements: readonly string[]) => mysqlAt(server.root, ...statements);
    const history = version.product === 'MariaDB' ? 'WITH SYSTEM VERSIONING' : '';
    await sql(
      'CREATE DATABASE shop_live',
      'USE shop_live',
      `CREATE TABLE users (email varchar(40), seen datetime DEFAULT '2026-01-02 03:04:05') ${history}`,
      "INSERT INTO users (email) VALUES ('ada'), ('bö')",
      'CREATE VIEW addresses AS SELECT email FROM users',
      'CREATE TRIGGER lowered BEFORE INSERT ON users FOR EACH ROW SET NEW.email = LOWER(NEW.email)',
      "CREATE USER app@'%' IDENTIFIED BY 'p@ss'",
      "GRANT SELECT, SHOW VIEW ON shop_live.* TO app@'%'",
      ...(history ? ["GRANT DELETE HISTORY ON *.* TO boss@'%'"] : []),
    );
    await mkdir(join(work, 'live'));
    await writeFile(join(work, 'live/photo'), 'bytes');
    await writeFile(join(work, 'password'), '\uFEFFp@ss\r\n');

    // Production is read by the app's own user over TCP. qa is loaded by an administrator, over this server's socket.
    const { port, hash } = new URL(server.root);
    const logins = {
      live: { host: '127.0.0.1', port: Number(port), user: 'app' },
      qa: { host: hash.slice(1), user: 'boss' },
    };
    const placeWith = (statement: string) => (name: string) => ({
      data: {
        kind: 'mysql',
        description: 'shop',
        standstill: 'nothing-runs',
        database: `shop_${name}`,
        password_file: 'password',
        ...logins[name === 'qa' ? 'qa' : 'live'],
        neutralise: [{ what: 'addresses', statement }],
        watermark: { mark: { table: 'users', column: 'seen' }, count: ['users'] },
        further_stores: { uploads: { kind: 'directory', path: name } },
      },
    });
    const idunn = await ladderOf(fleet, placeWith("UPDATE users SET email = 'nöbody'"));
    const bundle = join(work, 'live.bundle');
    assert.match(await idunn(['bundle', 'seal', 'live', bundle], false), /hides its triggers.*Grant TRIGGER, EVENT/);
    await sql(
      'CREATE ROLE dumper',
      'GRANT TRIGGER, EVENT, EXECUTE ON shop_live.* TO dumper',
      "GRANT dumper TO app@'%'",
      `SET DEFAULT ROLE dumper ${history ? 'FOR' : 'TO'} app@'%'`,
    );
    assert.match(await idunn(['bundle', 'seal', 'live', bundle]), /complete\.$/m);
    assert.match(await idunn(['bundle', 'load', bundle, 'qa']), /addresses: 2 rows/);
    assert.deepEqual(await readdir(join(work, 'qa')), ['photo']);
    const inAllVersions = `SELECT DISTINCT email FROM shop_qa.users ${history && 'FOR SYSTEM_TIME ALL'}`;
    assert.deepEqual(await sql(inAllVersions), ['nöbody']);

    await sql("INSERT INTO shop_qa.users VALUES ('CY', '2026-02-03 04:05:06')");
    const own = ['nöbody', 'nöbody', 'cy'];
    assert.deepEqual(await sql('SELECT email FROM shop_qa.addresses'), own, 'the view and the trigger work');
    assert.match(
      await idunn(['ladder', 'compare', 'live', 'qa']),
      /store main +2026-01-02T03:04:05Z, 2 users +2026-02-03T04:05:06Z, 3 users\n[^]*qa holds newer data/,
    );

    const copy = ['ladder', 'copy', 'live', 'qa', '--confirm', 'qa'];
    await ladderOf(fleet, placeWith('DELETE FROM shop_live.users'));
    assert.match(await idunn(copy, false), /qa keeps its own data[^]*denied/);
    assert.deepEqual(await sql('SELECT email FROM shop_qa.addresses'), own);
    assert.deepEqual(await sql("SHOW DATABASES LIKE '%incoming'"), []);
    await ladderOf(fleet, placeWith("DELETE FROM users WHERE email = 'ada'"));
    assert.match(await idunn(copy), /addresses: 1 rows/);
    assert.deepEqual(await sql('SELECT email FROM shop_qa.addresses'), ['bö']);
    assert.deepEqual(await sql('SELECT email FROM shop_qa_previous.users'), own);

    // The view cannot be created without its column, so the exchange ends halfway, as after a crash.
    const sealQa = ['bundle', 'seal', 'qa', join(work, 'qa.bundle')];
    await ladderOf(fleet, placeWith('ALTER TABLE users RENAME COLUMN email TO mail'));
    assert.match(await idunn(copy, false), /qa may lack its views/);
    assert.match(await idunn(sealQa, false), /a load into it has not finished/);
    await ladderOf(fleet, placeWith("DELETE FROM users WHERE email = 'ada'"));
    await idunn(copy);
    assert.deepEqual(await sql('SHOW TABLES IN shop_qa'), ['addresses', 'users']);
    assert.match(await idunn(sealQa), /complete\.$/m);
  });
}
