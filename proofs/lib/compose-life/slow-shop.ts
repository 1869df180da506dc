// The usual project: a website and a worker from one image, a migration, and PostgreSQL.
import type { Files } from '../../../tests/e2e/lib/compose-project.ts';

export const START_MS = 10_000;
export const SHOP_PORT = 3000;

const COMPOSE = `x-app: &app
  build: .
  restart: unless-stopped
  depends_on:
    migrate: { condition: service_completed_successfully }
services:
  web:
    <<: *app
    ports: ["8080:${SHOP_PORT}"]
  worker:
    <<: *app
    command: node worker.mjs
  migrate:
    build: .
    command: node migrate.mjs
    depends_on:
      db: { condition: service_healthy }
  db:
    image: postgres:18
    restart: unless-stopped
    environment: { POSTGRES_PASSWORD: shop }
    volumes: ["database:/var/lib/postgresql/data"]
    healthcheck: { test: "pg_isready -h 127.0.0.1 -U postgres", interval: 5s, retries: 30 }
volumes: { database: {} }
`;

const shared = (version: number): string => `import { Pool } from 'pg';
export const version = ${version};
export const pool = new Pool({ host: 'db', user: 'postgres', password: 'shop' }).on('error', console.error);
// It finishes no request, so only the proxy's drain can save the open ones.
process.on('SIGTERM', () => process.exit(0));
`;

const MIGRATE = `import { pool, version } from './shared.mjs';
await pool.query('CREATE TABLE IF NOT EXISTS orders (id text PRIMARY KEY)');
await pool.query('ALTER TABLE orders ADD COLUMN IF NOT EXISTS v' + version + ' text');
await pool.end();
`;

const WORKER = `import { pool } from './shared.mjs';
setInterval(() => pool.query('SELECT count(*) FROM orders'), 1000);
`;

/** Nobody visits the first start or a copy, which has no default route. To idle there would only lengthen the proof. */
const WEB = `import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { pool, version } from './shared.mjs';
async function answer(request) {
  if (request.url === '/ids') return (await pool.query('SELECT id FROM orders')).rows.map(({ id }) => id);
  if (request.method !== 'POST') return { version, startMs };
  const { id } = await json(request);
  await pool.query('INSERT INTO orders (id, v' + version + ') VALUES ($1, $1)', [id]);
  return { id };
}
const server = createServer(async (request, response) => response.end(JSON.stringify(await answer(request))));
const isVisited = version > 0 && /^\\S+\\s+00000000\\s/m.test(readFileSync('/proc/net/route', 'utf8'));
await new Promise((resolve) => setTimeout(resolve, isVisited ? ${START_MS} : 0));
const startMs = performance.now();
server.listen(${SHOP_PORT});
`;

export const slowShop = (version: number): Files => ({
  'compose.yaml': COMPOSE,
  Dockerfile: 'FROM node:26\nWORKDIR /app\nCOPY *.mjs ./\nCMD ["node", "web.mjs"]\n',
  'shared.mjs': shared(version),
  'migrate.mjs': MIGRATE,
  'worker.mjs': WORKER,
  'web.mjs': WEB,
});
