import { rename, statfs } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { pinDirectory } from '@idunn/kernel/state-files';
import type { StateContract } from '@idunn/release';
import { makeDirectory } from '../../system/files.ts';
import type { RowCounts } from '../copy/copy-orders.ts';
import { RESERVE_BYTES } from '../copy/stores.ts';
import { identifier, inSession } from '../postgres/connection.ts';
import { countedDump } from '../postgres/count-rows.ts';
import { dumpDatabase } from '../postgres/dump.ts';
import { databaseOf } from '../postgres/names.ts';
import type { PostgresServers } from '../postgres/port.ts';
import { findPrograms, majorOf } from '../postgres/programs.ts';
import { DUMP } from './stores.ts';

/** How long a dump waits for a table that another session has locked against reading. */
const LOCK_WAIT_MS = 60_000;
/** Close to the size of an uncompressed dump, which holds no indexes. */
const TABLE_BYTES = `SET search_path = pg_catalog; SET lock_timeout = ${LOCK_WAIT_MS};
  SELECT sum(pg_table_size(oid))::float8 AS bytes FROM pg_class WHERE relkind = 'r'`;
const HIDDEN_ROWS = `SELECT oid::regclass::text AS name, current_user AS role FROM pg_class
  WHERE relkind = 'r' AND relrowsecurity AND row_security_active(oid) LIMIT 1`;

/** Dumps the state's database into a new private directory, and counts its rows. Throws if the server fails. */
export async function dumpState(
  servers: PostgresServers,
  state: StateContract,
  directory: string,
  signal: AbortSignal,
  isPaused = false,
): Promise<Outcome<{ readonly file: string; readonly rows: RowCounts }>> {
  const url = await servers.adminUrl(state, databaseOf(state));
  if (!url.ok) return url;
  const { major, bytes, hidden } = await inSession(url.value, async (session) => ({
    major: await majorOf(session),
    bytes: (await session.query<{ bytes: number }>(TABLE_BYTES))[0]?.bytes ?? 0,
    hidden: await session.query<{ name: string; role: string }>(HIDDEN_ROWS),
  }));
  if (hidden[0] !== undefined) {
    const reason = `Row-level security hides rows of ${hidden[0].name} from Idunn, so a backup would lack them.`;
    const remedy = `As a superuser, run: ALTER ROLE ${identifier(hidden[0].role)} BYPASSRLS`;
    return refused(refusal('postgres-unfit', reason, { remedy }));
  }
  const programs = await findPrograms(major, 'client');
  if (!programs.ok) return programs;
  await makeDirectory(directory);
  // The server may share this disk, and stops when it is full.
  const { bavail, bsize } = await statfs(directory);
  if (bytes + RESERVE_BYTES > bavail * bsize) {
    const reason = `The tables have ${bytes} bytes, more than is free for their dump in ${directory}.`;
    return refused(refusal('backup-no-space', reason));
  }
  const file = join(directory, DUMP);
  const rows = await countedDump(url.value, { state, isPaused, signal }, (argv) =>
    dumpDatabase(programs.value, url.value, { file, signal, argv: [`--lock-wait-timeout=${LOCK_WAIT_MS}`, ...argv] }),
  );
  return ok({ file, rows });
}

/** Puts the dump beside the copied stores. The service's user made that copy, so no link is followed. */
export async function addDump(file: string, copy: string): Promise<void> {
  using top = pinDirectory(dirname(copy), basename(copy));
  if (top === null) throw new Error(`${copy} has gone`);
  await rename(file, join(top.path, DUMP));
}
