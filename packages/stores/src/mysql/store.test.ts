import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { must } from '@idunn/authority/testing';
import { ok } from '@idunn/kernel';
import { openSession } from './connection.ts';
import { placeLoaded } from './place.ts';
import { loadingOf, restoreOf, sidesOf } from './restore.ts';
import { setRow } from './row.ts';
import { said, served } from './testing/served.ts';
import { mysqlAt, mysqlSite, startMysql, TESTED_MYSQL } from './testing/server.ts';
import { parseAdminUrl } from './url.ts';

const BYTES = Buffer.from(Array.from({ length: 512 }, (_, at) => (at * 7) % 256)).toString('hex');
const SCHEMA = [
  'ALTER DATABASE COLLATE utf8mb4_swedish_ci',
  `CREATE TABLE a (id int AUTO_INCREMENT PRIMARY KEY, b blob, l varchar(9) CHARSET latin1, t text, bits bit(8),
    g int AS (id2 * 2) STORED, id2 int, p point, CONSTRAINT small CHECK (id2 < 99))`,
  'CREATE TABLE `ö.b?` (a int, CONSTRAINT link FOREIGN KEY (a) REFERENCES a (id))',
  'CREATE TABLE plain (n int) ENGINE = MyISAM',
  `INSERT INTO a (b, l, t, bits, id2, p)
    VALUES (X'${BYTES}', 'é', '😀 DEFINER=\`root\`@\`%\`;\\n', 39, 4, POINT(1, 2))`,
  'INSERT INTO `ö.b?` VALUES (1), (1)',
  "CREATE FUNCTION f() RETURNS text DETERMINISTIC BEGIN /* it's ; */ RETURN 'ü DEFINER=`x`@`y` ;'; END",
  'CREATE VIEW z AS SELECT id, f() AS f FROM a',
  'CREATE VIEW v AS SELECT * FROM z',
  'CREATE PROCEDURE p() SELECT 1',
  'CREATE TRIGGER DB.g AFTER INSERT ON DB.a FOR EACH ROW INSERT INTO plain VALUES (NEW.id)',
  "CREATE EVENT e ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM plain",
];
const ofOwn = (what: string, table: string, prefix: string): string =>
  `(SELECT GROUP_CONCAT(${what} ORDER BY 1) FROM information_schema.${table} WHERE ${prefix}SCHEMA = DATABASE())`;
const CONTENT = `SELECT CONCAT_WS('|', HEX(b), HEX(l), HEX(t), HEX(bits), g, ST_AsText(p), (SELECT f FROM v),
  @@collation_database,
  ${ofOwn('TABLE_NAME', 'TABLES', 'TABLE_')}, ${ofOwn('ROUTINE_DEFINITION', 'ROUTINES', 'ROUTINE_')},
  ${ofOwn('STATUS', 'EVENTS', 'EVENT_')}, ${ofOwn('ACTION_STATEMENT', 'TRIGGERS', 'TRIGGER_')},
  ${ofOwn('UNIQUE_CONSTRAINT_SCHEMA = DATABASE()', 'REFERENTIAL_CONSTRAINTS', 'CONSTRAINT_')}) FROM a`;

for (const version of TESTED_MYSQL) {
  test(`a store in ${version.product} ${version.major}`, { skip: version.skip }, async (t) => {
    const server = await startMysql(t, version, {
      sql_mode: 'STRICT_ALL_TABLES,NO_ZERO_DATE',
      lower_case_table_names: '1',
    });
    const shop = await served(t, server);
    const { state, access, store } = shop;
    const sequence = ['CREATE SEQUENCE s', 'CREATE TABLE n (n int DEFAULT nextval(s))'];
    const schema = [...SCHEMA, ...(version.product === 'MariaDB' ? sequence : [])];
    await mysqlAt(shop.url, ...schema.map((one) => one.replaceAll('DB.', `\`${state.stateId}\`.`)));
    const [content, { dump: file = '', rows }] = [await mysqlAt(shop.url, CONTENT), await shop.dump()];

    await t.test('a backup loads with the rows that it has counted', async () => {
      assert.deepEqual([rows?.['db/a'], rows?.['db/ö.b?'], rows?.['db/plain']], [1, 2, 0]);
      assert.deepEqual(must(await store.onLoadedDump({ state, file }, t.signal, async (one) => ok(one.rows))), rows);
    });

    await t.test('a rehearsal is as strict as the live server, and sees what changes', async () => {
      const rehearsal = { timeoutMs: 60_000, copyLimitBytes: 1e9 };
      const tried = await store.onTrialCopy({ state, rehearsal }, t.signal, async (copy) => {
        const url = `${copy.access.url}#${copy.access.socket}`;
        const strict = "SELECT CONCAT(@@global.sql_mode, ' ', @@lower_case_table_names)";
        assert.deepEqual(await mysqlAt(url, strict), ['STRICT_ALL_TABLES,NO_ZERO_DATE 1']);
        assert.deepEqual(await mysqlAt(url, CONTENT), content);
        for (const [value, writes] of [
          ['id2', false],
          ['5', true],
        ] as const) {
          const hasWritten = await copy.watch('writes');
          await mysqlAt(url, `UPDATE a SET id2 = ${value}`);
          assert.equal(await hasWritten(), writes);
        }
        await mysqlAt(url, 'ALTER TABLE a DROP t, MODIFY l varchar(20) CHARSET latin1');
        return ok((await copy.compare()).breaksOld);
      });
      assert.deepEqual(must(tried), ['a.t is gone']);
    });

    await t.test('a restore brings everything back and removes the rest, after a crash at any step', async () => {
      for (let [steps, isCut] = [0, true]; isCut; steps += 1) {
        const [id, later] = [`crash-${steps}`, ['CREATE TABLE later (n int)', 'CREATE PROCEDURE later() SELECT 1']];
        await mysqlAt(await shop.serve(), ...later, 'UPDATE a SET t = NULL', 'ALTER DATABASE COLLATE latin1_bin');
        must(await shop.load(id, file));
        const { incoming, replaced } = sidesOf(state.stateId, id);
        let left = steps;
        const cut = await access.apart(state, async (db) => {
          await setRow(db, { restored: id, is_placing: true });
          const query: typeof db.session.query = (text, values) =>
            !text.startsWith('SELECT') && left-- === 0 ? Promise.reject(new Error()) : db.session.query(text, values);
          return ok(
            await placeLoaded({ ...db, session: { query } }, incoming, replaced).then(
              () => false,
              () => true,
            ),
          );
        });
        isCut = must(cut);
        // Another load must not take the tables of a restore that has committed.
        if (steps === 0) must(await loadingOf(access, state, 'other').load(null, t.signal));
        assert.equal(must(await restoreOf(access, state, id).isSwapped()), true);
        assert.deepEqual(must(await restoreOf(access, state, id).finish(false)), []);
        assert.deepEqual(await mysqlAt(await shop.serve(), CONTENT), content, `after ${steps} steps`);
      }
    });

    await t.test('another service takes the dump, packed and with the lines of a whole server', async () => {
      const [other, packed] = [await served(t, server), join(state.root, 'all.sql.gz')];
      const start = "SET @@GLOBAL.GTID_PURGED='a:1';\nUSE `mysql`;\nDROP TABLE user;\n";
      writeFileSync(packed, gzipSync(Buffer.concat([Buffer.from(start), readFileSync(file)])));
      const url = await other.restore('import', packed);
      assert.deepEqual(await mysqlAt(url, CONTENT), content);
      assert.deepEqual(await mysqlAt(url, 'INSERT INTO a (id2) VALUES (1)', 'SELECT n FROM plain'), [2]);
      if (version.product === 'MariaDB') await mysqlAt(url, 'INSERT INTO n VALUES ()');
    });

    await t.test('a dump reaches no other database and no file, and a bad one harms nothing', async () => {
      const bad = join(state.root, 'bad.sql');
      for (const [line, why] of [
        [`DROP TABLE \`${state.stateId}\`.plain`, /denied/],
        [`LOAD DATA LOCAL INFILE '${bad}' INTO TABLE x`, /disabled|not allowed/],
        ['USE one; USE two', /dump only one/],
      ] as const) {
        writeFileSync(bad, `CREATE TABLE \`x\` (t text);\n${line};\n`);
        assert.match(said(await shop.load('bad', bad)), why);
      }
      must(await store.sweep(state));
      assert.deepEqual(await mysqlAt(await shop.serve(), CONTENT), content);
      assert.deepEqual(await mysqlAt(server.root, "SHOW DATABASES LIKE '%\\_%ing\\_%'"), []);
    });

    await t.test('I1: the grant ends the old sessions, and a reader cannot write', async () => {
      const url = await shop.serve();
      const old = await openSession({ ...must(parseAdminUrl(url, 'url')), database: state.stateId });
      for (const statement of ['BEGIN', 'DELETE FROM `ö.b?`']) await old.query(statement);
      await shop.serve();
      try {
        await assert.rejects(old.query('COMMIT'));
      } finally {
        await old.close();
      }
      await assert.rejects(mysqlAt(url, 'SELECT 1'), /Access denied/);
      const reader = must(await store.urlOf(state, { kind: 'reader' }));
      assert.deepEqual(await mysqlAt(reader, 'SELECT COUNT(*) FROM `ö.b?`'), [2]);
      for (const write of ['DELETE FROM plain', 'CALL p()']) await assert.rejects(mysqlAt(reader, write), /denied/);
    });

    await t.test('another fleet’s database, and one that Idunn did not make, are left alone', async () => {
      const [url, rival] = [await shop.serve(), mysqlSite(t, server, { fleet: 'g', stateId: state.stateId })];
      must(await rival.lease.prepare(rival.state));
      const claim = await rival.lease.readClaim(rival.state);
      assert.equal(claim.kind === 'seen' && claim.value.fleet, 'f');
      assert.match(said(await rival.servers.mysql.lockOutAll(rival.state)), /^foreign-claim/);
      assert.match(said(await rival.servers.mysql.drop(rival.state)), /^foreign-claim/);
      assert.deepEqual(await mysqlAt(url, CONTENT), content);
      const system = mysqlSite(t, server, { stateId: 'mysql' });
      assert.match(said(await system.lease.prepare(system.state)), /Idunn did not create it/);
    });

    await t.test('TLS is used as the URL demands', async () => {
      const [data] = await mysqlAt(server.root, 'SELECT @@datadir');
      const dumped = (query: string) =>
        served(t, { ...server, url: `${server.url}?${query}` }).then((one) => one.dump());
      await dumped('ssl-mode=PREFERRED');
      // Only MySQL makes certificates by itself.
      if (version.product === 'MariaDB') return assert.rejects(dumped('ssl-mode=REQUIRED'), /secure connection/);
      await dumped(`ssl-ca=${String(data)}ca.pem`);
      await assert.rejects(dumped('ssl-mode=VERIFY_CA'), /certificate/);
      await assert.rejects(dumped(`ssl-mode=VERIFY_IDENTITY&ssl-ca=${String(data)}ca.pem`), /does not match/);
    });

    await t.test('a backup under writes has one moment of InnoDB and MyISAM', async () => {
      const [url, stop] = [await shop.serve(), new AbortController()];
      const session = await openSession({ ...must(parseAdminUrl(url, 'url')), database: state.stateId });
      // The trigger adds a row to the MyISAM table.
      const writing = (async () => {
        while (!stop.signal.aborted) await session.query('INSERT INTO a (id2) VALUES (1)');
      })();
      const { rows: counted = {} } = await shop.dump().finally(() => stop.abort());
      try {
        await writing;
      } finally {
        await session.close();
      }
      assert.equal(counted['db/a'], (counted['db/plain'] ?? Number.NaN) + 1);
    });

    await t.test('I15: a database that is dropped and made again does not pass for the old one', async () => {
      const blog = await served(t, server);
      const [name, prepared] = [`\`${blog.state.stateId}\``, () => blog.lease.prepare(blog.state).then(said)];
      const remake = () => mysqlAt(server.root, `DROP DATABASE ${name}`, `CREATE DATABASE ${name}`);
      // The tables are seen while the service runs, or when its lease moves.
      for (const see of [() => blog.lease.look(blog.state), blog.serve]) {
        await mysqlAt(await blog.serve(), 'CREATE TABLE post (n int)');
        await see();
        await remake();
        assert.match(await prepared(), /^store-missing.*has lost all its tables/);
        must(await blog.lease.mark(blog.state, 'anew'));
        assert.equal(await prepared(), 'ok');
      }
      const empty = (await blog.dump()).dump;
      await blog.restore('full', file);
      await remake();
      assert.match(await prepared(), /^store-missing/);
      await blog.restore('empty', empty);
      assert.equal(await prepared(), 'ok');
    });

    await t.test('I15: a dropped database is not made anew', async () => {
      await mysqlAt(server.root, `DROP DATABASE \`${state.stateId}\``);
      assert.match(said(await shop.lease.prepare(state)), /^store-missing.*was dropped/);
    });
  });
}
