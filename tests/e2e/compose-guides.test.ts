// Follows the guides' examples for a Compose project, all on one project. With IDUNN_MANUAL set, it prints the
// terminal, from which the pages take their output.
import assert from 'node:assert/strict';
import { appendFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { enterComposeHost, noImages } from './lib/compose-host.ts';
import { follow } from './lib/compose-page.ts';
import { sql } from './lib/compose-postgres.ts';
import { addProject, composeFleet, type Files } from './lib/compose-project.ts';
import { shop as linkedShop, store, write } from './lib/linked-projects.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { until } from './lib/until.ts';

const skip = (await enterComposeHost()) || NO_PEBBLE || noImages('postgres:15', 'postgres:17');

const composeFile = (postgres: number): string => `services:
  web:
    build: .
    init: true
    ports: ["127.0.0.1:8080:80"]
    depends_on:
      migrate: { condition: service_completed_successfully }
  api:
    image: busybox
    init: true
    expose: [8000]
    command: httpd -f -p 8000
  worker:
    image: busybox
    init: true
    volumes: ["queue:/queue"]
    command: sh -c 'until test -e /queue/broken; do sleep 1; done; echo "cannot parse /queue/broken"; exit 1'
  migrate:
    image: postgres:17
    environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: password-of-the-shop }
    volumes: ["./schema.sql:/schema.sql:ro"]
    entrypoint: psql --quiet --set ON_ERROR_STOP=1 --file /schema.sql
    depends_on:
      db: { condition: service_healthy }
  db:
    image: postgres:${postgres}
    environment: { POSTGRES_PASSWORD: password-of-the-shop }
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1 }
volumes: { db: {}, queue: {} }
`;

const website = (version: string): string =>
  `FROM busybox\nRUN mkdir /www && echo ${version} > /www/index.html && echo ok > /www/up\nCMD httpd -f -h /www\n`;

const TABLES = `CREATE TABLE IF NOT EXISTS items (name text);
CREATE TABLE IF NOT EXISTS sessions (expires timestamptz);
`;

/** A version of the website, with a statement more in its schema. */
const migration = (version: string, statement: string): Files => ({
  Dockerfile: website(version),
  'schema.sql': `${TABLES}${statement};\n`,
});

test('the guides do what they say for a project', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  const pebble = await startPebble(t, { httpPort: 80, tlsPort: 443 });
  await appendFile(join(fleet.directory, 'fleet.toml'), pebble.fleetTable);
  await fleet.daemon();
  const shop = await addProject(fleet, 'shop', { 'compose.yaml': composeFile(15), ...migration('one', 'SELECT 1') });
  await shop.must('up', 'shop', '--yes', '--allow-root', '--website', 'web:80');
  await sql(shop, "INSERT INTO items VALUES ('apple'), ('pear')", "INSERT INTO sessions VALUES ('2020-01-01')");

  await t.test('health', () => follow(shop, 'health', 'idunn up shop --health'));

  await t.test('migrations', async () => {
    await shop.commit(migration('two', 'ALTER TABLE items ADD COLUMN price integer NOT NULL'));
    await follow(shop, 'migrations', 'idunn up');
    const corrected = 'ALTER TABLE items ADD COLUMN IF NOT EXISTS price integer NOT NULL DEFAULT 0;\n';
    await writeFile(join(shop.repository, 'schema.sql'), TABLES + corrected);
    await follow(shop, 'migrations', 'git commit');
    assert.equal(await sql(shop, 'SELECT count(price) FROM items'), '2');
  });

  await t.test('jobs', async () => {
    await follow(shop, 'jobs', 'idunn job add');
    assert.equal(await sql(shop, 'SELECT count(*) FROM sessions'), '0');
  });

  await t.test('maintenance', () => follow(shop, 'routes', 'idunn maintenance'));

  await t.test('troubleshooting', async () => {
    await shop.must('exec', 'shop', 'worker', '--', 'touch', '/queue/broken');
    await until(
      () => shop.idunn('status', 'shop'),
      ({ out }) => out.includes('keeps crashing'),
    );
    await follow(shop, 'troubleshooting', 'idunn status');
    await rm(join(await shop.stateRoot(), 'data/volumes/queue/broken'));
    await shop.must('restart', 'shop');
  });

  await t.test('domains', async () => {
    await follow(shop, 'certificates', 'idunn domain add shop example.org');
    await follow(shop, 'certificates', 'idunn domain add shop api.example.org');
    await follow(shop, 'website-login', 'idunn password set');
    await follow(shop, 'website-login', 'idunn domain allow');
  });

  await t.test('databases', async () => {
    await follow(shop, 'compose-databases', 'idunn postgres shell');
    await shop.commit({ 'compose.yaml': composeFile(17) });
    await follow(shop, 'compose-databases', 'idunn up');
    assert.match(await sql(shop, 'SHOW server_version'), /^17\./);
  });

  await t.test('builds', () => follow(shop, 'builds', 'idunn up shop --no-cache'));

  await t.test('disk', async () => {
    await shop.must('backup', 'shop');
    await follow(shop, 'disk', 'idunn doctor --disk');
  });
});

test('the guides do what they say for several projects', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();

  await t.test('a shared network', async () => {
    const database = await addProject(fleet, 'store', store('one'));
    await database.must('up', 'store', '--yes', '--allow-root', '--website', 'none');
    const ownVolume = String(linkedShop(write('first'))['compose.yaml']).replace('{ name: rows }', '{}');
    await follow(
      await addProject(fleet, 'shop', { 'compose.yaml': ownVolume }),
      'dependencies',
      'idunn up shop --grant',
    );
  });

  await t.test('a monorepo', async () => {
    const monorepo = await addProject(fleet, 'blog', {
      'apps/blog/compose.yaml': `services:
  web:
    build: { context: ../.., dockerfile: apps/blog/Dockerfile }
    ports: ["127.0.0.1:8081:80"]
    init: true
`,
      'apps/blog/Dockerfile': 'FROM busybox\nCOPY packages/theme /www\nCMD httpd -f -h /www\n',
      'packages/theme/index.html': 'shared',
    });
    await follow(monorepo, 'monorepo', 'idunn up blog');
    assert.equal(await (await fetch(await monorepo.url())).text(), 'shared');
  });
});
