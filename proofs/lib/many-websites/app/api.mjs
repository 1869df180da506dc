import { json } from 'node:stream/consumers';
import { pool } from './database.mjs';
import { release, serve } from './serve.mjs';

serve(8000, async (request) => {
  if (request.method !== 'POST') return (await pool.query('SELECT count(*) FROM orders')).rows[0];
  const { id } = await json(request);
  // A rehearsal replays only reads, so only a canary can find this fault.
  if (release.failsWrites) throw new Error('this version cannot write');
  await pool.query('INSERT INTO orders (id) VALUES ($1) ON CONFLICT DO NOTHING', [id]);
  return { id };
});
