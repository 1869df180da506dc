/** A connection that returns each row of one column as text. */
export interface TextSession {
  ask(query: string): Promise<readonly string[]>;
  perform(statement: string): Promise<unknown>;
}

/** Quotes a string as an SQL literal. */
export const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/**
 * The `CREATE DATABASE` options of a database that cannot be changed later, or `null` if it does not exist. The locale
 * columns differ between versions, so the row is read as JSON. Naming the default tablespace would need a privilege.
 */
export async function originOf(session: TextSession, database: string): Promise<string | null> {
  const [options = null] = await session.ask(`
    SELECT concat_ws(' ',
      format('ENCODING %L LC_COLLATE %L LC_CTYPE %L',
        pg_encoding_to_char(encoding), datcollate, datctype),
      'TABLESPACE ' || quote_ident(nullif(spcname, 'pg_default')),
      CASE row->>'datlocprovider' WHEN 'c' THEN 'LOCALE_PROVIDER libc'
        WHEN 'i' THEN format('LOCALE_PROVIDER icu ICU_LOCALE %L', coalesce(row->>'datlocale', row->>'daticulocale'))
        WHEN 'b' THEN format('LOCALE_PROVIDER builtin BUILTIN_LOCALE %L', row->>'datlocale') END,
      'ICU_RULES ' || quote_literal(row->>'daticurules'))
    FROM (SELECT *, to_jsonb(one) AS row FROM pg_database AS one) AS d JOIN pg_tablespace AS t ON t.oid = dattablespace
    WHERE datname = ${literal(database)}`);
  return options;
}

/**
 * Copies the privileges, connection limit, settings and comment from the database `like`, which has the same owner. A
 * setting that `database` already has, for example from its dump, is kept. Lists such as `search_path` are quoted
 * again, because the server stores them with its own quoting.
 */
export const liken = (session: TextSession, database: string, like: string): Promise<void> =>
  performAll(
    session,
    `WITH old AS (SELECT *, quote_ident(${literal(database)}) AS own, quote_ident(pg_get_userbyid(datdba)) AS owner
        FROM pg_database WHERE datname = ${literal(like)}),
      setting AS (SELECT own, setrole, nth,
          split_part(line, '=', 1) AS name, substr(line, strpos(line, '=') + 1) AS value
        FROM old JOIN pg_db_role_setting ON setdatabase = old.oid, unnest(setconfig) WITH ORDINALITY AS one (line, nth))
    SELECT 1 AS step, format('ALTER DATABASE %s CONNECTION LIMIT %s', own, datconnlimit) AS words FROM old
    UNION ALL SELECT 2, format('COMMENT ON DATABASE %s IS %L', own, shobj_description(oid, 'pg_database')) FROM old
    UNION ALL SELECT 3, format('REVOKE ALL ON DATABASE %s FROM PUBLIC, %s', own, owner) FROM old
      WHERE datacl IS NOT NULL
    UNION ALL SELECT 4, format('GRANT %s ON DATABASE %s TO %s%s', privilege_type, own,
        CASE grantee WHEN 0 THEN 'PUBLIC' ELSE quote_ident(pg_get_userbyid(grantee)) END,
        CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)
      FROM old, aclexplode(datacl)
    UNION ALL SELECT 4 + nth, format('ALTER %s SET %s TO %s',
        CASE setrole WHEN 0 THEN '' ELSE format('ROLE %I IN ', pg_get_userbyid(setrole)) END || 'DATABASE ' || own,
        name,
        CASE WHEN name IN ('search_path', 'temp_tablespaces', 'local_preload_libraries', 'session_preload_libraries')
          THEN (SELECT string_agg(quote_literal(coalesce(replace(part[1], '""', '"'), part[2])), ', ')
            FROM regexp_matches(value, '"((?:[^"]|"")*)"|([^",\\s]+)', 'g') AS part)
          ELSE quote_literal(value) END)
      FROM setting WHERE NOT EXISTS (
        SELECT FROM pg_db_role_setting AS made JOIN pg_database AS d ON d.oid = setdatabase, unnest(setconfig) AS line
        WHERE datname = ${literal(database)} AND datname <> ${literal(like)} AND made.setrole = setting.setrole
          AND starts_with(line, name || '='))`,
  );

/**
 * Transfers the session's database, and its user's objects in it, to the owner of another database. Objects of
 * extensions are skipped. A column's sequence follows its table.
 */
export const giveAll = (session: TextSession, like: string): Promise<void> =>
  performAll(
    session,
    `SELECT step, format('ALTER %s OWNER TO %I', what, pg_get_userbyid(datdba)) AS words FROM (
      SELECT 0 AS step, 'pg_database'::regclass AS class, oid, datdba AS owner,
        'DATABASE ' || quote_ident(datname) AS what FROM pg_database WHERE datname = current_database()
      UNION ALL SELECT 1, 'pg_namespace'::regclass, oid, nspowner, 'SCHEMA ' || quote_ident(nspname) FROM pg_namespace
      UNION ALL SELECT 2, 'pg_class'::regclass, oid, relowner, 'TABLE ' || oid::regclass FROM pg_class
        WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
      UNION ALL SELECT 3, 'pg_proc'::regclass, oid, proowner, 'ROUTINE ' || oid::regprocedure FROM pg_proc
      UNION ALL SELECT 4, 'pg_type'::regclass, t.oid, typowner, 'TYPE ' || t.oid::regtype
        FROM pg_type AS t LEFT JOIN pg_class AS c ON c.oid = typrelid WHERE typtype IN ('d', 'e', 'r') OR relkind = 'c'
      UNION ALL SELECT 5, 'pg_largeobject'::regclass, oid, lomowner, 'LARGE OBJECT ' || oid
        FROM pg_largeobject_metadata
    ) AS own JOIN pg_database ON datname = ${literal(like)}
    WHERE owner = current_user::regrole AND owner <> datdba AND own.oid >= 16384 AND NOT EXISTS (
      SELECT FROM pg_depend WHERE classid = class AND objid = own.oid
        AND (deptype = 'e' OR (what LIKE 'TABLE %' AND deptype IN ('a', 'i') AND refobjsubid > 0)))`,
  );

/** Runs the statements that a query returns in `words`, ordered by `step` and then as they come. */
async function performAll(session: TextSession, query: string): Promise<void> {
  const statements = await session.ask(`SELECT to_json(words)::text
    FROM (SELECT *, row_number() OVER () AS place FROM (${query}) AS said) AS numbered ORDER BY step, place`);
  for (const statement of statements) await session.perform(JSON.parse(statement) as string);
}
