// Records in the database for how long each run is alive. It ignores SIGTERM, so only a kill ends it early.
import { setTimeout as pause } from 'node:timers/promises';
import { pool } from './database.mjs';

const [SHORT_MS, LONG_MS] = [1_000, 75_000];

process.on('SIGTERM', () => {});
const [{ id }] = (await pool.query('INSERT INTO runs DEFAULT VALUES RETURNING id')).rows;
// Every second run is still alive when the next one is due.
const untilMs = Date.now() + (id % 2 === 1 ? LONG_MS : SHORT_MS);
while (Date.now() < untilMs) {
  await pool.query('UPDATE runs SET alive = clock_timestamp() WHERE id = $1', [id]);
  await pause(200);
}
await pool.query('UPDATE runs SET finished = true WHERE id = $1', [id]);
await pool.end();
