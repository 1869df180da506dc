/**
 * Idunn's tables, in the database of its own URL.
 *
 * `lease` has one row for each state. `identity` is random, and tells this row from one on another server (I15).
 * `restored` is the id of the last restore that raised the epoch. `stamp` is that of the last home that a region has
 * moved the service to.
 *
 * `role` lists each role that was ever opened or locked. Its status only moves forward (P2): `open`, `locked`, `ended`
 * (it has no session), `dropped`. `epoch` is the lease's epoch when the role was opened or locked.
 *
 * `catalog` has the schema that each release was first rehearsed with. The first is stored before the lease row exists.
 */
export const CREATE_TABLES = `
  CREATE SCHEMA IF NOT EXISTS idunn;
  CREATE TABLE IF NOT EXISTS idunn.lease (
    state_id text PRIMARY KEY,
    identity uuid NOT NULL DEFAULT gen_random_uuid(),
    epoch bigint NOT NULL,
    activation text,
    release text,
    state_schema text NOT NULL,
    nonce text,
    restored text,
    claim jsonb,
    stamp bigint
  );
  CREATE TABLE IF NOT EXISTS idunn.role (
    name text PRIMARY KEY,
    state_id text NOT NULL REFERENCES idunn.lease ON DELETE CASCADE,
    fleet text NOT NULL,
    kind text NOT NULL,
    activation text,
    status text NOT NULL,
    epoch bigint NOT NULL
  );
  CREATE TABLE IF NOT EXISTS idunn.catalog (
    state_id text,
    release text,
    catalog jsonb NOT NULL,
    used_at timestamptz NOT NULL,
    PRIMARY KEY (state_id, release)
  )`;

/** An earlier version created the table without `stamp`. `ADD COLUMN IF NOT EXISTS` would lock the table every time. */
export const ADD_STAMP = `DO $$ BEGIN
  IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'idunn.lease'::regclass AND attname = 'stamp') THEN
    ALTER TABLE idunn.lease ADD COLUMN IF NOT EXISTS stamp bigint;
  END IF;
END $$`;
