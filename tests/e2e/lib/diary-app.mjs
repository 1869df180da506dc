// A slow starter with SQLite and uploads. Each row names the version that wrote it. It knows nothing of Idunn.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';

const { version, changes, startMs, journal } = JSON.parse(readFileSync(new URL('release.json', import.meta.url)));
const { DATA, PORT } = process.env;
const part = process.argv[2];
const database = new DatabaseSync(`${DATA}/diary.db`, { timeout: 20_000 });
database.exec(`PRAGMA journal_mode = ${journal}; PRAGMA synchronous = NORMAL`);
const note = (kind, id = null) =>
  database.prepare('INSERT INTO entries (kind, id, version) VALUES (?, ?, ?)').run(kind, id, version);

/** An old version could still write after each of these, so the rows show whether one did. */
const STATEMENTS = {
  first: () => `CREATE TABLE entries (seq INTEGER PRIMARY KEY, kind TEXT NOT NULL, id TEXT, version INTEGER NOT NULL);
    CREATE TABLE oldest (version INTEGER)`,
  adds: (at) => `ALTER TABLE oldest ADD COLUMN added_${at} TEXT; CREATE TABLE spare_${at} (note TEXT)`,
  // The change before it has added that table.
  drops: (at) => `DROP TABLE spare_${at - 1}`,
  // No schema shows this break. Only a start of the old version does.
  bars: (at) => `INSERT INTO oldest (version) VALUES (${at})`,
};

function migrate(isDue) {
  for (const { at, kind } of changes.filter(isDue)) {
    if (Number(database.prepare('PRAGMA user_version').get().user_version) >= at) continue;
    database.exec(`BEGIN IMMEDIATE; ${STATEMENTS[kind](at)}; PRAGMA user_version = ${at}`);
    note(kind);
    database.exec('COMMIT');
  }
}

async function serve() {
  migrate(() => true);
  if (database.prepare('SELECT 1 FROM oldest WHERE version > ?').get(version)) throw new Error('the data is too new');
  mkdirSync(`${DATA}/uploads`, { recursive: true });
  await pause(startMs);
  let ticks;
  async function answer(request, response) {
    if (request.method === 'GET') return response.end(JSON.stringify({ version }));
    const { id } = JSON.parse(await text(request));
    if (id.endsWith('00')) writeFileSync(`${DATA}/uploads/${id}`, id);
    note('request', id);
    // From its first request on, a process that is left running gives itself away.
    ticks ??= setInterval(() => note('tick'), 20);
    return response.end(JSON.stringify({ id }));
  }
  const server = createServer((request, response) => void answer(request, response)).listen(Number(PORT), '127.0.0.1');
  process.once('SIGTERM', () => server.close(() => process.exit(0)));
}

if (part === 'migrate') migrate(({ at, by }) => by === 'command' || at < version);
if (part === 'worker') setInterval(() => note('work'), 20);
if (part === 'web') await serve();
