import { stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import type { DatabaseAccess } from '@idunn/authority';
import { hasRowCount, messageOf, type Outcome, ok, refusal, refused, totalRows } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { serverSandbox } from '@idunn/system/sandbox/server';
import type { ServerPlaces } from '../server/temporary.ts';
import type { LoadedDump } from '../store/server-port.ts';
import type { MysqlDatabase } from './access.ts';
import { hasErrno, type MysqlSession, openSession, quote, withSession } from './connection.ts';
import { writeDump } from './dump/write.ts';
import { remedyForError } from './faults.ts';
import { loadBeside } from './load.ts';
import { openLogin } from './logins.ts';
import { placeLoaded } from './place.ts';
import { findMysqlProgram, type MysqlProgram, type MysqlVersion, versionOf } from './programs.ts';
import { sidesOf } from './restore.ts';
import { collationOf, createDatabase } from './row.ts';
import { statementsOf } from './statements.ts';
import { tablesOf } from './tables.ts';
import { type MysqlSettings, startTemporary } from './temporary-server.ts';
import { programUrl } from './url.ts';
import { copyZones, loadZones } from './zones.ts';

/** The server's settings that decide whether a statement is accepted, and what it creates. */
const STRICTNESS = `sql_mode character_set_server collation_server lower_case_table_names innodb_strict_mode old_mode
  explicit_defaults_for_timestamp sql_require_primary_key sql_generate_invisible_primary_key max_allowed_packet
  default_storage_engine innodb_default_row_format innodb_force_primary_key transaction_isolation group_concat_max_len
  character_set_collations restrict_fk_on_non_standard_key enforce_gtid_consistency`.split(/\s+/);
/** From MySQL 9.6 on, `MD5` and `SHA1` need this. Other servers refuse the statement. */
const INSTALL_HASHES = "INSTALL COMPONENT 'file://component_classic_hashing'";
/** Rows take about the room of their dump, and indexes as much again. */
const DISK_FACTOR = 2;
/** The errors for a full disk and for a lack of memory. */
const NO_ROOM = [3, 1021, 1037, 1041, 1114];

export interface CopyDeps {
  readonly places: ServerPlaces;
  /** The `PATH` on which to look for the server's programs. */
  readonly path: string | undefined;
}

/** What a temporary server takes over from a live one. */
export interface Likeness {
  readonly version: MysqlVersion;
  readonly server: MysqlProgram;
  readonly settings: MysqlSettings;
  readonly collation: string;
  /** Set for a live server. A hosted one may hide the tables of its time zones. */
  readonly live?: { readonly zone: string; readonly zones: 'some' | 'none' | 'hidden'; readonly hasMd5: boolean };
}

export async function likenessOf(db: MysqlDatabase, path: string | undefined): Promise<Outcome<Required<Likeness>>> {
  const version = await versionOf(db.session);
  if (!version.ok) return version;
  const server = await findMysqlProgram('server', version.value, path);
  if (!server.ok) return server;
  const rows = await db.session.query<{ Variable_name: string; Value: string }>('SHOW GLOBAL VARIABLES');
  const all = new Map(rows.map((row) => [row.Variable_name, row.Value]));
  const settings = Object.fromEntries([...all].filter(([name]) => STRICTNESS.includes(name)));
  // The binary log makes the server refuse statements only if it does not trust the creators of functions.
  if (all.get('log_bin') === 'ON' && all.get('log_bin_trust_function_creators') === 'OFF') settings['log_bin'] = 'ON';
  const names = await db.session.query('SELECT 1 FROM mysql.time_zone_name LIMIT 1').catch(() => null);
  const zones = names === null ? 'hidden' : names.length > 0 ? 'some' : 'none';
  const hasMd5 = (await db.session.query("SELECT MD5('')").catch(() => null)) !== null;
  const live = { zone: all.get('time_zone') ?? 'SYSTEM', zones, hasMd5 } as const;
  return ok({ version: version.value, server: server.value, settings, collation: await collationOf(db), live });
}

/** A temporary server with the state's database, which is still empty. `undo` ends it. */
export async function emptyCopy(
  source: MysqlDatabase,
  { server, settings, collation, live }: Likeness,
  context: Parameters<typeof startTemporary>[0],
) {
  const { undo, signal } = context;
  const { admin, scratch } = await startTemporary(context, server, settings, (directories) =>
    serverSandbox(server.file, directories, source.state.isolated === true),
  );
  const session = undo.adopt(await openSession(admin, { signal }), (open) => open.close());
  const db: MysqlDatabase = { ...source, admin, session };
  await createDatabase(db, db.name, collation);
  if (live?.hasMd5 !== false) await session.query(INSTALL_HASHES).catch(() => {});
  if (live?.zones === 'some') await copyZones(source.admin, admin, signal);
  // Most apps need no zones, so a machine without them is no fault.
  else if (live?.zones !== 'none') await loadZones(server, admin, signal).catch(() => {});
  if (live) await session.query('SET GLOBAL time_zone = ?', [live.zone]).catch(() => {});
  return {
    db,
    scratch,
    /** Loads a dump as a restore does, with the same privileges. So a dump that loads here would serve as an undo. */
    fill: async (file: string | null): Promise<DatabaseAccess> => {
      const { incoming, replaced } = sidesOf(db.name, 'copy');
      if (file !== null)
        await loadBeside(db, incoming, fileChunks(file), signal).then(() => placeLoaded(db, incoming, replaced));
      return { url: programUrl(await openLogin(db, 'app')), socket: admin.socket };
    },
  };
}

/** `ServerStorePort.onLoadedDump`, once the live server has answered. */
export async function withLoadedDump<T>(
  { places }: CopyDeps,
  { source, likeness, file }: Readonly<{ source: MysqlDatabase; likeness: Required<Likeness>; file: string | null }>,
  signal: AbortSignal,
  work: (loaded: LoadedDump) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const neededBytes = file ? (await stat(file)).size * DISK_FACTOR : 0;
  const freeBytes = await places.freeBytes();
  if (neededBytes > freeBytes)
    return refused(refusal('backup-no-space', `Its database needs about ${neededBytes} bytes; ${freeBytes} are free.`));
  await using undo = new AsyncDisposableStack();
  const copy = await emptyCopy(source, likeness, { places, undo, signal }).then(ok, (why) => copyFailed(why, signal));
  if (!copy.ok) return copy;
  const { db, fill } = copy.value;
  const access = await fill(file).then(ok, (error: unknown) => {
    const code = hasErrno(error, ...NO_ROOM) ? 'backup-no-space' : 'backup-damaged';
    return refused(refusal(code, `Its database does not load: ${messageOf(error)}.`));
  });
  if (!access.ok) return access;
  const rows: Record<string, number> = {};
  for (const { name } of await tablesOf(db)) {
    const [row] = await db.session.query<{ n: number }>(`SELECT COUNT(*) AS n FROM ${quote(db.name)}.${quote(name)}`);
    rows[`${db.storeId}/${name}`] = row?.n ?? 0;
  }
  const { username, password } = new URL(access.value.url);
  const login = { MYSQL_UNIX_PORT: db.admin.socket ?? '', MYSQL_USER: username, MYSQL_PWD: password };
  return await work({
    access: access.value,
    rows,
    warnings: [],
    open: async () => ({ ...login, MYSQL_DATABASE: db.name }),
    inTransaction: (use) =>
      withSession(
        { ...db.admin, database: db.name },
        async (session) => {
          await session.query('BEGIN');
          await use((script) => runCounting(session, script));
          await session.query('COMMIT');
        },
        { sendsBytes: true, signal },
      ),
    // The history of a table would keep what a scrub has removed.
    dumpTo: async (to) => void (await writeDump(db, { file: to, signal, withoutHistory: true })),
  });
}

export async function runCounting(session: MysqlSession, script: string): Promise<number | null> {
  const counts: number[] = [];
  for await (const text of statementsOf(Readable.from([Buffer.from(`${script}\n;`)]))) {
    const [result] = await session.query<{ affectedRows?: number }>(text);
    if (hasRowCount(text) && result?.affectedRows !== undefined) counts.push(result.affectedRows);
  }
  return totalRows(counts);
}

/** `ServerStorePort.onEmptyDatabase`. No live server is asked, so this is the newest that the machine has. */
export async function withEmptyDatabase<T>(
  { places, path }: CopyDeps,
  source: MysqlDatabase,
  signal: AbortSignal,
  work: (access: DatabaseAccess) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const newest = (product: MysqlVersion['product']) =>
    findMysqlProgram('server', { product, major: 99, minor: 0 }, path);
  const server = await newest('MySQL').then((found) => (found.ok ? found : newest('MariaDB')));
  if (!server.ok) return refused({ ...server.refusal, reason: 'This machine has no server of MySQL or MariaDB.' });
  await using undo = new AsyncDisposableStack();
  const likeness = { version: server.value, server: server.value, settings: {}, collation: 'utf8mb4_unicode_ci' };
  const access = await emptyCopy(source, likeness, { places, undo, signal })
    .then(({ fill }) => fill(null))
    .then(ok, (error: unknown) => copyFailed(error, signal));
  return access.ok ? await work(access.value) : access;
}

export function copyFailed(error: unknown, signal: AbortSignal): Outcome<never> {
  const because = signal.aborted ? 'it was withdrawn' : messageOf(error);
  const reason = `The rehearsal on a copy of the database stopped: ${because}.`;
  const remedy = signal.aborted ? null : remedyForError(error);
  return refused(refusal('mysql-copy-failed', reason, remedy === null ? {} : { remedy }));
}
