import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postgresBackups, sqlAt } from '../backups/testing/postgres.ts';
import { countedDump } from './count-rows.ts';
import { noPostgres, startPostgres } from './testing/server.ts';

test('rows are counted in the dump’s snapshot, with only the owner’s privileges', { skip: noPostgres() }, async (t) => {
  await using server = await startPostgres();
  const site = postgresBackups(t, server);
  const { state } = site;
  const app = await site.serve();
  await site.write(app, 'one');
  await sqlAt(
    app,
    `CREATE SCHEMA "Odd.one"; CREATE TABLE "Odd.one"."a b" AS SELECT generate_series(1, 3) n;
    CREATE TABLE indexed (n int); CREATE TABLE dropped (n int);
    CREATE FUNCTION one() RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN 1; END';
    CREATE INDEX ON indexed ((n + one()));
    CREATE OR REPLACE FUNCTION one() RETURNS int LANGUAGE plpgsql IMMUTABLE
      AS $$ BEGIN PERFORM set_config('role', 'none', true); RETURN 1; END $$`,
  );
  const rows = { 'db/"Odd.one"."a b"': 3, 'db/public.notes': 1 };
  assert.deepEqual((await site.take()).manifest.rows, { ...rows, 'db/public.dropped': 0 });

  const url = server.url.replace(/[^/]*$/, state.stateId);
  const counted = await countedDump(url, { state, isPaused: true, signal: t.signal }, async (argv) => {
    assert.match(argv.join(), /^--snapshot=\w/);
    await site.write(app, 'two');
    await sqlAt(app, 'DROP TABLE dropped');
  });
  assert.deepEqual(counted, rows);
});
