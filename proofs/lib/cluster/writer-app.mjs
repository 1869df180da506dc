// Writes to PostgreSQL without pause and connects again after each failure. It also keeps one transaction open, which
// `/commit` commits. Every path answers with its counts.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Pool } from 'pg';

const { DATABASE_URL: url, PORT: port } = process.env;
const INSERT = 'INSERT INTO writes DEFAULT VALUES';
const pool = new Pool({ connectionString: url }).on('error', () => {});
const counts = { role: new URL(url).username, written: 0, refused: 0, lastError: '', held: 'open' };

await pool.query('CREATE TABLE IF NOT EXISTS writes (role text DEFAULT session_user)');
const held = (await pool.connect()).on('error', () => {});
await held.query(`BEGIN; ${INSERT}`);

async function answer(request, response) {
  if (request.url === '/commit')
    counts.held = await held.query('COMMIT').then(
      () => 'committed',
      () => 'failed',
    );
  response.end(JSON.stringify(counts));
}
createServer((request, response) => void answer(request, response)).listen(Number(port));

for (;;) {
  try {
    await pool.query(INSERT);
    counts.written += 1;
  } catch (error) {
    // Class 28 is the server's own refusal of a login, so the way to the server is open.
    if (error.code?.startsWith('28')) counts.refused += 1;
    counts.lastError = error.message;
  }
  await sleep(50);
}
