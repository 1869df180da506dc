import type { Situations } from '../../store/testing/situations.ts';

/** For the database `orders`. The login `reports` exists. No situation needs another. */
export const POSTGRES_SITUATIONS: Situations = {
  grants: {
    owner: `CREATE TABLE sale (id int, cents int, card text); INSERT INTO sale VALUES (1, 100, 'x'), (2, 250, 'y');
      GRANT SELECT (id, cents) ON sale TO reports;
      CREATE FUNCTION purge() RETURNS void LANGUAGE sql SECURITY DEFINER AS 'DELETE FROM public.sale';
      REVOKE ALL ON FUNCTION purge FROM PUBLIC`,
    damage: 'GRANT ALL ON sale TO reports; GRANT EXECUTE ON FUNCTION purge TO PUBLIC; DELETE FROM sale WHERE id = 1',
  },
  'default privileges': {
    owner: `CREATE SCHEMA "Büro ""2"""; GRANT USAGE ON SCHEMA "Büro ""2""" TO reports;
      ALTER DEFAULT PRIVILEGES IN SCHEMA "Büro ""2""" GRANT SELECT ON TABLES TO reports;
      ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC`,
    damage: 'ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO reports',
  },
  'database settings': {
    owner: `ALTER DATABASE orders SET timezone = 'Asia/Tokyo'; ALTER DATABASE orders SET search_path = public, "a b";
      COMMENT ON DATABASE orders IS 'the shop''s'; ALTER DATABASE orders CONNECTION LIMIT 40`,
    damage: `ALTER DATABASE orders SET timezone = 'UTC'; ALTER DATABASE orders SET work_mem = '9MB';
      GRANT CREATE ON DATABASE orders TO reports`,
    needsPreparation: true,
  },
  'materialized view': {
    owner: `CREATE TABLE visit AS SELECT n FROM generate_series(1, 20000) n;
      CREATE FUNCTION visits() RETURNS bigint LANGUAGE plpgsql STABLE
        AS 'BEGIN RETURN (SELECT count(*) FROM public.visit); END';
      CREATE MATERIALIZED VIEW summary AS SELECT visits()`,
    damage: 'TRUNCATE visit; REFRESH MATERIALIZED VIEW summary',
  },
  'row security': {
    owner: `CREATE TABLE note (tenant text, body text); INSERT INTO note VALUES ('a', 'ø'), ('reports', E'\\t');
      ALTER TABLE note ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON note TO reports USING (tenant = current_user)`,
    damage: 'ALTER TABLE note DISABLE ROW LEVEL SECURITY',
  },
  partitions: {
    owner: `CREATE TABLE event (id int GENERATED ALWAYS AS IDENTITY, day date,
        twice int GENERATED ALWAYS AS (id * 2) STORED) PARTITION BY RANGE (day);
      CREATE TABLE event_2026 PARTITION OF event FOR VALUES FROM ('2026-01-01') TO ('2027-01-01');
      INSERT INTO event (day) VALUES ('2026-03-01'), ('2026-04-01'); CREATE INDEX ON event (day)`,
    damage: 'ALTER TABLE event DETACH PARTITION event_2026; ALTER TABLE event ALTER id RESTART',
  },
  types: {
    owner: `CREATE TYPE mood AS ENUM ('calm'); CREATE DOMAIN cents AS int CHECK (VALUE >= 0);
      CREATE UNLOGGED TABLE cache (mood mood, cents cents, data jsonb);
      INSERT INTO cache VALUES ('calm', 1, '{"a": 1}')`,
    damage: "ALTER TYPE mood ADD VALUE 'cross'; UPDATE cache SET cents = 2",
  },
  floats: {
    owner: `CREATE TABLE measure (small real, large float8, exact numeric);
      INSERT INTO measure VALUES (1234567.89, 0.1::float8 + 0.2, 1.10), ('-0', '5e-324', 'NaN')`,
  },
  'large values': { owner: "CREATE TABLE scan AS SELECT decode(repeat('00', 9 * 1048576), 'hex') AS body" },
  counters: {
    owner: "CREATE TABLE ticket (id serial); INSERT INTO ticket VALUES (0); SELECT setval('ticket_id_seq', 90)",
  },
  'values that break a rule': {
    owner: 'CREATE TABLE legacy AS SELECT -1 AS n; ALTER TABLE legacy ADD CHECK (n > 0) NOT VALID',
  },
  'time zones': {
    owner: `CREATE TABLE moment (at timestamptz, local timetz);
      INSERT INTO moment VALUES ('2026-10-25 02:30+02', '02:30+05:45'), ('0044-03-15 BC', NULL), ('infinity', NULL)`,
  },
  'character sets': { owner: `CREATE TABLE word AS SELECT '😀' COLLATE "C" AS text, convert_to('é', 'LATIN1') AS raw` },
  'generated columns': {
    owner: 'CREATE TABLE box (n real, twice float8 GENERATED ALWAYS AS (n * 2) STORED); INSERT INTO box VALUES (1.1)',
  },
  'broken objects': {
    owner: `CREATE TABLE gone (n int); CREATE FUNCTION total() RETURNS int LANGUAGE sql AS 'SELECT n FROM public.gone';
      CREATE VIEW report AS SELECT total(); DROP TABLE gone`,
    damage: 'DROP VIEW report',
  },
  'large objects': {
    owner: "SELECT lo_from_bytea(4711, 'a scan'); GRANT SELECT ON LARGE OBJECT 4711 TO reports",
    damage: "SELECT lo_put(4711, 0, 'torn')",
  },
  'trusted extension': {
    owner: "CREATE EXTENSION citext; CREATE TABLE member (email citext UNIQUE); INSERT INTO member VALUES ('A@b.c')",
    damage: 'DROP EXTENSION citext CASCADE',
  },
  triggers: {
    owner: `CREATE TABLE stock (n int); INSERT INTO stock VALUES (3);
      CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
      CREATE TRIGGER keep BEFORE DELETE ON stock FOR EACH ROW EXECUTE FUNCTION keep()`,
    damage: 'ALTER TABLE stock DISABLE TRIGGER keep; DELETE FROM stock',
  },
  'a superuser’s extension': { superuser: 'CREATE EXTENSION dblink', needsClone: true },
  'a superuser’s objects': {
    superuser: `CREATE TABLE audit AS SELECT 1 AS id; GRANT SELECT ON audit TO orders;
      CREATE FUNCTION on_ddl() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
      CREATE EVENT TRIGGER watch ON ddl_command_end EXECUTE FUNCTION on_ddl();
      CREATE PUBLICATION inserts FOR ALL TABLES WITH (publish = 'insert')`,
    needsClone: true,
  },
};
