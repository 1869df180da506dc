import { join } from 'node:path';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { dumpNameOf, noDatabase } from '../backups/stores.ts';
import { whyNoRoomForDump } from '../server/room.ts';
import type { SnapshotOrder, StoreSnapshot } from '../store/port.ts';
import { hasSqlState, identifier, inSession } from './connection.ts';
import { countedDump } from './count-rows.ts';
import { dumpDatabase } from './dump.ts';
import { databaseOf } from './names.ts';
import type { PostgresServers, Session } from './port.ts';
import { findPrograms, majorOf } from './programs.ts';

/** How long a dump waits for a table that another session has locked against reading. */
const LOCK_WAIT_MS = 60_000;
const NO_DATABASE = '3D000';
/** Measures the tables. The sum is close to the size of an uncompressed dump, which holds no indexes. */
const TABLE_BYTES = `SET search_path = pg_catalog; SET lock_timeout = ${LOCK_WAIT_MS};
  SELECT sum(pg_table_size(oid))::float8 AS bytes FROM pg_class WHERE relkind = 'r'`;
const HIDDEN_ROWS = `SELECT oid::regclass::text AS name, current_user AS role FROM pg_class
  WHERE relkind = 'r' AND relrowsecurity AND row_security_active(oid) LIMIT 1`;

export async function whyRowsHidden(session: Session): Promise<Refusal | null> {
  const [hidden] = await session.query<{ name: string; role: string }>(HIDDEN_ROWS);
  if (hidden === undefined) return null;
  const reason = `Row-level security hides rows of ${hidden.name} from Idunn, so a backup would lack them.`;
  return refusal('postgres-unfit', reason, {
    remedy: `As a superuser, run: ALTER ROLE ${identifier(hidden.role)} BYPASSRLS`,
  });
}

/** Dumps the state's database into a new private directory, and counts its rows. Throws if the server fails. */
export async function dumpState(
  servers: PostgresServers,
  { state, work, about }: SnapshotOrder,
  signal: AbortSignal,
): Promise<Outcome<StoreSnapshot>> {
  const directory = join(work, 'dump');
  const isPaused = !['manual', 'scheduled'].includes(about.kind);
  const url = await servers.adminUrl(state, databaseOf(state));
  if (!url.ok) return url;
  const found = await inSession(url.value, async (session) => ({
    major: await majorOf(session),
    bytes: (await session.query<{ bytes: number }>(TABLE_BYTES))[0]?.bytes ?? 0,
    hidden: await whyRowsHidden(session),
  })).catch((error: unknown) => (hasSqlState(error, NO_DATABASE) ? null : Promise.reject(error)));
  if (found === null) return noDatabase(about.target);
  const { major, bytes, hidden } = found;
  if (hidden !== null) return refused(hidden);
  const programs = await findPrograms(major, 'client');
  if (!programs.ok) return programs;
  const cramped = await whyNoRoomForDump(directory, bytes);
  if (cramped !== null) return refused(cramped);
  const file = join(directory, dumpNameOf('postgres'));
  const rows = await countedDump(url.value, { state, isPaused, signal }, (argv) =>
    dumpDatabase(programs.value, url.value, { file, signal, argv: [`--lock-wait-timeout=${LOCK_WAIT_MS}`, ...argv] }),
  );
  return ok({ dump: file, rows });
}
