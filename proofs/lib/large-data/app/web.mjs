// The website. An upload is a file in the service `files`, and then a row. `release.json` differs in each commit.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { database, release } from './release.mjs';

async function changeFile(method, id) {
  const response = await fetch(`http://files:3001/${id}`, { method });
  if (!response.ok) throw new Error(`${method} ${id}: ${await response.text()}`);
}

async function upload({ id, replaces }) {
  await changeFile('PUT', id);
  await database.query('INSERT INTO uploads VALUES ($1) ON CONFLICT DO NOTHING', [id]);
  if (replaces !== undefined) {
    await database.query('DELETE FROM uploads WHERE id = $1', [replaces]);
    await changeFile('DELETE', replaces);
  }
  return { id };
}

async function answer(request) {
  if (request.method === 'POST') return upload(await json(request));
  const { rows } = await database.query('SELECT id FROM uploads ORDER BY id DESC LIMIT 1');
  return { version: release.version, newest: rows[0]?.id };
}

const { rowCount } = await database.query('SELECT FROM schemas WHERE id > $1', [release.schema]);
if (rowCount > 0) throw new Error('the data is of a newer schema');
const server = createServer((request, response) => {
  answer(request).then(
    (value) => response.end(JSON.stringify(value)),
    (error) => response.writeHead(500).end(String(error)),
  );
});
server.listen(3000);
process.on('SIGTERM', () => server.close(() => process.exit(0)));
