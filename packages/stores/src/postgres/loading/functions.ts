// A dump runs with an empty search path, and loads tables in the order of their names. The program's functions were
// written for neither.
import type { ByteSession } from './byte-session.ts';

/** The database's own search path, and then every other schema. */
export const WIDE_PATH = `SELECT pg_catalog.set_config('search_path', pg_catalog.concat_ws(', ',
    (SELECT nullif(reset_val, '') FROM pg_catalog.pg_settings WHERE name = 'search_path'),
    (SELECT pg_catalog.string_agg(oid::regnamespace::text, ', ' ORDER BY oid) FROM pg_catalog.pg_namespace
      WHERE nspname !~ '^pg_|^information_schema$')), true)`;

const WITHOUT_PATH = `SELECT p.oid::regprocedure FROM pg_proc p JOIN pg_language l ON l.oid = prolang
  WHERE proowner = (SELECT oid FROM pg_roles WHERE rolname = current_user) AND prokind = 'f'
    AND lanname NOT IN ('c', 'internal') AND coalesce(proconfig::text, '') !~ 'search_path='`;

/**
 * Runs a statement as the program would: with its search path, and under its policies. From version 17 on, an index or
 * a materialized view ignores the session's path, so each function gets it for the time of the statement.
 */
export async function runAsProgram(session: ByteSession, text: string): Promise<void> {
  const functions = await session.ask(WITHOUT_PATH);
  const each = (change: string): string => functions.map((name) => `ALTER FUNCTION ${name} ${change};`).join('');
  const path = each('SET search_path FROM CURRENT');
  await session.run(`${WIDE_PATH}; SET LOCAL row_security = on; ${path} ${text}; ${each('RESET search_path')}`);
}

export interface LateCheck {
  readonly name: string;
  readonly drop: string;
  readonly add: string;
  readonly comment: string;
}

const SEPARATOR = '\x01';
/** Lists the check constraints that call a function of the program, or read the clock. */
const CHECKS = String.raw`SELECT concat_ws(chr(1), format('%I of %s', conname, conrelid::regclass),
    format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, conname),
    format('ALTER TABLE %s ADD CONSTRAINT %I %s', conrelid::regclass, conname, pg_get_constraintdef(k.oid)),
    format('COMMENT ON CONSTRAINT %I ON %s IS %L', conname, conrelid::regclass,
      obj_description(k.oid, 'pg_constraint')))
  FROM pg_constraint k JOIN pg_class c ON c.oid = conrelid
  WHERE contype = 'c' AND coninhcount = 0 AND convalidated AND pg_has_role(relowner, 'USAGE')
    AND (relkind = 'p' OR NOT relhassubclass) AND (pg_get_constraintdef(k.oid) ~ 'now[(]|CURRENT_|LOCALTIME' OR EXISTS (
      SELECT FROM pg_depend JOIN pg_proc p ON p.oid = refobjid AND p.tableoid = refclassid
      WHERE classid = k.tableoid AND objid = k.oid AND proowner = relowner))`;

/** Drops the checks that may hold only once all rows are there, and returns how to add them again. */
export async function liftChecks(session: ByteSession): Promise<readonly LateCheck[]> {
  const checks = (await session.ask(CHECKS)).map((row) => {
    const [name = '', drop = '', add = '', comment = ''] = row.split(SEPARATOR);
    return { name, drop, add, comment };
  });
  for (const { drop } of checks) await session.run(drop);
  return checks;
}
