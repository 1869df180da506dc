import { existsSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { text } from 'node:stream/consumers';
import { databasesBelow } from '@idunn/kernel/ownership';
import type { KeeperOrders } from './start-watchdog.ts';

/**
 * The keeper watches one `idunn exec` command, outside the command's limits. Its input is a pipe from the daemon. When
 * the daemon dies, the pipe closes and the keeper kills the command.
 */
const orders = JSON.parse(process.argv[2] ?? '') as KeeperOrders;

/** The busy timeout for a locked database. */
const PATIENCE_MS = 1_000;
/** Limits the search for databases: a store may contain millions of uploads, and the command waits for the search. */
const SEARCHED_FILES = 1_000;

/**
 * SQLite reads a WAL database on a read-only mount only while its `-wal` and `-shm` files exist. A connection that is
 * open keeps them there, also beside a program that closes its own after each request. It holds no transaction.
 */
function holdOpen(file: string): DatabaseSync | null {
  try {
    const database = new DatabaseSync(file, { readOnly: true, timeout: PATIENCE_MS });
    database.exec('PRAGMA schema_version');
    return database;
  } catch {
    // If the command needs this database, it reports the same error itself.
    return null;
  }
}

const { runs } = orders;
// Drop root first, because the program can change what these paths point to.
if (runs !== null) {
  process.setgroups?.(runs.stateGid === null ? [] : [runs.stateGid]);
  process.setegid?.(runs.gid);
  process.seteuid?.(runs.uid);
}
const discoveredDatabases = await Promise.all(
  orders.directories.map((directory) => databasesBelow(directory, SEARCHED_FILES)),
);
const connections = [...orders.databases, ...discoveredDatabases.flat()]
  .filter((file) => existsSync(file))
  .map(holdOpen);
if (runs !== null) process.seteuid?.(0);
process.stdout.on('error', () => {}).write('ready\n');

// Wait until the pipe closes. For a command under a manager, the daemon has written its control group into it.
const managedGroup = await text(process.stdin).catch(() => '');
for (const database of connections) database?.close();
const [{ systemTimers }, { endGroups }] = await Promise.all([import('@idunn/kernel'), import('./start-watchdog.ts')]);
const { unified, legacy } = orders.groups;
await endGroups({ unified: managedGroup === '' ? unified : [...unified, managedGroup], legacy }, systemTimers);
