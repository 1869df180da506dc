// Idunn's hold on the roles that it creates. From version 16 on, CREATEROLE reaches only roles on which one has ADMIN
// OPTION. That version gives the option to a role's creator, but an upgrade to it gives it to nobody.
import { type Refusal, refusal } from '@idunn/kernel';
import type { StateDatabase } from './access.ts';
import { identifier, literal } from './connection.ts';
import { queryTables } from './row.ts';
import { addressOf } from './url.ts';

const NEEDS_OPTION = "current_setting('server_version_num')::int < 160000";

/** The owner and the living roles of a state on which Idunn lacks ADMIN OPTION. */
const unadministered = ({ name, state }: StateDatabase): string => `
  SELECT rolname::text AS name FROM pg_roles WHERE NOT pg_has_role(oid, 'MEMBER WITH ADMIN OPTION') AND rolname IN (
    SELECT ${literal(name)} FROM idunn.lease WHERE state_id = ${literal(state.stateId)} UNION
    SELECT name FROM idunn.role WHERE state_id = ${literal(state.stateId)} AND status <> 'dropped') ORDER BY 1`;

/** PL/pgSQL that makes Idunn a member of a role. Supabase's extension supautils crashes on the keyword CURRENT_USER. */
export const joinRole = (role: string): string =>
  `EXECUTE format('GRANT %I TO %I', ${literal(role)}, current_user)
    || CASE WHEN ${NEEDS_OPTION} THEN ' WITH ADMIN OPTION' ELSE '' END;`;

/** PL/pgSQL for `underRow`. While the server still allows it, takes the option on older roles too. */
export const keepAdministration = (db: StateDatabase): string => `
  IF ${NEEDS_OPTION} THEN
    FOR one IN ${unadministered(db)} LOOP
      EXECUTE format('GRANT %I TO %I WITH ADMIN OPTION', one, current_user);
    END LOOP;
  END IF;`;

/** Explains a missing privilege by an upgrade of the server. `null` if that is not its cause. */
export async function whyUnadministered(db: StateDatabase): Promise<Refusal | null> {
  const text = `SELECT name, current_user AS idunn FROM (${unadministered(db)}) roles WHERE NOT ${NEEDS_OPTION}`;
  const rows = await queryTables<{ name: string; idunn: string }>(db, text);
  if (rows[0] === undefined) return null;
  const roles = rows.map(({ name }) => identifier(name)).join(', ');
  const reason = `PostgreSQL at ${addressOf(db.admin)}: Idunn’s role lacks ADMIN OPTION on the roles of ${db.name}.`;
  const grant = `GRANT ${roles} TO ${identifier(rows[0].idunn)} WITH ADMIN OPTION`;
  const remedy = `An upgrade to version 16 or newer causes this. As a superuser, run once: ${grant};`;
  return refusal('postgres-unfit', reason, { remedy });
}
