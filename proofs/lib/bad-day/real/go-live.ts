// A newcomer's way to a live app: `init`, `add` and `up`, with default settings.
import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '../../../../scripts/lib/fleet-files.mjs';
import { ROOT } from '../../../../scripts/lib/root.mjs';
import { addProject, composeFleet, type Files, type Project } from '../../../../tests/e2e/lib/compose-project.ts';
import { makeFleet, type Scope } from '../../../../tests/e2e/lib/fleet.ts';
import { workspaceAt } from '../../real-apps/workspace.ts';
import type { Sequence, Store } from '../sequence.ts';
import { type Code, FIRST_CODE, VARIABLE } from '../server.ts';

export const IMAGES = ['node', 'postgres:18'] as const;
/** `init` creates a user of the machine for each service, so sequences that run at once need different names. */
const SERVICE = `app${process.pid}`;
const CLIENTS = { sqlite: [], postgres: ['pg'], mysql: ['mysql2'] } as const;

const RECIPE = 'deployment/idunn/recipe.toml';

const DOCKERFILE = 'FROM node\nCOPY . /app\nCMD ["node", "/app/server.mjs"]\n';
const COMPOSE_FILE = `services:
  web:
    build: .
    ports: ["8080:3000"]
    environment:
      DATABASE_URL: &url postgres://postgres:notes@db/postgres
      HOST: 0.0.0.0
      ${VARIABLE}: \${${VARIABLE}:-good}
    depends_on:
      migrate: { condition: service_completed_successfully }
  migrate:
    build: .
    command: node /app/migrate.mjs
    environment:
      DATABASE_URL: *url
    depends_on:
      db: { condition: service_healthy }
  db:
    image: postgres:18
    environment:
      POSTGRES_PASSWORD: notes
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U postgres, interval: 1s, retries: 120 }
volumes:
  data:
`;

export const filesOf = (code: Code): Files => ({ 'code.json': JSON.stringify(code) });

function appOn(store: Exclude<Store, 'compose'>): Files {
  const sources = ['server.mjs', 'migrate.mjs', 'code.mjs', `${store}.mjs`].map((name): [string, string] => [
    name,
    readFileSync(join(import.meta.dirname, '../app', name), 'utf8').replace('#store', `./${store}.mjs`),
  ]);
  return { ...Object.fromEntries(sources), ...filesOf(FIRST_CODE) };
}

/** The app gets the versions that this repository has, so that npm finds them in its cache. */
function manifestWith(clients: readonly string[]): string {
  const own = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { devDependencies: Files };
  const dependencies = Object.fromEntries(clients.map((name) => [name, own.devDependencies[name]]));
  return JSON.stringify({ name: SERVICE, dependencies });
}

export async function goLive(scope: Scope, { store, seed, skipsIfUnchanged }: Sequence): Promise<Project> {
  if (store === 'compose') return goLiveWithCompose(scope);
  const fleet = await makeFleet(scope);
  await rm(join(fleet.directory, 'bindings/ghostlight.toml'));
  await workspaceAt(fleet.directory).edit('fleet.toml', (text) => text.replace(/\[profiles\].*/s, ''));
  await fleet.daemon();
  const project = await addProject(fleet, SERVICE, {
    ...appOn(store),
    'package.json': manifestWith(CLIENTS[store]),
    Procfile: 'web: node server.mjs\nrelease: node migrate.mjs\n',
  });
  const workspace = workspaceAt(project.repository);
  if (store !== 'sqlite')
    await workspace.run('npm', 'install', '--package-lock-only', '--no-audit', '--prefer-offline');
  await project.commit({});
  const { from: port } = await freePorts(seed);
  await project.must('init', '--target', SERVICE, '--port', `${port}`, '--health', '/health');
  if (store !== 'sqlite') await project.must('add', store, '--port', `${port + 1}`);
  if (skipsIfUnchanged) {
    const withSkip = (text: string): string => text.replace(/^\[release_command\]\n/m, '$&skip_if_unchanged = true\n');
    await workspace.edit(RECIPE, withSkip);
  }
  await project.commit({});
  await project.must('up', SERVICE);
  return project;
}

async function goLiveWithCompose(scope: Scope): Promise<Project> {
  const fleet = await composeFleet(scope);
  await fleet.daemon();
  const files = { ...appOn('postgres'), Dockerfile: DOCKERFILE, 'compose.yaml': COMPOSE_FILE };
  const project = await addProject(fleet, SERVICE, files);
  await project.firstUp();
  return project;
}
