// The proof's two projects, as their owner would write them for `docker compose up`.
import { readFileSync } from 'node:fs';
import type { Files } from '../../../tests/e2e/lib/compose-project.ts';

export const API_REPLICAS = 3;

const source = (name: string): string => readFileSync(new URL(`app/${name}`, import.meta.url), 'utf8');

const image = (folder: string, programs: readonly string[]): Files => ({
  [`${folder}/Dockerfile`]: `FROM node:26\nWORKDIR /app\nCOPY . .\nCMD ["node", "${folder}.mjs"]\n`,
  ...Object.fromEntries(programs.map((name) => [`${folder}/${name}.mjs`, source(`${name}.mjs`)])),
});

export const STORE: Files = {
  'compose.yaml': `services:
  db:
    image: postgres:18
    restart: always
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: not-a-secret }
    volumes:
      - database:/var/lib/postgresql/data
      - ./init.sql:/docker-entrypoint-initdb.d/init.sql:ro
    healthcheck: { test: "pg_isready -h 127.0.0.1 -U shop", interval: 2s, retries: 30 }
    networks: [backend]
networks:
  backend: { name: backend }
volumes: { database: {} }
`,
  'init.sql': `CREATE TABLE orders (id text PRIMARY KEY, shipped boolean NOT NULL DEFAULT false);
CREATE TABLE runs (
  id serial,
  began timestamptz DEFAULT clock_timestamp(),
  alive timestamptz DEFAULT clock_timestamp(),
  finished boolean DEFAULT false
);
`,
};

const SHOP_COMPOSE = `services:
  frontend:
    build: ./pages
    restart: always
    environment: { PAGE: frontend }
    expose: ["3000"]
  admin:
    build: ./pages
    restart: always
    environment: { PAGE: admin }
    expose: ["3000"]
  api:
    build: ./api
    restart: always
    environment: { DB_PASSWORD: not-a-secret }
    expose: ["8000"]
    deploy: { replicas: ${API_REPLICAS} }
    networks: [default, backend]
  worker:
    build: ./api
    command: node worker.mjs
    restart: always
    environment: { DB_PASSWORD: not-a-secret }
    networks: [backend]
networks:
  backend: { name: backend, external: true }
`;

/** A commit changes the frontend and the admin tool (`pages`), the API and the worker (`api`), or all of them. */
export type Folder = 'pages' | 'api';

export const releaseFiles = (folders: readonly Folder[], version: number, failsWrites = false): Files =>
  Object.fromEntries(folders.map((folder) => [`${folder}/release.json`, JSON.stringify({ version, failsWrites })]));

export const SHOP: Files = {
  'compose.yaml': SHOP_COMPOSE,
  ...image('pages', ['pages', 'serve']),
  ...image('api', ['api', 'serve', 'database', 'worker', 'job']),
  ...releaseFiles(['pages', 'api'], 0),
};
