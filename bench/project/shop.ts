// The app of the comparison: a website that stores orders in PostgreSQL. Versions differ in one line.

export const SHOP_PORT = 3000;

const composeFile = (port: number): string => `services:
  web:
    build: .
    restart: unless-stopped
    ports: ["127.0.0.1:${port}:${SHOP_PORT}"]
    depends_on:
      db: { condition: service_healthy }
  db:
    image: postgres:18
    restart: unless-stopped
    environment: { POSTGRES_PASSWORD: shop }
    volumes: ["database:/var/lib/postgresql/data"]
    healthcheck: { test: "pg_isready -h 127.0.0.1 -U postgres", interval: 1s, retries: 120 }
volumes: { database: {} }
`;

/** On SIGTERM it answers its open requests and ends, so Compose need not wait for its time limit. */
const server = (version: string): string => `import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { Pool } from 'pg';
const version = '${version}';
const pool = new Pool({ host: 'db', user: 'postgres', password: 'shop' }).on('error', console.error);
await pool.query('CREATE TABLE IF NOT EXISTS orders (id text PRIMARY KEY)');
async function answer(request) {
  if (request.url === '/ids') return (await pool.query('SELECT id FROM orders')).rows.map(({ id }) => id);
  if (request.method !== 'POST') return { version };
  const { id } = await json(request);
  await pool.query('INSERT INTO orders VALUES ($1)', [id]);
  return { id, version };
}
const server = createServer(async (request, response) => {
  const body = JSON.stringify(await answer(request));
  if (!server.listening) response.setHeader('Connection', 'close');
  response.end(body);
}).listen(${SHOP_PORT});
process.on('SIGTERM', () => server.close(() => process.exit(0)));
`;

/** `port` is the one that Compose publishes. */
export const shopFiles = (version: string, port: number): Readonly<Record<string, string>> => ({
  'compose.yaml': composeFile(port),
  Dockerfile: 'FROM node:26\nWORKDIR /app\nCOPY server.mjs ./\nCMD ["node", "server.mjs"]\n',
  'server.mjs': server(version),
});
