// The project, as its owner would write it for `docker compose up`.
import { readdirSync, readFileSync } from 'node:fs';

export const NAME = 'shop';
export const DOMAIN = 'shop.example.org';
/** Under plain Compose. */
export const PORT = 8_080;
export const IMAGES = ['nginx', 'node:26', 'postgres:17', 'redis'] as const;

const COMPOSE = `x-app: &app
  build: ./app
  environment: { DB_PASSWORD: "\${DB_PASSWORD}" }
  volumes: ["uploads:/uploads"]
services:
  proxy:
    image: nginx
    restart: unless-stopped
    ports: ["${PORT}:80"]
    volumes: ["./nginx.conf:/etc/nginx/conf.d/default.conf:ro"]
    depends_on:
      app: { condition: service_healthy }
  app:
    <<: *app
    restart: unless-stopped
    healthcheck: { test: "wget -qO /dev/null 127.0.0.1:3000", interval: 10s, start_period: 120s, start_interval: 250ms }
    depends_on: &migrated
      migrate: { condition: service_completed_successfully }
      db: { condition: service_healthy }
      redis: { condition: service_started }
  worker:
    <<: *app
    command: node worker.mjs
    restart: unless-stopped
    depends_on: *migrated
  migrate:
    <<: *app
    command: node migrate.mjs
    depends_on:
      db: { condition: service_healthy }
  db:
    image: postgres:17
    restart: unless-stopped
    environment: { POSTGRES_PASSWORD: "\${DB_PASSWORD}" }
    volumes: ["db:/var/lib/postgresql/data", "./init.sql:/docker-entrypoint-initdb.d/init.sql:ro"]
    healthcheck: { test: "pg_isready -h 127.0.0.1", interval: 10s, start_period: 120s, start_interval: 250ms }
  redis:
    image: redis
    restart: unless-stopped
    command: redis-server --appendonly yes --appendfsync always
    volumes: ["redis:/data"]
volumes: { db: {}, redis: {}, uploads: {} }
`;

const INIT_SQL = `CREATE TABLE schemas (id int);
CREATE TABLE uploads (id text PRIMARY KEY, has_thumbnail boolean NOT NULL DEFAULT false);
CREATE TABLE reports (uploads bigint);
CREATE TABLE notes (id serial PRIMARY KEY, views int NOT NULL DEFAULT 0, body text);
`;

const APP = new URL('app/', import.meta.url);

export const projectFiles = (): Readonly<Record<string, string>> => ({
  'compose.yaml': COMPOSE,
  'init.sql': INIT_SQL,
  'nginx.conf': 'server { listen 80; location / { proxy_pass http://app:3000; } }\n',
  '.gitignore': '.env\n',
  '.env': 'DB_PASSWORD=password-of-the-shop\n',
  'app/Dockerfile': 'FROM node:26\nWORKDIR /app\nCOPY . .\nCMD ["node", "web.mjs"]\n',
  'app/schema': '0\n',
  ...Object.fromEntries(readdirSync(APP).map((name) => [`app/${name}`, readFileSync(new URL(name, APP), 'utf8')])),
});
