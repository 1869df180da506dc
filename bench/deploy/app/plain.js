// The application as every contestant runs it, but Idunn with its library. It knows nothing of Idunn.
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as pause } from 'node:timers/promises';
import { createApplication, SCHEMA } from './server.js';

const { PORT, DATABASE_PATH, LISTEN_FDS, START_MS } = process.env;
const database = new DatabaseSync(DATABASE_PATH, { timeout: 5_000 });
database.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; ${SCHEMA}`);

function write(body) {
  database.exec('BEGIN IMMEDIATE');
  try {
    body(database);
    database.exec('COMMIT');
  } finally {
    if (database.isTransaction) database.exec('ROLLBACK');
  }
}

if (START_MS !== undefined) await pause(Number(START_MS));
const { server, stop } = createApplication(write, () => false);
server.listen(LISTEN_FDS === undefined ? { host: '127.0.0.1', port: Number(PORT) } : { fd: 3 });
process.once('SIGTERM', () => void stop().then(() => process.exit(0)));
