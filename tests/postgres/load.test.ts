// What real databases hold, through the one loader and without a superuser.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { must } from '@idunn/authority/testing';
import { inSession, lostByDump } from '@idunn/stores';
import { noPostgres, postgresBackups, sqlAt, startPostgres, type TestPostgres } from '@idunn/stores/testing';

/** No function names a schema. `a_line` is loaded before the table that its check reads. */
const FEATURES = `CREATE EXTENSION hstore; CREATE SCHEMA "My app";
  CREATE TABLE rate (cents int); INSERT INTO rate VALUES (3);
  CREATE FUNCTION rate() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT max(cents) FROM rate); END';
  CREATE FUNCTION twice(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 2 * $1';
  CREATE FUNCTION four(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT twice(twice($1))';
  CREATE FUNCTION known(int) RETURNS boolean LANGUAGE sql AS 'SELECT $1 IN (TABLE rate)';
  CREATE FUNCTION "My app".sign(a int) RETURNS int BEGIN ATOMIC SELECT CASE WHEN a > 0 THEN 1 END; END;
  CREATE FUNCTION plus(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 + rate(); END';
  CREATE TABLE a_line (id serial, cents int CHECK (known(cents)), big int GENERATED ALWAYS AS (four(cents)) STORED,
    tags hstore, note text);
  COMMENT ON CONSTRAINT a_line_cents_check ON a_line IS 'it''s; known';
  CREATE INDEX ON a_line (plus(cents)); INSERT INTO a_line (cents, note) VALUES (3, E'Åse\\n\\\\.\\n\\r');
  CREATE TRIGGER same BEFORE UPDATE ON a_line FOR EACH ROW WHEN (old.tags IS DISTINCT FROM new.tags)
    EXECUTE FUNCTION suppress_redundant_updates_trigger();
  CREATE TABLE secret AS VALUES (1), (2); CREATE POLICY few ON secret TO reports, CURRENT_USER USING (column1 = 1);
  ALTER TABLE secret ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
  CREATE MATERIALIZED VIEW seen AS TABLE secret; CREATE PUBLICATION feed FOR TABLE rate;
  SELECT lo_from_bytea(7, 'large'); GRANT SELECT ON LARGE OBJECT 7 TO reports;
  REVOKE ALL ON FUNCTION known FROM PUBLIC; GRANT SELECT (id), UPDATE (note) ON a_line TO reports WITH GRANT OPTION;
  REVOKE DELETE ON a_line FROM CURRENT_USER; GRANT USAGE ON SCHEMA "My app" TO reports;
  ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
  ALTER DEFAULT PRIVILEGES IN SCHEMA "My app" GRANT SELECT ON TABLES TO reports`;

const OLD = `CREATE SCHEMA shop; CREATE TABLE shop.sale (buyer text); INSERT INTO shop.sale VALUES (E'Åse\\r\\n');
  CREATE FUNCTION shop.purge() RETURNS void LANGUAGE sql AS 'DELETE FROM sale'; SELECT lo_from_bytea(7, 'large');
  REVOKE ALL ON FUNCTION shop.purge FROM PUBLIC; GRANT ALL ON FUNCTION shop.purge TO gone;
  GRANT SELECT ON shop.sale TO reports, gone; REVOKE DELETE ON shop.sale FROM old;
  CREATE POLICY theirs ON shop.sale TO gone USING (true);
  ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reports`;

/** The view and the function have only the rights of `limited`. */
const LENT = `${['a', 'b', 'c'].map((name) => `CREATE TABLE ${name} (); ALTER TABLE ${name} OWNER TO app;`).join('')}
  CREATE VIEW public.few AS TABLE b; ALTER VIEW public.few OWNER TO limited;
  CREATE FUNCTION public.peek() RETURNS void LANGUAGE sql SECURITY DEFINER AS '';
  ALTER FUNCTION public.peek() OWNER TO limited;
  GRANT SELECT ON TABLE public.few TO reports; GRANT SELECT ON TABLE a TO reports;`;

for (const version of [undefined, 18]) {
  describe(`PostgreSQL ${version ?? 'from Debian'}`, { skip: noPostgres(version) }, () => {
    let server: TestPostgres;
    const urlOf = (database: string): string => server.superuserUrl.replace(/postgres$/, database);
    const run = (program: string, ...argv: string[]): Buffer =>
      execFileSync(join(server.bin, program), argv, { env: { PGPASSWORD: 'superuser-password' } });
    const dumpOf = (database: string): string =>
      String(run('pg_dump', '--create', urlOf(database)))
        .replace(/^\\(?:un)?restrict .*\n|^GRANT CONNECT ON DATABASE [^;]*_[0-9a-f]{16}";\n/gm, '')
        .replace(/^-- Name: DATABASE .*ACL.*|^--$|^$/gm, '')
        .replace(/\n+/g, '\n');
    before(async () => {
      server = await startPostgres({ version });
      // `verify` runs the hooks of all suites side by side, so each only adds to the PATH.
      process.env['PATH'] += `:${server.bin}`;
      await sqlAt(server.superuserUrl, 'CREATE ROLE reports; ALTER ROLE idunn BYPASSRLS');
    });
    after(() => server.stop());

    async function restore(t: TestContext, site: ReturnType<typeof postgresBackups>, file: string): Promise<string> {
      const driver = site.open();
      const request = await site.intend(file, driver);
      must(await driver.replace(request, t.signal));
      return (request.warnings ?? []).join('\n');
    }

    test('a superuser’s dump is the same after a restore, and nothing is said', async (t) => {
      const site = postgresBackups(t, server);
      const { stateId } = site.state;
      await site.serve();
      await site.asSuperuser(`CREATE ROLE "${stateId} part"; GRANT "${stateId} part" TO "${stateId}"`);
      await site.asSuperuser(`SET ROLE "${stateId}"; ${FEATURES};
        GRANT CREATE ON SCHEMA "My app" TO "${stateId} part"; CREATE TABLE "My app".theirs ();
        ALTER TABLE "My app".theirs OWNER TO "${stateId} part";
        ALTER DATABASE "${stateId}" SET timezone = 'Asia/Tokyo'`);
      // From version 17 on, no such view can be made.
      if (version === undefined)
        await site.asSuperuser(`SET ROLE "${stateId}"; CREATE MATERIALIZED VIEW v AS SELECT rate()`);
      const dump = dumpOf(stateId);
      assert.deepEqual(await inSession(urlOf(stateId), lostByDump), []);
      must(await site.postgres.urlOf(site.state, { kind: 'reader' }));
      assert.equal(await restore(t, site, (await site.take()).file), '');
      assert.equal(dumpOf(stateId), dump);
      assert.deepEqual(await site.asSuperuser('TABLE seen'), [1]);
    });

    test('what needs a superuser is named beforehand and afterwards, and the rows come back', async (t) => {
      const site = postgresBackups(t, server);
      await site.write(await site.serve(), 'a');
      await site.asSuperuser(`CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
        CREATE EVENT TRIGGER audit ON sql_drop EXECUTE FUNCTION audit(); ALTER EVENT TRIGGER audit DISABLE;
        CREATE PUBLICATION everything FOR ALL TABLES; CREATE EXTENSION pg_stat_statements; CREATE EXTENSION citext;
        CREATE VIEW slow AS SELECT query FROM pg_stat_statements; REVOKE ALL ON FUNCTION citext_hash FROM PUBLIC;
        CREATE FUNCTION raw(int) RETURNS int LANGUAGE internal AS 'int4abs';
        ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reports`);
      const lost = (await inSession(urlOf(site.state.stateId), lostByDump)).join('\n');
      const said = await restore(t, site, (await site.take()).file);
      for (const name of [
        /event trigger audit/i,
        /publication everything/i,
        /citext_hash/,
        /raw\(/,
        /slow/,
        /default priv/i,
      ])
        for (const text of [lost, said]) assert.match(text, name);
      assert.match(said, /belong to \S+: FUNCTION public.audit\(\) \(of postgres\)/);
      assert.deepEqual((await site.content()).rows, ['a']);
      assert.deepEqual(await site.asSuperuser('SELECT FROM pg_default_acl'), []);
    });

    if (version !== undefined) return;

    test('PostGIS comes from the template, and an added row of its own is named', {
      skip:
        !existsSync('/usr/share/doc/postgis') &&
        !existsSync('/usr/share/postgresql/15/extension/postgis.control') &&
        'PostGIS is not installed',
    }, async (t) => {
      await sqlAt(urlOf('template1'), 'CREATE EXTENSION postgis');
      const site = postgresBackups(t, server);
      await sqlAt(await site.serve(), 'CREATE TABLE shop AS SELECT ST_Point(10, 59, 4326) AS place');
      assert.equal(await restore(t, site, (await site.take()).file), '');
      await site.asSuperuser('INSERT INTO spatial_ref_sys (srid) VALUES (990000)');
      assert.match(await restore(t, site, (await site.take()).file), /tables of extensions: public.spatial_ref_sys/);
      assert.deepEqual(await site.asSuperuser('SELECT ST_X(place) FROM shop'), [10]);
      await sqlAt(urlOf('template1'), 'DROP EXTENSION postgis');
    });

    test('an import takes each format, and keeps settings, locale and privileges', async (t) => {
      await using other = await startPostgres();
      await sqlAt(other.superuserUrl, 'CREATE ROLE old; CREATE ROLE gone; CREATE ROLE reports');
      await sqlAt(other.superuserUrl, "CREATE DATABASE old OWNER old TEMPLATE template0 ENCODING 'LATIN1'");
      const old = other.superuserUrl.replace(/postgres$/, 'old');
      await sqlAt(
        old,
        `ALTER DATABASE old SET timezone = 'Pacific/Auckland'; ALTER ROLE old IN DATABASE old SET search_path = shop;
        SET ROLE old; SET search_path = shop; ${OLD}; ALTER DATABASE old SET default_transaction_read_only = on`,
      );
      const site = postgresBackups(t, server);
      await sqlAt(await site.serve(), `ALTER DATABASE "${site.state.stateId}" SET timezone = 'UTC'`);
      const dump = (...argv: string[]): Buffer => run('pg_dump', ...argv, old);
      mkdirSync(join(site.top, 'backup'));
      writeFileSync(join(site.top, 'backup/export'), dump('-Fc'));
      const crlf = Buffer.from(`\xef\xbb\xbf${dump('-Cc').toString('latin1').replaceAll('\n', '\r\n')}`, 'latin1');
      const formats = {
        dokku: execFileSync('tar', ['-czC', site.top, 'backup']),
        coolify: gzipSync(run('pg_dumpall', '--clean', '-d', other.superuserUrl)),
        tar: zstdCompressSync(dump('-Ft')),
        crlf,
        inserts: execFileSync('xz', { input: dump('-C', '--inserts') }),
      };
      const file = join(site.top, 'old.dump');
      for (const [format, bytes] of Object.entries(formats)) {
        writeFileSync(file, bytes);
        const said = await restore(t, site, file);
        assert.match(
          said,
          /^These settings were left out: default_transaction_read_only\.\n.*lacks these roles.*: gone\.$/,
          format,
        );
        const facts = `CREATE TABLE later (); SELECT concat_ws(' ', buyer, current_setting('timezone'),
          getdatabaseencoding(), convert_from(lo_get(7), 'UTF8'),
          has_function_privilege('reports', 'purge()', 'EXECUTE'),
          has_table_privilege('sale', 'DELETE'), has_table_privilege('reports', 'sale', 'SELECT'),
          has_table_privilege('reports', 'later', 'SELECT')) FROM sale`;
        assert.deepEqual(
          await sqlAt(await site.serve(), facts),
          ['Åse\r\n Pacific/Auckland LATIN1 large f f t t'],
          format,
        );
      }

      writeFileSync(file, 'CREATE SCHEMA app; CREATE TABLE app.mine AS SELECT 1; ALTER TABLE app.mine OWNER TO app;');
      await restore(t, site, file);
      assert.deepEqual(await sqlAt(await site.serve(), 'TABLE mine'), [1]);
      // `grep -vi owner` leaves the banner, and removes every heading.
      writeFileSync(
        file,
        dump()
          .toString('latin1')
          .replace(/^.*owner.*\n/gim, ''),
        'latin1',
      );
      await restore(t, site, file);
      assert.deepEqual(await sqlAt(await site.serve(), 'SELECT count(*)::int FROM shop.sale'), [1]);
      writeFileSync(file, LENT);
      assert.match(await restore(t, site, file), /no other role may use them: public.few, FUNCTION public.peek/);
      const may = `SELECT concat(has_table_privilege('reports', 'few', 'SELECT'),
        has_function_privilege('reports', 'peek()', 'EXECUTE'), has_table_privilege('reports', 'a', 'SELECT'))`;
      assert.deepEqual(await sqlAt(await site.serve(), may), ['fft']);
      writeFileSync(file, dump('--clean'));
      assert.match(await restore(t, site, file), /records no locale, time zone or search path/);
      writeFileSync(file, dump('-C').toString('latin1').replace("LOCALE = 'C'", "LOCALE = 'xx_YY.utf8'"), 'latin1');
      assert.match(await restore(t, site, file), /had the encoding and locale LATIN1, xx_YY.UTF-8.*now has LATIN1, C/);
      const refusals = [
        [dump().subarray(0, -200), /ends too early/],
        [gzipSync(dump()).subarray(0, -9), /unexpected end of file|not a/],
        ['CREATE TABLE a (b int);\nCOPY a FROM stdin;\nx\n\\.\n', /rows of a: invalid input/],
        ['BEGIN; CREATE TABLE a (); COMMENT ON TABLE b IS NULL; COMMIT;', /aborted/],
        ['-- MySQL dump 10.13\n', /dump of MySQL/],
        ['SELECT 1;', /creates no table/],
      ] as const;
      for (const [bytes, why] of refusals) {
        writeFileSync(file, bytes);
        await assert.rejects(site.intend(file), why);
      }
      assert.deepEqual(await site.strays(), []);
    });
  });
}
