// A write is an upload, then a member of a set in Redis, then a row, and then a task for the worker.
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { database, idsIn, isStored, redis, store } from './stores.mjs';

const schema = Number(readFileSync('schema', 'utf8'));
const instance = randomUUID();
const valueOf = async (query) => Object.values((await database.query(query)).rows[0])[0];

async function write(id) {
  await store(id);
  await redis(`SADD uploads ${id}`);
  await database.query('INSERT INTO uploads (id) VALUES ($1)', [id]);
  // One old row changes too, so that the changes lie all over the database.
  await database.query(
    'UPDATE notes SET views = views + 1 WHERE id = (SELECT ceil(random() * max(id))::int FROM notes)',
  );
  await redis(`LPUSH tasks ${id}`);
  return { instance };
}

/** The rows are read first, so whatever they name was stored before. */
async function audit() {
  const { rows } = await database.query('SELECT id, has_thumbnail FROM uploads');
  const inRedis = new Set(idsIn(await redis('SMEMBERS uploads')));
  const torn = [];
  for (const { id, has_thumbnail } of rows) {
    const isWhole = inRedis.has(id) && (await isStored(id)) && (!has_thumbnail || (await isStored(`${id}.small`)));
    if (!isWhole) torn.push(id);
  }
  return {
    schema,
    ids: rows.map(({ id }) => id),
    torn,
    thumbnails: rows.filter(({ has_thumbnail }) => has_thumbnail).length,
    reports: await valueOf('SELECT count(*)::int FROM reports'),
    isHalfMigrated: existsSync('/uploads/migrating') || (await valueOf('SELECT count(*)::int FROM schemas')) > 0,
  };
}

async function answer({ method, url }) {
  if (method === 'POST') return write(url.slice(1));
  return url === '/audit' ? audit() : { instance, newest: await valueOf('SELECT max(id) FROM uploads') };
}

if ((await valueOf('SELECT max(id) FROM schemas')) > schema) throw new Error('the data is of a newer schema');
const server = createServer((request, response) => {
  answer(request).then(
    (value) => response.end(JSON.stringify(value)),
    (error) => response.writeHead(500).end(String(error)),
  );
});
server.listen(3000);
process.on('SIGTERM', () => server.close(() => process.exit(0)));
