import { randomUUID } from 'node:crypto';
import { type Outcome, ok } from '@idunn/kernel';
import type { StateDatabase } from './access.ts';
import { identifier, literal } from './connection.ts';
import { roleOf } from './names.ts';
import { runInDatabase } from './provision.ts';
import { createRole, type LoginRole, passwordClause, roleUrl, stopIfSpent } from './roles.ts';
import { isForeign, queryTables, refusalOf, stopIf, underRow } from './row.ts';

/**
 * Opens a role that may read the present tables, and returns its URL. It lasts until all roles are locked out. Only a
 * superuser could grant `pg_read_all_data`, which would also cover the server's other databases.
 */
export async function openReader(given: StateDatabase): Promise<Outcome<string>> {
  // The server names this role. It must not get the password of another state's role by naming that one.
  const db = { ...given, passwordOf: (role: string) => given.passwordOf(`${role} reads ${given.state.root}`) };
  const listed = "SELECT name, kind FROM idunn.role WHERE state_id = $1 AND kind = 'reader' AND status = 'open'";
  const [open] = await queryTables<LoginRole>(db, listed, [db.state.stateId]);
  const role: LoginRole = open ?? { name: roleOf(db.state, randomUUID()), kind: 'reader' };
  const name = identifier(role.name);
  const verdict = await underRow(
    db,
    stopIf(isForeign(db), 'foreign'),
    stopIfSpent(role),
    await createRole(db, role),
    // Another machine, with another key, may have opened the role.
    `ALTER ROLE ${name} ${await passwordClause(db.session, db.passwordOf(role.name))};`,
    // No policy names this role. A query then fails, where it would otherwise silently show too few rows.
    `ALTER ROLE ${name} SET row_security = off;`,
    `GRANT CONNECT ON DATABASE ${identifier(db.name)} TO ${name};`,
  );
  if (verdict !== 'done') return refusalOf(db, verdict);
  const reader = literal(role.name);
  const grants = `DECLARE one text; BEGIN
    FOR one IN
      SELECT 'USAGE ON SCHEMA ' || oid::regnamespace FROM pg_namespace
      WHERE pg_has_role(nspowner, 'USAGE') AND NOT has_schema_privilege(${reader}, oid, 'USAGE')
      UNION ALL
      SELECT 'SELECT ON ' || oid::regclass FROM pg_class
      WHERE pg_has_role(relowner, 'USAGE') AND relkind IN ('r', 'p', 'v', 'm', 'f', 'S') AND relpersistence <> 't'
        AND NOT has_table_privilege(${reader}, oid, 'SELECT')
    LOOP EXECUTE format('GRANT %s TO %I', one, ${reader}); END LOOP;
  END`;
  await runInDatabase(db, `SET ROLE ${identifier(db.name)}; DO ${literal(grants)}`);
  return ok(roleUrl(db, role.name));
}
