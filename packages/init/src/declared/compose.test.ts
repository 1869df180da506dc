import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composed, declared, IMAGE, NODE, namesOf, proposed, STACK } from '../testing/declared.ts';
import { doubtsOf, loginsOf, variableOf } from '../testing/proposed.ts';

test("a ready image's file gives its login, and its unused command is named", async () => {
  const parts = ['host: db', 'user: a', 'password: b', 'database: c'].map((one) => `SHOP_db__${one}`);
  const files = {
    ...NODE,
    Dockerfile: 'FROM node AS shop\nCMD node server.js\nFROM shop AS extras',
    'compose.yml': `services:
      db: { image: postgres }
      app: { image: "acme/shop:1", command: [sh, -c, /opt/x/setup && /opt/x/serve], environment: { ${parts.join()} } }`,
  };
  const proposal = await proposed(files, { builder: 'stack' });
  assert.partialDeepStrictEqual(proposal.variables, [{ name: 'SHOP_db__host', value: '{state-host:db}' }]);
  assert.match(JSON.stringify(proposal.guesses), /compose.yml declares another start, which is not followed: setup/);
});

test('each volume is a store or scratch, and a URL into one leads to its store', async () => {
  const files = composed(
    'volumes: [a:/srv/data, b:/srv/logs, c:/media, ./.env:/srv/.env]\n    environment: [DB=sqlite:////srv/data/a.db]',
  );
  const [stack, image] = [await proposed(files, STACK), await proposed(files)];
  assert.deepEqual([stack.stores.map(({ mount }) => mount), stack.service.scratch], [['data', 'media'], ['logs']]);
  assert.equal(stack.variables.find(({ name }) => name === 'DB')?.value, 'sqlite:///{state-path:data}/a.db');
  assert.match(doubtsOf(stack), /compose.yml keeps \/media, but/);
  assert.deepEqual([image.stores.map(({ id }) => id), image.service.scratch], [['data', 'logs', 'media'], undefined]);
});

test('a declared PostgreSQL server leaves no SQLite file beside it', async () => {
  const files = composed('environment: [DB_HOST=db, DB_USER=a, DB_PASSWORD=a, DB_NAME=a]\n  db: { image: postgres }', {
    'server.js': 'require("sqlite3").open("a.db")',
  });
  assert.partialDeepStrictEqual(await proposed(files, STACK), { postgres: { overlap: true } });
});

test('a service that runs once is the release command, and what is not followed is said', async () => {
  const all = await declared(composed('restart: always\n  setup: { build: ., command: node setup.js, restart: no }'));
  assert.deepEqual(all.processes, []);
  assert.equal(all.release, 'node setup.js');
  const kamal = await declared({ 'config/deploy.yml': 'service: shop', 'config/deploy.live.yml': '' });
  assert.match(kamal.doubts, /the destination config\/deploy.live.yml is not followed/);
});

const ready = (lines: string, more = {}) => ({
  ...NODE,
  Dockerfile: IMAGE,
  'compose.yml': `services:\n  app:\n    image: acme/shop\n    ${lines}\n`,
  ...more,
});

test('a published image keeps its variables and its mode', async () => {
  const files = ready(
    'restart: always\n    environment: [ENVIRONMENT=DEVELOPMENT, API_PREFIX=/a]\n    volumes: [a:/srv/static]',
    {
      'server.js': 'os.getenv("ENVIRONMENT", "CI" if testing() else "DEVELOPMENT")\nos.getenv("PAYPAL_MODE", "dev")',
    },
  );
  const proposal = await proposed(files, STACK);
  assert.partialDeepStrictEqual(proposal.stores, [{ mount: 'static' }]);
  const values = ['ENVIRONMENT', 'API_PREFIX', 'PAYPAL_MODE'].map((name) => variableOf(proposal, name));
  assert.deepEqual(values, ['DEVELOPMENT', '/a', undefined]);
});

test('a required variable is asked for, and the sources complete a login', async () => {
  const lines = ['environment:', 'SITE: ${SITE:?}', 'THEME:', 'DB_HOST: db', 'DB_PASSWORD:'].join('\n      ');
  const files = ready(`${lines}\n  db: { image: postgres }`, { 'server.js': 'read({ DB_USER, DB_NAME, DB_PORT })' });
  const proposal = await proposed(files);
  assert.equal(namesOf(proposal.asked), 'SITE');
  assert.match(loginsOf(proposal), /DB_USER=user DB_NAME=database/);
});

test('a declared URL keeps its form, whichever drivers there are', async () => {
  const files = ready('environment: ["PG_DSN=postgresql://a:b@db/c"]\n  db: { image: postgres }', {
    'db.py': 'other = "postgresql+asyncpg"',
  });
  assert.equal(loginsOf(await proposed(files)), 'PG_DSN=url');
});

test('of postdeploy only a migration is repeated', async () => {
  const all = await declared({ 'app.json': '{"scripts":{"postdeploy":"rake db:migrate && rake db:seed"}}' });
  assert.equal(all.release, 'rake db:migrate');
  assert.match(all.doubts, /runs rake db:seed as postdeploy/);
});

test('an image gets no release command for a server that Idunn does not keep', async () => {
  const files = ready('volumes: [a:/srv/data]\n  db: { image: mysql }\n  migrate: { image: acme/shop, command: up }');
  assert.equal((await proposed(files)).releaseCommand, undefined);
});
