// A PostgreSQL cluster with much that a careless upgrade would lose, and a way to compare it.
import assert from 'node:assert/strict';
import type { Project } from './compose-project.ts';

/** For /docker-entrypoint-initdb.d. A second run would fail. */
export const INIT_SQL = `
CREATE TABLE entries (id int PRIMARY KEY);
CREATE TABLE goods (id serial PRIMARY KEY, name text, photo bytea);
INSERT INTO goods (name, photo) SELECT E'Äpfel\\n' || n, sha256(n::text::bytea) FROM generate_series(1, 20000) n;
SELECT lo_from_bytea(4711, 'a large object');
CREATE ROLE staff;
CREATE ROLE boss SUPERUSER;
CREATE ROLE clerk LOGIN PASSWORD 'password-of-the-clerk';
GRANT ALL ON entries TO staff;
SET ROLE boss;
GRANT staff TO clerk;
RESET ROLE;
CREATE DATABASE "old books" OWNER clerk TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C';
ALTER DATABASE "old books" SET default_transaction_read_only = on;
ALTER DATABASE postgres SET search_path = elsewhere;
ALTER SYSTEM SET work_mem = '7MB';
`;

const CONTENTS = [
  `SELECT count(*), md5(string_agg(goods::text, '' ORDER BY id)), lo_get(4711) FROM goods`,
  `SELECT rolname, rolsuper, rolpassword FROM pg_authid WHERE rolname !~ '^pg_' ORDER BY 1`,
  `SELECT pg_has_role('clerk', 'staff', 'member'), has_schema_privilege('clerk', 'public', 'create')`,
  'SELECT datname, datdba::regrole, encoding, datcollate, datctype FROM pg_database ORDER BY 1',
  'SELECT setconfig FROM pg_db_role_setting ORDER BY 1',
  'SELECT type, address, auth_method FROM pg_hba_file_rules',
  'SELECT last_value FROM goods_id_seq',
  'SHOW work_mem',
];

/** Runs statements with `idunn postgres shell`, and returns their rows. */
export async function sql(project: Project, ...statements: readonly string[]): Promise<string> {
  const words = ['--with-lease', ...statements.flatMap((one) => ['-c', one]), '--', '-Atq'];
  const { code, out, err } = await project.idunn('postgres', 'shell', project.name, ...words);
  assert.equal(code, 0, err + out);
  return out.trim();
}

/** The server's major version, and all that `INIT_SQL` has made apart from the entries. */
export async function clusterOf(project: Project): Promise<{ major: number; contents: string }> {
  const [version = '', ...rows] = (await sql(project, 'SHOW server_version', ...CONTENTS)).split('\n');
  return { major: Number.parseInt(version, 10), contents: rows.join('\n') };
}

/** The lines of the service `db`, and of its volume. They end a compose file. */
export const databaseService = (tag: string, mountedAt = '/var/lib/postgresql/data'): string => `  db:
    image: postgres:${tag}
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: password-of-the-shop }
    volumes: ["db:${mountedAt}", "./init.sql:/docker-entrypoint-initdb.d/init.sql:ro"]
    healthcheck: { test: "pg_isready -h 127.0.0.1 -U shop" }
volumes: { db: {} }
`;
