import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import { grantIdOf } from '@idunn/authority';
import { must } from '@idunn/authority/testing';
import { systemTimers } from '@idunn/kernel';
import { isSameDatabase } from '../../store/fingerprint.ts';
import { connect, inSession } from '../connection.ts';
import { DatabaseRestore } from '../restore.ts';
import { strandedSlots } from '../side-databases.ts';
import { noPostgres, startPostgres, type TestPostgres } from '../testing/server.ts';
import { postgresSite } from '../testing/site.ts';
import { DatabaseUndo } from './database-undo.ts';

const SCHEMA = `CREATE TABLE sale (id serial, cents int); INSERT INTO sale (cents) VALUES (1), (2), (3);
  CREATE MATERIALIZED VIEW total AS SELECT sum(cents) FROM sale; CREATE TYPE mood AS ENUM ('calm');
  CREATE FUNCTION as_owner() RETURNS bool IMMUTABLE LANGUAGE plpgsql
    AS $$ BEGIN ASSERT current_user <> 'idunn'; RETURN true; END $$;
  CREATE TABLE bait (n int); CREATE INDEX ON bait (n) WHERE public.as_owner()`;

const HARMLESS = [
  'BEGIN; DELETE FROM sale; INSERT INTO sale (cents) VALUES (9); ALTER TABLE sale DROP id; DROP TYPE mood; ROLLBACK',
  'BEGIN; TRUNCATE sale RESTART IDENTITY; ROLLBACK',
  "SELECT nextval('sale_id_seq')",
  'VACUUM (FREEZE, ANALYZE)',
];
const COMMITTED = [
  'UPDATE sale SET cents = 4 - cents',
  'DELETE FROM sale WHERE id = 1',
  'DELETE FROM sale WHERE id = 2; INSERT INTO sale VALUES (2, 2)',
  "SELECT setval('sale_id_seq', 1)",
  'REFRESH MATERIALIZED VIEW total',
  "ALTER TYPE mood ADD VALUE 'cross'",
  'GRANT SELECT ON sale TO PUBLIC',
  "COMMENT ON TABLE sale IS 'x'",
  'ALTER DATABASE @ SET work_mem = 9999',
  'GRANT TEMPORARY ON DATABASE @ TO PUBLIC',
  "SELECT lo_from_bytea(7, 'scan')",
  "SELECT lo_put(7, 0, 'torn')",
];

for (const version of [14, 18]) {
  describe(`the undo on PostgreSQL ${version}`, { skip: noPostgres(version) }, () => {
    let server: TestPostgres;
    before(async () => {
      server = await startPostgres({ version, settings: { wal_level: 'logical' } });
      await inSession(server.superuserUrl, (session) => session.query("CREATE ROLE reports LOGIN PASSWORD 'r'"));
    });
    after(() => server.stop());

    async function shop(t: TestContext) {
      const { lease, postgres: servers, state } = postgresSite(t, server);
      must(await lease.prepare(state));
      const name = state.stateId;
      const asSuperuser = async (...texts: string[]): Promise<unknown[]> =>
        inSession(server.superuserUrl.replace(/postgres$/, name), async (session) => {
          let rows: readonly object[] = [];
          for (const text of texts) rows = await session.query(text.replaceAll('@', `"${name}"`));
          return rows.flatMap((row) => Object.values(row));
        });
      const sql = (text: string) => asSuperuser('SET ROLE @', text);
      await sql(SCHEMA);
      const undo = new DatabaseUndo({ servers, timers: systemTimers }, state);
      const restore = new DatabaseRestore(servers, state, 'tx');
      const sides = () => asSuperuser(`SELECT datname FROM pg_database WHERE starts_with(datname, '${name}_')`);
      const visit = () => connect(`postgresql://reports:r@127.0.0.1:${server.port}/${name}`);
      return { state, undo, restore, sql, asSuperuser, sides, visit };
    }

    test('the fingerprint sees every commit, and no rollback, and runs no function as Idunn', async (t) => {
      const { undo, sql } = await shop(t);
      const seen: string[] = [];
      let known = must(await undo.fingerprint());
      for (const text of [...HARMLESS, ...COMMITTED]) {
        await sql(text);
        const now = must(await undo.fingerprint());
        if (!isSameDatabase(known, now)) seen.push(text);
        known = now;
      }
      assert.deepEqual(seen, COMMITTED);
    });

    test('names what no undo brings back, and the clone brings back the rest', async (t) => {
      const { state, undo, restore, sql, asSuperuser, sides } = await shop(t);
      await asSuperuser(
        "CREATE EXTENSION dblink; ALTER DATABASE @ SET log_statement = 'none'",
        "ALTER DATABASE @ SET timezone = 'Asia/Tokyo'",
        "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')",
      );
      const { obstacles, losses } = must(await undo.outlook());
      assert.deepEqual(obstacles, []);
      assert.match(losses.join('; '), /^the replication slot feed; ALTER DATABASE \S+ SET log_statement$/);
      must(await undo.prepare(grantIdOf('tx')));
      await sql("DELETE FROM sale; ALTER DATABASE @ SET timezone = 'UTC'");
      assert.match(must(await restore.load('/never/read', t.signal)).join(), /lacks the replication slot feed/);
      must(await restore.swap({ epoch: 1, stateSchema: state.schema }));
      assert.match(must(await restore.finish(true)).join(), /slot feed .*keeps all WAL/);
      assert.deepEqual(await inSession(server.url, (session) => strandedSlots(session, state)), ['feed']);
      must(await restore.finish(false));
      const found =
        "SELECT count(*)::int, current_setting('timezone'), to_regproc('dblink_get_connections')::text FROM sale";
      assert.deepEqual([await sql(found), await sides()], [[3, 'Asia/Tokyo', 'dblink_get_connections'], []]);
    });

    test('another role’s session is an obstacle until Idunn may end it', async (t) => {
      const { undo, sql, asSuperuser, sides, visit } = await shop(t);
      await sql('GRANT CONNECT ON DATABASE @ TO reports');
      const report = await visit();
      const [obstacle] = must(await undo.outlook()).obstacles;
      await asSuperuser(/GRANT .*(?=\.$)/.exec(obstacle?.remedy ?? '')?.[0] ?? assert.fail('no remedy'));
      assert.deepEqual(must(await undo.prepare('grant')).obstacles, []);
      await assert.rejects(report.query('SELECT'));
      assert.match((await sides()).join(), /^\S+_undo_[0-9a-f]{8}$/);
      must(await undo.discard('grant'));
      assert.deepEqual(await sides(), []);
    });
  });
}
