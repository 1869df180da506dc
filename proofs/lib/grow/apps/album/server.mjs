import { readdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { basename } from 'node:path';
import { Pool } from 'pg';

const VERSION = 1;

const pool = new Pool({ connectionString: process.env.DATABASE_URL });
pool.on('error', (error) => console.error(error.message));
const column = async (text, ...values) => (await pool.query({ text, values, rowMode: 'array' })).rows.flat();

async function answer({ method, url }) {
  if (method === 'POST') {
    await writeFile(`/uploads/${basename(url)}`, url);
    return column("INSERT INTO notes VALUES ($1, 'customer@example.org') RETURNING id", basename(url));
  }
  if (url === '/notes') return { database: await column('SELECT id FROM notes'), uploads: await readdir('/uploads') };
  if (url === '/emails') return column('SELECT DISTINCT email FROM notes');
  return { version: VERSION, greeting: process.env.GREETING };
}

await pool.query('CREATE TABLE IF NOT EXISTS notes (id text PRIMARY KEY, email text NOT NULL)');
const server = createServer((request, response) => {
  answer(request).then(
    (value) => response.end(JSON.stringify(value)),
    (error) => response.writeHead(500).end(String(error)),
  );
}).listen(3000);
process.on('SIGTERM', () => server.close(() => process.exit(0)));
