// A web process, a worker, PostgreSQL and Redis, from a compose file.
import { join } from 'node:path';
import { until } from '../../../tests/e2e/lib/until.ts';
import { recordsAt } from '../real-apps/app.ts';
import { commit } from '../real-apps/workspace.ts';
import { numberAt, type Stack } from './stack.ts';

const DRAIN_LIMIT_MS = 900_000;

const COMPOSE = `x-app: &app
  build: .
  environment:
    DATABASE_URL: postgres://shop:secret@db:5432/shop
    REDIS_URL: redis://redis:6379/0

services:
  web:
    <<: *app
    ports: ["3000:3000"]
    depends_on:
      migrate: { condition: service_completed_successfully }
      redis: { condition: service_started }
  worker:
    <<: *app
    command: node worker.js
    depends_on: [db, redis]
  migrate:
    <<: *app
    command: node migrate.js
    depends_on: [db]
  db:
    image: postgres:17
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: secret, POSTGRES_DB: shop }
    volumes: ["db:/var/lib/postgresql/data"]
  redis:
    image: redis:8
    volumes: ["redis:/data"]

volumes:
  db:
  redis:
`;

const BUILD = 'WORKDIR /app\nCOPY . .\nEXPOSE 3000\nCMD ["node", "web.js"]\n';

const CONNECT = `const db = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL });
db.on('error', console.error);
const redis = new (require('ioredis'))(process.env.REDIS_URL);
`;

const WEB = `${CONNECT}
const routes = {
  'GET /': async () => (await db.query('SELECT 1 AS version')).rows[0].version,
  'POST /jobs': (id) => redis.lpush('waiting', id),
  'GET /jobs': async () => (await db.query('SELECT id FROM done')).rows.map(({ id }) => id),
  'GET /queued': async () => {
    const [[, waiting], [, working]] = await redis.multi().llen('waiting').llen('working').exec();
    return waiting + working;
  },
  'POST /hurry': () => redis.set('hurry', 1),
};
const server = require('node:http').createServer((request, answer) => {
  const [path, id] = request.url.split('?id=');
  const route = routes[request.method + ' ' + path];
  if (route === undefined) return answer.writeHead(404).end();
  route(id).then((value) => answer.end(JSON.stringify(value)), (error) => answer.writeHead(500).end(String(error)));
});
server.listen(3000);
process.on('SIGTERM', () => server.close(() => process.exit()));
`;

/** It is slower than the clients, so that jobs wait. A job leaves Redis only once its row is stored. */
const WORKER = `${CONNECT}
(async () => {
  while (await redis.lmove('working', 'waiting', 'LEFT', 'RIGHT'));
  for (;;) {
    const id = await redis.blmove('waiting', 'working', 'RIGHT', 'LEFT', 0);
    if (!(await redis.get('hurry'))) await require('node:timers/promises').setTimeout(300);
    await db.query('INSERT INTO done (id) VALUES ($1) ON CONFLICT DO NOTHING', [id]);
    await redis.lrem('working', 1, id);
  }
})();
process.on('SIGTERM', () => process.exit());
`;

const MIGRATE = `const db = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL });
db.query('CREATE TABLE IF NOT EXISTS done (id text PRIMARY KEY)').then(() => db.end());
`;

const queued = (url: string): Promise<number> => numberAt(`${url}/queued`);
const jobs = recordsAt('/jobs');

export const queue: Stack = {
  // The libraries are in the base image, because a build under this Docker reaches no registry.
  async images(scratch) {
    await scratch.run('npm', 'install', '--prefix=.', '--no-audit', '--ignore-scripts', 'pg@8', 'ioredis@5');
    const copies = {
      '/usr/local/bin/node': process.execPath,
      '/node_modules': join(scratch.directory, 'node_modules'),
    };
    const files = { '/etc/passwd': 'root:x:0:0::/root:/bin/sh\n', '/etc/group': 'root:x:0:\n' };
    return { 'library/node:24': { librariesOf: [process.execPath], copies, files } };
  },
  async deploy({ idunn, workspace, registry, port }) {
    const dockerfile = `FROM ${registry}/library/node:24\n${BUILD}`;
    const files = { 'compose.yaml': COMPOSE, 'web.js': WEB, 'worker.js': WORKER, 'migrate.js': MIGRATE };
    for (const [path, text] of Object.entries({ ...files, Dockerfile: dockerfile })) await workspace.write(path, text);
    commit(workspace.directory, 'Write the shop');
    await idunn(['init', '--repository', workspace.directory, '--target', 'app', '--port', `${port}`]);
    commit(workspace.directory, 'Say how the app is deployed');
    await idunn(['up', 'app']);
  },
  async upgrade({ idunn, workspace }) {
    await workspace.edit('migrate.js', (text) =>
      text.replace('KEY)', '$&; ALTER TABLE done ADD IF NOT EXISTS at date'),
    );
    await workspace.edit('web.js', (text) => text.replace('1 AS version', '2 AS version, max(at) FROM done'));
    commit(workspace.directory, 'Add a column');
    await idunn(['up', 'app']);
  },
  version: numberAt,
  queued,
  records: {
    ...jobs,
    async read(url) {
      await fetch(`${url}/hurry`, { method: 'POST' });
      await until(
        () => queued(url),
        (count) => count === 0,
        { limitMs: DRAIN_LIMIT_MS, againMs: 500 },
      );
      return jobs.read(url);
    },
  },
};
