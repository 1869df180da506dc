// The project, as its owner would write it for `docker compose up`.
import { readFileSync } from 'node:fs';
import type { Files } from '../../../tests/e2e/lib/compose-project.ts';

export const POSTGRES = 'postgres:17';

export interface Release {
  readonly version: number;
  /** Its migration damages the data, and then fails: on a copy too, or only on the live data. */
  readonly fails?: 'always' | 'live';
}

const source = (name: string): string => readFileSync(new URL(`app/${name}`, import.meta.url), 'utf8');
const dockerfile = (program: string): string => `FROM node:26\nWORKDIR /app\nCOPY . .\nCMD ["node", "${program}"]\n`;

const MIGRATE = `      migrate: { condition: service_completed_successfully }
  migrate:
    build: ./web
    command: node migrate.mjs
    environment: { DB_PASSWORD: password-of-the-photos }
    volumes: ["uploads:/uploads"]
    depends_on:
      db: { condition: service_healthy }
`;

/** The website mounts nothing, so with default settings a change of it needs no pause. */
const compose = (hasMigration: boolean): string => `services:
  web:
    build: ./web
    restart: unless-stopped
    ports: ["127.0.0.1:8083:3000"]
    environment: { DB_PASSWORD: password-of-the-photos }
    depends_on:
      db: { condition: service_healthy }
      files: { condition: service_started }
${hasMigration ? MIGRATE : ''}  files:
    build: ./files
    restart: unless-stopped
    volumes: ["uploads:/uploads"]
  db:
    image: ${POSTGRES}
    restart: unless-stopped
    environment: { POSTGRES_PASSWORD: password-of-the-photos }
    volumes: ["db:/var/lib/postgresql/data", "./init.sql:/docker-entrypoint-initdb.d/init.sql:ro"]
    healthcheck: { test: "pg_isready -h 127.0.0.1", interval: 10s, start_period: 120s, start_interval: 250ms }
volumes: { db: {}, uploads: {} }
`;

const INIT_SQL = `CREATE TABLE schemas (id int);
CREATE TABLE uploads (id text PRIMARY KEY);
CREATE TABLE notes (id serial PRIMARY KEY, body text);
`;

/** The one line that differs between commits. No other release starts on the data that a failing one has migrated. */
export const releaseFile = (release: Release): Files => ({
  'web/release.json': JSON.stringify({ ...release, schema: release.fails === undefined ? 0 : release.version }),
});

export const projectFiles = (hasMigration: boolean): Files => ({
  'compose.yaml': compose(hasMigration),
  'init.sql': INIT_SQL,
  'files/Dockerfile': dockerfile('files.mjs'),
  'files/files.mjs': source('files.mjs'),
  'web/Dockerfile': dockerfile('web.mjs'),
  ...Object.fromEntries(['web.mjs', 'release.mjs', 'migrate.mjs'].map((name) => [`web/${name}`, source(name)])),
  ...releaseFile({ version: 0 }),
});
