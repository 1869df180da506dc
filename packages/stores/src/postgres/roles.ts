import { type Outcome, ok, scramVerifier } from '@idunn/kernel';
import { type DatabaseLogin } from '../store/port.ts';
import type { StateDatabase } from './access.ts';
import { joinRole, keepAdministration } from './administration.ts';
import { identifier, literal } from './connection.ts';
import { roleOf } from './names.ts';
import type { Session } from './port.ts';
import { isForeign, isSuperseded, queryTables, refusalOf, stopIf, underRow } from './row.ts';
import { loginUrl } from './url.ts';

export interface LoginRole {
  readonly name: string;
  readonly kind: DatabaseLogin['kind'] | 'trial';
  readonly activation?: string;
}

export const serviceRole = ({ state }: StateDatabase, activation: string): LoginRole => ({
  name: roleOf(state, activation),
  kind: 'service',
  activation,
});

export const migrationRole = ({ state }: StateDatabase, grant: string): LoginRole => ({
  name: roleOf(state, grant),
  kind: 'migration',
});

export const roleUrl = (db: StateDatabase, user: string, pooler?: string): string =>
  loginUrl(db.admin, { user, password: db.passwordOf(user), dbname: db.name }, pooler);

const SETTINGS: Readonly<Partial<Record<LoginRole['kind'], readonly string[]>>> = {
  // While a migration waits for a lock, every query of the old build waits behind it.
  migration: ["lock_timeout = '2s'"],
  // A forgotten transaction in a shell would block migrations.
  reader: ['default_transaction_read_only = on', "idle_in_transaction_session_timeout = '1min'"],
};

/**
 * The `PASSWORD` clause of a role. A server may log the statement, so it gets only a hash. Neon refuses hashes, and is
 * known by its own setting.
 */
export async function passwordClause(session: Session, password: string): Promise<string> {
  const neon = await session.query("SELECT WHERE current_setting('neon.forward_ddl', true) = 'on'");
  return `PASSWORD ${literal(neon.length > 0 ? password : scramVerifier(password))}`;
}

// The next four functions return PL/pgSQL for `underRow`.

/** Lists a role unless it is listed. A role that is listed as `dropped` can never be opened (P2). */
export const listRole = (
  db: StateDatabase,
  { name, kind, activation }: LoginRole,
  status: 'open' | 'dropped',
): string => `
  INSERT INTO idunn.role (state_id, epoch, name, fleet, kind, activation, status)
  VALUES (held.state_id, held.epoch, ${[name, db.fleet, kind, activation ?? null, status].map(literal).join(', ')})
  ON CONFLICT DO NOTHING;`;

export const stopIfSpent = ({ name }: LoginRole): string =>
  stopIf(`EXISTS (SELECT FROM idunn.role WHERE name = ${literal(name)} AND status <> 'open')`, 'spent');

/**
 * Creates a role unless it is listed. A writer acts as the owner, so what it creates belongs to the owner. As its
 * member, Idunn may end its sessions.
 */
export async function createRole(db: StateDatabase, role: LoginRole): Promise<string> {
  const name = identifier(role.name);
  const owner = identifier(db.name);
  const asOwner = `GRANT ${owner} TO ${name}; ALTER ROLE ${name} SET role = ${owner};`;
  return `${listRole(db, role, 'open')}
    IF FOUND THEN
      CREATE ROLE ${name} LOGIN ${await passwordClause(db.session, db.passwordOf(role.name))};
      ${joinRole(role.name)}
      ${keepAdministration(db)}
      ${role.kind === 'reader' ? '' : asOwner}
      ${(SETTINGS[role.kind] ?? []).map((setting) => `ALTER ROLE ${name} SET ${setting};`).join(' ')}
    END IF;`;
}

/**
 * Locks the open roles for which the SQL condition `which` holds. A login that is past the check of NOLOGIN and has no
 * lock on the database yet still needs CONNECT. A program can grant that to itself, so Idunn takes it away too.
 */
export function lockRoles(db: StateDatabase, which: string): string {
  const name = literal(db.name);
  return `
    FOR one IN UPDATE idunn.role SET status = 'locked', epoch = held.epoch
      WHERE state_id = held.state_id AND status = 'open' AND (${which}) RETURNING name
    LOOP
      CONTINUE WHEN to_regrole(quote_ident(one)) IS NULL;
      EXECUTE format('ALTER ROLE %I NOLOGIN', one);
      IF pg_has_role(one, to_regrole(quote_ident(${name})), 'MEMBER') THEN
        EXECUTE format('REVOKE %I FROM %I', ${name}, one);
      END IF;
      IF (SELECT datacl IS NOT NULL AND has_database_privilege(one, oid, 'CONNECT')
        FROM pg_database WHERE datname = ${name}) THEN
        EXECUTE format('REVOKE ALL ON DATABASE %I FROM PUBLIC, %I CASCADE', ${name}, one);
      END IF;
    END LOOP;`;
}

/** Opens a role outside a swap. */
export async function openRole(db: StateDatabase, role: LoginRole, epoch: number): Promise<Outcome<'open'>> {
  const checks = [stopIf(isForeign(db), 'foreign'), stopIf(`held.epoch <> ${epoch}`, 'differs'), stopIfSpent(role)];
  const verdict = await underRow(db, ...checks, await createRole(db, role));
  return verdict === 'done' ? ok('open') : refusalOf(db, verdict);
}

/**
 * A fleet that has lost the state sees only its own activations, because it must not lock the new owner's out. A former
 * home of a region sees none: the next home has locked them all.
 */
export async function writersOf(db: StateDatabase): Promise<readonly string[]> {
  const text = `
    SELECT DISTINCT role.activation FROM idunn.role JOIN idunn.lease held USING (state_id)
    WHERE state_id = $1 AND role.activation IS NOT NULL AND status IN ('open', 'locked')
      AND (fleet = $2 OR NOT ${isForeign(db)}) AND NOT (${await isSuperseded(db)}) ORDER BY 1`;
  const rows = await queryTables<{ activation: string }>(db, text, [db.state.stateId, db.fleet]);
  return rows.map(({ activation }) => activation);
}
