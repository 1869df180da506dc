// Idunn's own row for each state in a MySQL server. It has the owner claim, the schema and the progress of a restore.

import type { OwnerClaim } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { hasSameOwner } from '../server/claims.ts';
import type { KnownState } from '../server/marker.ts';
import { describeDatabase, type MysqlDatabase, type ReachedDatabase } from './access.ts';
import { hasErrno, NO_TABLE, quote } from './connection.ts';
import { forgetPause } from './events.ts';
import { dropLogin, ROLES } from './logins.ts';

/**
 * Creates Idunn's own database and tables. No state's id has an underscore, so no program is ever granted this
 * database.
 */
const TABLES = [
  'CREATE DATABASE IF NOT EXISTS idunn_states CHARACTER SET utf8mb4 COLLATE utf8mb4_bin',
  `CREATE TABLE IF NOT EXISTS idunn_states.state (id varchar(63) PRIMARY KEY, identity char(36) NOT NULL, claim text,
    state_schema text, restored text, is_placing bool NOT NULL DEFAULT false,
    had_tables bool NOT NULL DEFAULT false) ENGINE = InnoDB`,
  `CREATE TABLE IF NOT EXISTS idunn_states.catalog (id varchar(63), digest varchar(80), catalog longtext NOT NULL,
    used_at datetime(6) NOT NULL, PRIMARY KEY (id, digest)) ENGINE = InnoDB`,
];
const HAS_TABLES = 'EXISTS (SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = ?)';

export interface MysqlRow extends KnownState {
  /** The schema of the last build that got the lease. */
  readonly stateSchema: string | null;
  /** The id of the last restore that has committed. While `isPlacing`, it is not yet in place. */
  readonly restored: string | null;
  readonly isPlacing: boolean;
}

/** Reads the state's row. Returns `null` if Idunn has never used this server for the state. */
export async function readRow({ session, name }: MysqlDatabase): Promise<MysqlRow | null> {
  type StoredRow = Omit<MysqlRow, 'claim' | 'isPlacing'> & { claim: string | null; isPlacing: number };
  const query = `SELECT identity, claim, state_schema AS stateSchema, restored, is_placing AS isPlacing,
    CASE WHEN NOT EXISTS (SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ?) THEN 'missing'
      WHEN had_tables AND NOT ${HAS_TABLES} THEN 'emptied' ELSE 'present' END AS \`database\`
    FROM idunn_states.state WHERE id = ?`;
  const [row] = await session
    .query<StoredRow>(query, [name, name, name])
    .catch((error: unknown) => (hasErrno(error, ...NO_TABLE) ? [] : Promise.reject(error)));
  if (row === undefined) return null;
  return { ...row, claim: JSON.parse(row.claim ?? 'null') as OwnerClaim | null, isPlacing: row.isPlacing !== 0 };
}

export async function setRow(db: MysqlDatabase, fields: Readonly<Record<string, unknown>>): Promise<void> {
  const columns = Object.keys(fields)
    .map((column) => `${column} = ?`)
    .join(', ');
  await db.session.query(`UPDATE idunn_states.state SET ${columns} WHERE id = ?`, [...Object.values(fields), db.name]);
}

/**
 * Records that the database has had tables. MySQL gives a database no identity. So only the lack of its tables shows
 * that one was made again (I15).
 */
export async function noteTables({ session, name }: MysqlDatabase): Promise<void> {
  const query = `SELECT 1 FROM idunn_states.state WHERE id = ? AND NOT had_tables AND ${HAS_TABLES}`;
  // Read before updating, because most calls change nothing and must not wait for a lock.
  if ((await session.query(query, [name, name])).length === 0) return;
  const update = `UPDATE idunn_states.state SET had_tables = true WHERE id = ? AND NOT is_placing AND ${HAS_TABLES}`;
  await session.query(update, [name, name]);
}

/** Refuses if a database with the state's name already has tables, which are somebody else's. An empty one will do. */
export async function checkUnused(db: MysqlDatabase): Promise<Outcome<null>> {
  const query = 'SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? LIMIT 1';
  if ((await db.session.query(query, [db.name])).length === 0) return ok(null);
  const remedy = 'Set another id in [state] of the binding. To bring the data, give its dump to idunn restore.';
  return refused(
    refusal('mysql-unfit', `The ${describeDatabase(db)} exists, and Idunn did not create it.`, { remedy }),
  );
}

/** Creates Idunn's tables and the state's row where they are missing, but no database. */
export async function ensureRow(db: MysqlDatabase): Promise<Outcome<MysqlRow>> {
  for (;;) {
    const row = await readRow(db);
    if (row !== null) return ok(row);
    const unused = await checkUnused(db);
    if (!unused.ok) return unused;
    for (const statement of TABLES) await db.session.query(statement);
    await db.session.query('INSERT IGNORE INTO idunn_states.state (id, identity) VALUES (?, UUID())', [db.name]);
  }
}

/** The collation of the state's database. A new one has the server's, if that can hold every character. */
export async function collationOf({ session, name }: Pick<MysqlDatabase, 'session' | 'name'>): Promise<string> {
  const query = `SELECT DEFAULT_COLLATION_NAME AS own, @@collation_server AS server
    FROM (SELECT 1) one LEFT JOIN information_schema.SCHEMATA ON SCHEMA_NAME = ?`;
  const [collations] = await session.query<{ own: string | null; server: string }>(query, [name]);
  return collations?.own ?? (collations?.server.startsWith('utf8mb4') ? collations.server : 'utf8mb4_unicode_ci');
}

export async function createDatabase(db: ReachedDatabase, name = db.name, collation?: string): Promise<void> {
  const quotedCollation = quote(collation ?? (await collationOf(db)));
  await db.session.query(`CREATE DATABASE IF NOT EXISTS ${quote(name)} COLLATE ${quotedCollation}`);
}

const refuseForeign = (db: MysqlDatabase, { fleet, target }: OwnerClaim): Outcome<never> =>
  refused(refusal('foreign-claim', `The ${describeDatabase(db)} belongs to ${fleet}/${target}.`));

/** The row, unless another fleet has claimed it. Nothing may change a login before it has passed this (I1). */
export async function ownRow(db: MysqlDatabase): Promise<Outcome<MysqlRow | null>> {
  const row = await readRow(db);
  return row?.claim && row.claim.fleet !== db.fleet ? refuseForeign(db, row.claim) : ok(row);
}

/** Writes the server's claim by the rule of `LeasePort.writeClaim`. */
export async function claimRow(db: MysqlDatabase, claim: OwnerClaim, over: OwnerClaim | null): Promise<Outcome<null>> {
  for (;;) {
    const row = await ensureRow(db);
    if (!row.ok) return row;
    const currentClaim = row.value.claim;
    const isTakenOver =
      currentClaim !== null && hasSameOwner(currentClaim, over) && currentClaim.highestEpoch === over?.highestEpoch;
    if (currentClaim !== null && !hasSameOwner(currentClaim, claim) && !isTakenOver)
      return refuseForeign(db, currentClaim);

    // This is a compare-and-swap. If the claim has changed since it was read, the loop checks it again.
    const [update] = await db.session.query<{ affectedRows: number }>(
      'UPDATE idunn_states.state SET claim = ? WHERE id = ? AND claim <=> ?',
      [JSON.stringify(claim), db.name, currentClaim && JSON.stringify(currentClaim)],
    );
    if (update?.affectedRows === 1) return ok(null);
  }
}

/** Drops the databases that restores have left beside the state's own. */
export async function dropSides({ session, name }: MysqlDatabase, sides: readonly string[]): Promise<void> {
  const query = 'SELECT SCHEMA_NAME AS side FROM information_schema.SCHEMATA WHERE SCHEMA_NAME REGEXP ?';
  const databases = await session.query<{ side: string }>(query, [`^${name}_(${sides.join('|')})_[0-9a-f]{8}$`]);
  for (const { side } of databases) await session.query(`DROP DATABASE IF EXISTS ${quote(side)}`);
}

/** Drops the state's databases, logins and row. The row goes last, so that a repeat finishes an interrupted call. */
export async function dropAll(db: MysqlDatabase): Promise<void> {
  await db.session.query(`DROP DATABASE IF EXISTS ${quote(db.name)}`);
  await dropSides(db, ['incoming', 'replaced']);
  for (const role of ROLES) await dropLogin(db, role);
  await forgetPause(db);
  for (const table of ['catalog', 'state'])
    await db.session.query(`DELETE FROM idunn_states.${table} WHERE id = ?`, [db.name]);
}
