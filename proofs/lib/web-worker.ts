import { readFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';
import { addWrapped, NOTES, type WrappedApp } from './wrapped.ts';

/** The web process: it puts entries into a SQLite file, and waits while the worker writes there. */
export const WEB: WrappedApp = {
  ...NOTES,
  text: (version, atStart) =>
    NOTES.text(version, atStart).replace('(DATABASE_PATH)', '(DATABASE_PATH, { timeout: 5000 })'),
};

/** How long a worker goes on writing after SIGTERM, as one does that finishes its job. */
const FINISH_MS = 500;

/**
 * A worker that knows nothing of Idunn. It reads the next entries and marks them as done a moment later, outside any
 * transaction: two workers side by side would do some twice. Every turn also leaves a beat.
 */
export const workerText = (version: number, atStart = ''): string => `import { DatabaseSync } from 'node:sqlite';
import { setTimeout as pause } from 'node:timers/promises';
${atStart}
const database = new DatabaseSync(process.env.DATABASE_PATH, { timeout: 5000 });
database.exec('CREATE TABLE IF NOT EXISTS done (seq INTEGER NOT NULL, id TEXT NOT NULL)');
database.exec('CREATE TABLE IF NOT EXISTS beats (n INTEGER PRIMARY KEY, version INTEGER, pid INTEGER)');
const next = database.prepare('SELECT seq, id FROM entries WHERE seq > (SELECT coalesce(max(seq), 0) FROM done)');
const finish = database.prepare('INSERT INTO done VALUES (?, ?)');
const beat = database.prepare('INSERT INTO beats (version, pid) VALUES (${version}, ?)');
console.log('worker ${version} works');
process.on('SIGTERM', () => setTimeout(process.exit, ${FINISH_MS}));
for (;;) {
  const entries = next.all();
  await pause(20);
  database.exec('BEGIN IMMEDIATE');
  for (const { seq, id } of entries) finish.run(seq, id);
  beat.run(process.pid);
  database.exec('COMMIT');
}
`;

export const WORKER_FILE = `${WEB.target}/worker.mjs`;

/** Adds the first version of web and worker to the fleet, behind a route on `port`. */
export async function addWebWorker(
  fleet: Fleet,
  port: number,
  settleMs: number,
): Promise<{ readonly database: string }> {
  const added = await addWrapped(fleet, WEB, port);
  const recipe = `deployment/${WEB.target}.toml`;
  const worker = `\n[[process]]\nid = "worker"\npath = "worker.mjs"\ninterpreter = "node"\nsettle_ms = ${settleMs}\n`;
  await fleet.commit({
    [WORKER_FILE]: workerText(1),
    [recipe]: readFileSync(`${fleet.repository}/${recipe}`, 'utf8') + worker,
  });
  return added;
}

/** What the workers did with the acknowledged entries, and how often one wrote after its successor had begun. */
export function judgeWork(database: string, acked: readonly { readonly id: string }[]) {
  const opened = new DatabaseSync(database, { readOnly: true, timeout: 5_000 });
  try {
    const rows = opened.prepare('SELECT id, count(*) AS times FROM done GROUP BY id').all();
    const times = new Map(rows.map((row) => [String(row['id']), Number(row['times'])]));
    const beats = opened.prepare('SELECT version, pid FROM beats ORDER BY n').all();
    const writers = beats.map((beat) => [beat['version'], beat['pid']].map(String).join(' '));
    const turns = writers.filter((writer, index) => writer !== writers[index - 1]);
    return {
      undone: acked.filter(({ id }) => !times.has(id)).length,
      doneTwice: [...times.values()].filter((count) => count > 1).length,
      generations: new Set(beats.map((beat) => beat['version'])).size,
      workers: new Set(turns).size,
      interleaved: turns.length - new Set(turns).size,
    };
  } finally {
    opened.close();
  }
}
