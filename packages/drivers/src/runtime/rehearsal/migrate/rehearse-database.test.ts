import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, before, describe, test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import { inSession } from '@idunn/stores';
import {
  CATALOG_LIMIT,
  noPostgres,
  readCatalog,
  rememberCatalog,
  sqlAt,
  startPostgres,
  type TestPostgres,
} from '@idunn/stores/testing';
import { codeOf, must } from '../../process/testing/bench.ts';
import { databaseBench, demand, NO_SANDBOX, signal } from './testing/database-bench.ts';

const SMALL = `CREATE TABLE migrations (name text); INSERT INTO migrations VALUES ('first');
  CREATE TABLE knex_migrations_lock (is_locked int); INSERT INTO knex_migrations_lock VALUES (0);
  CREATE TABLE orders (id serial PRIMARY KEY, note text) WITH (fillfactor = 10);`;
/** More than the small copy takes, with a page for each row. */
const LARGE = `${SMALL} INSERT INTO orders (note) SELECT repeat('x', 500) FROM generate_series(1, 2200);
  CREATE TABLE refunds (id int REFERENCES orders); INSERT INTO refunds VALUES (1);`;
const NOTHING_TO_DO = [
  'SELECT pg_advisory_lock(1)',
  'CREATE TABLE IF NOT EXISTS migrations (name text)',
  demand('(SELECT count(*) FROM migrations) = 1'),
];

for (const version of [14, 18]) {
  describe(`PostgreSQL ${version}`, { skip: noPostgres(version) || NO_SANDBOX }, () => {
    let server: TestPostgres;
    before(async () => {
      server = await startPostgres({ version });
    });
    after(() => server.stop());

    test('P5: a first deployment migrates an empty copy as its owner, and leaves nothing behind', async (t) => {
      const { bench, state, findings, sql } = await databaseBench(t, server, null);
      const own = `current_user = '${state.stateId}' AND current_setting('listen_addresses') = ''
        AND NOT (SELECT bool_or(rolsuper) FROM pg_roles WHERE pg_has_role(session_user, oid, 'member'))`;
      const found = await findings({ migrate: [demand(own), 'CREATE TABLE a ()'], start: ['TABLE a'] });
      assert.deepEqual([found.changesState, found.changes], [true, ['adds the table a']]);
      await assert.rejects(sql('SELECT'), /does not exist/);
      const left = ['data', 'sockets', 's'].flatMap((name) => readdirSync(join(bench.root, name)));
      assert.deepEqual(
        left.filter((name) => !name.startsWith('template-')),
        [],
      );
    });

    const skip = !existsSync('/usr/bin/redis-server') && 'it needs Redis';
    test('a migration that will reach Redis is rehearsed with an empty one', { skip }, async (t) => {
      const { findings } = await databaseBench(t, server, null);
      assert.deepEqual((await findings({ migrate: ['redis', 'CREATE TABLE a ()'] })).changes, ['adds the table a']);
    });

    test('a first deployment refuses an unfit server', async (t) => {
      await inSession(server.superuserUrl, (session) => session.query("CREATE USER weak PASSWORD 'weak'"));
      const url = server.url.replace(/\/\/.*@/, '//weak:weak@');
      const { port, grantOf } = await databaseBench(t, { ...server, url }, null);
      assert.equal(codeOf(await port.rehearse(grantOf({}), signal)), 'postgres-unfit');
    });

    test('only a deployment that may change something pays for the large tables', async (t) => {
      const { findings, sql } = await databaseBench(t, server, LARGE);
      const lock = (value: number): string => `UPDATE knex_migrations_lock SET is_locked = ${value}`;
      const cases = [
        [{ migrate: NOTHING_TO_DO }, false, ['orders']],
        [{ migrate: [lock(1), lock(0)] }, false, ['orders']],
        [{ migrate: [lock(1), "SELECT setval('orders_id_seq', 1)", lock(0)] }, true, []],
        [{ migrate: ["UPDATE orders SET note = 'new' WHERE id = 1"] }, true, []],
        [{ migrate: ['DELETE FROM orders WHERE id = 0'] }, false, []],
        [{ migrate: ['DELETE FROM orders WHERE id = 0'], copyLimitBytes: 1e6 }, true, ['orders']],
        [{ start: ['ALTER TABLE orders ADD x int'] }, true, []],
        [{ start: ["INSERT INTO migrations VALUES ('second')"] }, true, []],
        [{ start: ['TABLE orders', lock(1), lock(0)] }, false, ['orders']],
        [{ migrate: NOTHING_TO_DO, start: ['INSERT INTO orders DEFAULT VALUES'] }, false, ['orders']],
        [{ start: [demand('EXISTS (TABLE orders)')] }, false, []],
      ] as const;
      for (const [build, ...expected] of cases) {
        const { changesState, leftOut } = await findings(build);
        assert.deepEqual([changesState, leftOut], expected, JSON.stringify(build));
      }
      assert.deepEqual(await sql("SELECT FROM orders WHERE note = 'new'"), []);
    });

    test('real rows fail a migration, but dangling ones of a partial copy do not', async (t) => {
      const { port, grantOf, findings } = await databaseBench(t, server, LARGE);
      const unique = await port.rehearse(grantOf({ migrate: ['ALTER TABLE orders ADD UNIQUE (note)'] }), signal);
      assert.match(JSON.stringify(unique), /migration-rehearsal-failed.*could not create unique index/);
      const again = 'ALTER TABLE refunds DROP CONSTRAINT refunds_id_fkey, ADD FOREIGN KEY (id) REFERENCES orders';
      const found = await findings({ migrate: [again], copyLimitBytes: 1e6 });
      assert.deepEqual([found.leftOut, found.breaksOld], [['orders', 'refunds'], []]);
      const needy = grantOf({ migrate: [demand('EXISTS (TABLE orders)')], copyLimitBytes: 1e6 });
      assert.match(JSON.stringify(await port.rehearse(needy, signal)), /no rows of orders.*copy_limit_bytes/);
    });

    test('a partial copy has partitions, views, odd names, settings and extensions', async (t) => {
      const { state, sql, findings } = await databaseBench(t, server, LARGE);
      await sql(`COMMENT ON CONSTRAINT refunds_id_fkey ON refunds IS 'a key';
        CREATE SCHEMA "My app"; CREATE TABLE "My app"."Big.*" (id int PRIMARY KEY, note text) PARTITION BY RANGE (id);
        CREATE TABLE "My app"."Big ""1""" PARTITION OF "My app"."Big.*" DEFAULT;
        INSERT INTO "My app"."Big.*" TABLE orders;
        CREATE TABLE "My app"."a b" (id int REFERENCES "My app"."Big.*"); INSERT INTO "My app"."a b" VALUES (1);
        CREATE TABLE log (id int REFERENCES orders) PARTITION BY LIST (id);
        CREATE TABLE log_1 PARTITION OF log DEFAULT; INSERT INTO log VALUES (1);
        CREATE MATERIALIZED VIEW z AS TABLE migrations; CREATE MATERIALIZED VIEW a AS TABLE z;
        CREATE MATERIALIZED VIEW share AS SELECT 1 / count(*) FROM orders;
        CREATE TABLE hidden AS SELECT 1; CREATE POLICY few ON hidden TO idunn USING (false);
        ALTER TABLE hidden ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
        CREATE EXTENSION citext; ALTER DATABASE "${state.stateId}" SET search_path = public, "My app";
        RESET ROLE; CREATE SCHEMA tools; CREATE EXTENSION earthdistance SCHEMA tools CASCADE;
        GRANT USAGE ON SCHEMA tools TO PUBLIC`);
      const whole = demand('EXISTS (TABLE a) AND EXISTS (TABLE "a b") AND NOT EXISTS (TABLE "Big.*")');
      const found = await findings({
        migrate: [whole, 'SELECT tools.earth()', 'DROP EXTENSION citext'],
        copyLimitBytes: 1e6,
      });
      assert.deepEqual(found.leftOut, ['orders', '"My app"."Big.*"', 'hidden', ...(version < 18 ? ['log'] : [])]);
      assert.deepEqual(found.changes, ['drops the extension citext']);
    });

    // The rest does not depend on the version.
    if (version < 18) return;

    test('an extension that this machine lacks is named', async (t) => {
      const renamed = "CREATE EXTENSION citext; RESET ROLE; UPDATE pg_extension SET extname = 'rare' WHERE oid > 16384";
      const { port, grantOf } = await databaseBench(t, server, renamed);
      assert.match(JSON.stringify(await port.rehearse(grantOf({}), signal)), /postgres-programs-missing.*rare/);
    });

    test('a provider’s extension is left out with a warning, unless something depends on it', async (t) => {
      const provided = `RESET ROLE; CREATE SCHEMA theirs; CREATE EXTENSION citext SCHEMA theirs;
        GRANT USAGE ON SCHEMA theirs TO PUBLIC; UPDATE pg_extension SET extname = 'rare' WHERE oid > 16384`;
      const { port, grantOf, sql } = await databaseBench(t, server, provided);
      const migrates = grantOf({ migrate: ['CREATE TABLE more ()'] });
      assert.match(JSON.stringify(await port.rehearse(migrates, signal)), /"ok":true.*lacks the extension rare/);
      await sql('CREATE TABLE names (name theirs.citext)');
      assert.match(JSON.stringify(await port.rehearse(grantOf({}), signal)), /postgres-programs-missing.*rare/);
    });

    test('a migration that may not create an extension is told who can', async (t) => {
      const { port, grantOf, state } = await databaseBench(t, server, SMALL);
      const refused = await port.rehearse(grantOf({ migrate: ['CREATE EXTENSION IF NOT EXISTS bloom'] }), signal);
      assert.match(JSON.stringify(refused), new RegExp(`psql ${state.stateId} -c 'CREATE EXTENSION ..bloom`));
    });

    test('an invalid index and a setting of a role, which only seem to work on the copy, are named', async (t) => {
      const { port, grantOf, url } = await databaseBench(t, server, 'CREATE TABLE twice AS VALUES (1), (1)');
      await assert.rejects(sqlAt(url, 'CREATE UNIQUE INDEX CONCURRENTLY once ON twice (column1)'), /could not create/);
      const rehearsed = await port.rehearse(
        grantOf({ migrate: ["ALTER ROLE CURRENT_USER SET timezone = 'UTC'"] }),
        signal,
      );
      assert.match(JSON.stringify(rehearsed), /"ok":true.*index public\.once is invalid.*SET TimeZone has no effect/);
    });

    test('the copy has the real server’s memberships, settings, owners, and lack of TLS', async (t) => {
      const { state, sql, port, grantOf, findings, databases } = await databaseBench(t, server, SMALL);
      await sql(`RESET ROLE; CREATE ROLE tenant; GRANT tenant TO "${state.stateId}"; CREATE TABLE theirs ();
        GRANT SELECT ON theirs TO PUBLIC; ALTER DATABASE "${state.stateId}" SET app.mode = 'live'`);
      const same = demand("current_setting('app.mode') = 'live' AND NOT has_table_privilege('theirs', 'INSERT')");
      await findings({
        migrate: [same, 'TABLE theirs', 'GRANT SELECT ON orders TO tenant; SET ROLE tenant; TABLE orders'],
      });
      assert.match(JSON.stringify(await port.rehearse(grantOf({ migrate: ['tls'] }), signal)), /does not support SSL/);
      assert.match(must(await databases.servers.urlOf(state, { kind: 'migration', grant: 'a' })), /\?sslmode=disable$/);
    });

    test('the old build is started on the migrated copy', async (t) => {
      const { findings } = await databaseBench(t, server, SMALL);
      const build = { migrate: ["INSERT INTO migrations VALUES ('second')"] };
      assert.deepEqual((await findings(build, {})).breaksOld, []);
      assert.match((await findings(build, { start: NOTHING_TO_DO })).breaksOld.join(), /old build does not start/);
    });

    test('a wider column stops the old process, but does not forbid a rollback', async (t) => {
      const { findings, sql } = await databaseBench(t, server, SMALL);
      const wider = 'ALTER TABLE orders ALTER id TYPE bigint';
      await findings({});
      assert.match((await findings({ migrate: [wider] }, {})).breaksOld.join(), /orders.id fails its prepared/);
      await sql(wider);
      assert.deepEqual((await findings({})).breaksNew, []);
    });

    test('a release is compared with the schema of its first rehearsal, unless it serves', async (t) => {
      const { state, findings, sql } = await databaseBench(t, server, SMALL);
      // PostgreSQL prints this check differently after a dump and load.
      const added = "ALTER TABLE orders ADD kind varchar(5) CHECK (kind IN ('a', 'b'))";
      await findings({ migrate: [added] });
      await sql(`${added}, DROP note`);
      assert.deepEqual((await findings({}, {})).breaksNew, []);
      assert.deepEqual((await findings({})).breaksNew, ['orders.note is gone']);
      await inSession(server.url, async (session) => {
        const known = { stateId: state.stateId, catalog: await readCatalog(session), isFirst: false };
        for (let n = 0; n < CATALOG_LIMIT; n++)
          await rememberCatalog(session, { ...known, release: digestBytes(`${n}`) });
        const kept = await session.query('SELECT FROM idunn.catalog WHERE state_id = $1', [state.stateId]);
        assert.equal(kept.length, CATALOG_LIMIT);
      });
    });

    test('a migration that writes only a file changes the state', async (t) => {
      const stores = [
        { id: 'uploads', kind: 'files', path: 'uploads' },
        { id: 'cache', kind: 'sqlite', path: 'cache.db' },
      ] as const;
      const { state, findings } = await databaseBench(t, server, SMALL, stores);
      mkdirSync(join(state.root, 'uploads'), { recursive: true });
      writeFileSync(join(state.root, 'uploads/a'), 'old');
      using cache = new DatabaseSync(join(state.root, 'cache.db'));
      cache.exec('PRAGMA journal_mode = WAL; CREATE TABLE a (b)');
      assert.equal((await findings({ migrate: NOTHING_TO_DO })).changesState, false);
      assert.equal((await findings({ migrate: ['touch'] })).changesState, true);
      assert.equal(readFileSync(join(state.root, 'uploads/a'), 'utf8'), 'old');
    });

    test('a long foreign transaction refuses only a migration that stops the service', async (t) => {
      const { port, grantOf, findings, url } = await databaseBench(t, server, SMALL);
      const breaking = { ...grantOf({ migrate: ['ALTER TABLE orders DROP note'] }), incumbent: grantOf({}) };
      await inSession(url, async (superuser) => {
        await superuser.query('BEGIN; TABLE orders');
        assert.match(JSON.stringify(await port.rehearse(breaking, signal)), /postgres-busy.*pg_terminate_backend/);
        await findings({ migrate: ['ALTER TABLE orders ADD x int'] }, {});
        await superuser.query('COMMIT');
        must(await port.rehearse(breaking, signal));
      });
    });
  });
}
