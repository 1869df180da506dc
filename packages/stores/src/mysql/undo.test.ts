import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { ok } from '@idunn/kernel';
import { until } from '@idunn/kernel/testing';
import type { TrialDatabase } from '../store/server-port.ts';
import { withSession } from './connection.ts';
import { served } from './testing/served.ts';
import { addressOf, mysqlAt, mysqlScriptAt, startMysql, TESTED_MYSQL } from './testing/server.ts';

const ZONE = `INSERT INTO mysql.time_zone VALUES (1, 'N'); INSERT INTO mysql.time_zone_name VALUES ('Test/East', 1);
  INSERT INTO mysql.time_zone_transition_type VALUES (1, 0, 7200, 0, 'E')`;
const TICKS = 'SELECT COUNT(*) FROM tick';
const TICKING = `CREATE TABLE tick (n int);
  CREATE EVENT ticking ON SCHEDULE EVERY 1 SECOND DO INSERT INTO tick VALUES (1)`;

const countAt = async (url: string, query = TICKS): Promise<number> => Number((await mysqlAt(url, query))[0]);
const exceeds = (url: string, count: number, query = TICKS) =>
  until('an event runs', async () => (await countAt(url, query)) > count, 30_000);

for (const version of TESTED_MYSQL) {
  test(`the undo in ${version.product} ${version.major}`, { skip: version.skip }, async (t) => {
    const server = await startMysql(t, version);
    await mysqlScriptAt(server.root, ZONE);
    async function shopWith(script: string) {
      const shop = await served(t, server);
      const { state, store } = shop;
      await mysqlScriptAt(shop.url, script);
      const order = { state, rehearsal: { timeoutMs: 60_000, copyLimitBytes: 1e9 } };
      const rehearse = async <T>(work: (url: string, copy: TrialDatabase) => Promise<T>): Promise<T> =>
        must(
          await store.onTrialCopy(order, t.signal, (copy) =>
            work(`${copy.access.url}#${copy.access.socket}`, copy).then(ok),
          ),
        );
      return { ...shop, rehearse, undo: store.undoOf(state), root: server.root.replace('/#', `/${state.stateId}#`) };
    }

    await t.test('a rehearsal names the view that it breaks, and the next one can mend it', async () => {
      const shop = await shopWith('CREATE TABLE sale (total int); CREATE VIEW report AS SELECT total FROM sale');
      const warningsOf = (migration: string) =>
        shop.rehearse((url, copy) => mysqlAt(url, migration).then(() => copy.differences()));
      assert.match((await warningsOf('RENAME TABLE sale TO sales')).join(), /breaks the view report/);
      await mysqlAt(shop.url, 'RENAME TABLE sale TO sales');
      assert.deepEqual(await warningsOf('ALTER VIEW report AS SELECT total FROM sales'), []);
      const { dump: first = '', warnings } = await shop.dump();
      assert.match(String(warnings), /view report is broken/);
      const placeholderIn = (file = '') => /^CREATE VIEW `report`.*`total`.*/m.exec(readFileSync(file, 'utf8'))?.[0];
      await shop.restore('again', first);
      assert.equal(placeholderIn((await shop.dump()).dump), placeholderIn(first) ?? assert.fail('its query is lost'));
    });

    await t.test('a backup runs no view, and survives one whose index is gone', async () => {
      const shop = await shopWith(`CREATE TABLE t (n int, KEY k (n)); INSERT INTO t VALUES (1), (2);
        CREATE VIEW hinted AS SELECT n FROM t USE INDEX (k); DROP INDEX k ON t;
        CREATE VIEW failing AS SELECT * FROM t WHERE n = (SELECT n FROM t)`);
      assert.deepEqual(String((await shop.dump()).warnings).match(/view \w+/g), ['view hinted']);
    });

    await t.test('copies know the time zones, and run no events', async () => {
      const { rehearse, store, state, dump } = await shopWith(`SET time_zone = 'Test/East'; ${TICKING}`);
      const query = "SELECT CONCAT(HOUR(CONVERT_TZ('2026-01-01', '+00:00', 'Test/East')), ' ', @@event_scheduler)";
      assert.deepEqual(await rehearse((url) => mysqlAt(url, query)), ['2 OFF']);
      const tried = await store.onLoadedDump({ state, file: (await dump()).dump ?? null }, t.signal, ({ access }) =>
        mysqlAt(`${access.url}#${access.socket}`, query).then(ok),
      );
      assert.deepEqual(must(tried), ['2 OFF']);
    });

    await t.test('a server without a live one has the machine’s time zones, and MD5', async () => {
      const { store, state } = await served(t, server);
      const query = "SELECT CONCAT(HOUR(CONVERT_TZ('2026-07-01', 'UTC', 'Europe/Oslo')), ' ', LENGTH(MD5('')))";
      const found = await store.onEmptyDatabase(state, t.signal, ({ url, socket }) =>
        mysqlAt(`${url}#${socket}`, query).then(ok),
      );
      assert.deepEqual(must(found), ['2 32']);
    });

    await t.test('events pause for a migration, and go on after its success or its undo', async () => {
      const [shop, neighbour] = [await shopWith(TICKING), await shopWith(TICKING)];
      for (const [round, isUndone] of [false, true].entries()) {
        const once = 'CREATE EVENT once ON SCHEDULE AT NOW() + INTERVAL 3 SECOND DO INSERT INTO tick VALUES (2)';
        await mysqlAt(await shop.serve(), once);
        must((await shop.undo.pauseWriters?.()) ?? assert.fail());
        const { dump, rows } = await shop.dump();
        await exceeds(neighbour.url, (await countAt(neighbour.url)) + 4);
        const count = await countAt(shop.root);
        assert.equal(count, rows?.['db/tick']);
        const url = await (isUndone ? shop.restore('undo', dump) : shop.serve());
        await exceeds(url, round, `${TICKS} WHERE n = 2`);
        await exceeds(url, count + 2);
      }
    });

    await t.test('what no load brings back is an obstacle, or is named', async () => {
      const shop = await shopWith(`SET time_zone = '+09:00';
        CREATE TABLE visit (id int PRIMARY KEY, at timestamp NULL, day date AS (DATE(at)) STORED);
        INSERT INTO visit (id, at) VALUES (1, '2026-01-01 12:00')`);
      assert.deepEqual(must(await shop.undo.outlook()), { obstacles: [], losses: [], prepareMs: 0 });
      await mysqlScriptAt(
        shop.root,
        `SET time_zone = '+09:00'; INSERT INTO visit (id, at) VALUES (2, '2026-01-01 01:00');
        CREATE PROCEDURE p() DO 1; GRANT EXECUTE ON PROCEDURE p TO boss; CREATE DATABASE crm;
        CREATE TABLE crm.note (id int, FOREIGN KEY (id) REFERENCES \`${shop.state.stateId}\`.visit (id))`,
      );
      const { obstacles, losses } = must(await shop.undo.outlook());
      assert.match(obstacles.map(({ reason }) => reason).join(), /values of visit\.day.*key \w+ of crm\.note/);
      assert.match(losses.join(), /root@localhost as the definer of the procedure p,.*privileges on the routine p/);
      assert.match(String((await shop.dump()).warnings), /cannot bring back the generated values/);
    });

    /** Expects one obstacle, and none after the statement in its remedy. */
    async function followRemedy({ undo, url }: Awaited<ReturnType<typeof shopWith>>, reason: RegExp): Promise<void> {
      const [obstacle = assert.fail('nothing is refused'), ...more] = must(await undo.outlook()).obstacles;
      assert.match(obstacle.reason, reason);
      assert.deepEqual(more, []);
      await mysqlScriptAt(url, obstacle.remedy.replace(/^.*?: /, ''));
      assert.deepEqual(must(await undo.outlook()).obstacles, []);
    }

    await t.test('an event whose variables a pause would change is an obstacle', async () => {
      const shop = await shopWith("CREATE EVENT plain ON SCHEDULE AT '2037-01-01' DO DO 1");
      const event = "CREATE EVENT mail ON SCHEDULE AT '2037-01-01' DO BEGIN DECLARE who text; END";
      await mysqlAt(shop.url, event, 'ALTER DATABASE COLLATE latin1_bin');
      await followRemedy(shop, /variables in the event mail/);
    });

    await t.test('an empty table keeps every digit of a default', async () => {
      const tables = ['InnoDB', 'MyISAM'];
      const columns =
        'a float NOT NULL DEFAULT 1.0000001, b float NOT NULL DEFAULT -7654321, c float DEFAULT 0.12345678';
      const shop = await shopWith(tables.map((one) => `CREATE TABLE ${one} (${columns}) ENGINE = ${one}`).join(';'));
      const url = await shop.restore('defaults', (await shop.dump()).dump);
      for (const table of tables) {
        const query = `SELECT CONCAT_WS(',', a * 1e0, b * 1e0, c * 1e0) FROM ${table}`;
        const found = await mysqlAt(url, `INSERT INTO ${table} VALUES ()`, query);
        assert.deepEqual(found, [[1.000_000_1, -7_654_321, 0.123_456_78].map(Math.fround).join()]);
      }
    });

    // MariaDB's JSON is a text.
    if (version.product === 'MySQL') {
      await t.test('a value in JSON that SQL cannot write is an obstacle', async () => {
        const shop = await shopWith(`CREATE TABLE flag (b bit(3)); INSERT INTO flag VALUES (5);
          CREATE TABLE audit SELECT JSON_OBJECT('old', b) AS doc, JSON_ARRAY(x'ff') AS fine FROM flag`);
        await followRemedy(shop, /inside the JSON of audit\.doc/);
        await mysqlAt(shop.url, "UPDATE audit SET doc = JSON_ARRAY(TIME '-200:00:00')");
        await followRemedy(shop, /inside the JSON of audit\.doc/);
      });
    }

    await t.test('rows that end early are an error, and no shorter table', async () => {
      const query = "SELECT REPEAT('x', 999) FROM information_schema.COLLATIONS a, information_schema.COLLATIONS b";
      for (const kill of ['KILL', 'KILL QUERY', null]) {
        const stop = new AbortController();
        await withSession(
          addressOf(server.root),
          async (session) => {
            const [own] = await session.query<{ id: number }>('SELECT CONNECTION_ID() AS id');
            const rows = session.rawRows(query);
            await rows[Symbol.asyncIterator]().next();
            if (kill === null) stop.abort();
            else await mysqlAt(server.root, `${kill} ${own?.id}`);
            await assert.rejects(Array.fromAsync(rows, () => null));
          },
          { signal: stop.signal },
        );
      }
    });
  });
}
