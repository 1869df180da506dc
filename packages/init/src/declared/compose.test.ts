import assert from 'node:assert/strict';
import { test } from 'node:test';
import { proposeWithParts } from '../compose/translate.ts';
import { composed, declared, factsOf, IMAGE, NODE, namesOf, proposed, STACK, WISHES } from '../testing/declared.ts';
import { doubtsOf, loginsOf, variableOf } from '../testing/proposed.ts';

test("a laptop's compose file gives no variables, and a server's file beats it", async () => {
  const compose = (sign: string) => `services: { web: { build: ., environment: [MODE=play, ${sign} } }`;
  for (const sign of ['A=b], volumes: [".:/srv"]', 'A=b], command: nodemon server.js', 'DEBUG=1]', 'APP_ENV=dev]']) {
    const files = { ...NODE, Dockerfile: IMAGE, 'compose.yml': compose(sign) };
    assert.deepEqual((await declared(files)).variables, [], sign);
    const server = { ...files, 'deploy/compose.yml': 'services: { web: { build: .., environment: [MODE=live] } }' };
    assert.deepEqual((await declared(server)).variables, ['MODE=live']);
  }
  assert.deepEqual((await declared({ '.devcontainer/compose.yml': compose('A=b]') })).variables, []);
});

test("a ready image's file gives its stage and its login, and its unused command is named", async () => {
  const parts = ['host: db', 'user: a', 'password: b', 'database: c'].map((one) => `SHOP_db__${one}`);
  const files = {
    ...NODE,
    Dockerfile: 'FROM node AS shop\nCMD node server.js\nFROM shop AS extras',
    'compose.yml': `services:
      db: { image: postgres }
      app: { image: "acme/shop:1", command: [sh, -c, /opt/x/setup && /opt/x/serve], environment: { ${parts.join()} } }`,
  };
  assert.equal((await proposed(files)).image?.stage, 'shop');
  const proposal = await proposed(files, { builder: 'stack' });
  assert.partialDeepStrictEqual(proposal.variables, [{ name: 'SHOP_db__host', value: '{state-host:db}' }]);
  assert.match(doubtsOf(proposal), /compose.yml starts setup && .* is not carried over/);
});

test('only what the operator must decide is asked for, and a tick lists what the binding gets', async () => {
  const environment = [
    ['ALLOW_PASSWORD_CHANGES=true', 'TOKEN_HOURS=24', 'SENDER=a@example.com', 'LOG_LEVEL=debug', 'PUID=1'],
    ['DB_ENGINE=sqlite', 'POSTGRES_PASSWORD=a', 'PASSWORD_SALT_FILE=/run/secrets/a', 'CACHE_URL=redis://a:b@kv'],
  ].join();
  const files = composed(
    `environment: [${environment}]\n    env_file: .env\n    # ADMIN_EMAIL: a\n  kv: { image: redis }`,
    {
      Dockerfile: `${IMAGE}ENV TOOL=a TOOL_VERSION=1 SIZE=2\nRUN curl -O $TOOL`,
      '.example.env': 'BASE_URL=http://localhost:3000\nMAIL_HOST=',
    },
  );
  const { asked, variables, guesses, doubts } = await proposed(files, STACK);
  assert.equal(namesOf(asked), 'BASE_URL');
  assert.equal(namesOf(variables.filter(({ isGenerated }) => isGenerated)), 'PASSWORD_SALT');
  assert.deepEqual(
    guesses.filter(({ what }) => what.includes('is given')).map(({ what, because }) => `${what} ${because}`),
    [
      'it is given ALLOW_PASSWORD_CHANGES, TOKEN_HOURS, SENDER, DB_ENGINE as in compose.yml',
      'it is given SIZE as in Dockerfile',
    ],
  );
  assert.match(doubtsOf({ doubts }), /first account may need ADMIN_EMAIL\n.*env_file.* MAIL_HOST$/m);
  assert.deepEqual((await declared(composed('image: shop:dev\n    environment: [A=b]'))).variables, []);
});

test('each volume is a store or scratch, and a URL into one leads to its store', async () => {
  const files = composed(
    'volumes: [a:/srv/data, b:/srv/logs, c:/media, ./.env:/srv/.env]\n    environment: [DB=sqlite:////srv/data/a.db]',
  );
  const [stack, image] = [await proposed(files, STACK), await proposed(files)];
  assert.deepEqual([stack.stores.map(({ mount }) => mount), stack.service.scratch], [['data', 'media'], ['logs']]);
  assert.equal(stack.variables.find(({ name }) => name === 'DB')?.value, 'sqlite:///{state-path:data}/a.db');
  assert.match(doubtsOf(stack), /compose.yml keeps \/media, but/);
  assert.deepEqual([image.stores.map(({ id }) => id), image.service.scratch], [['data', 'media'], ['/srv/logs']]);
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

test('among variants, one with a database that Idunn provides is taken', async () => {
  const variant = (image: string): string => `services: { web: { image: shop }, db: { image: ${image} } }`;
  const all = await declared({ 'compose.mysql.yml': variant('mysql'), 'examples/postgres.yml': variant('postgres') });
  assert.deepEqual(all.servers, ['postgres']);
});

const ready = (lines: string, more = {}) => ({
  ...NODE,
  Dockerfile: IMAGE,
  'compose.yml': `services:\n  app:\n    image: acme/store\n    ${lines}\n`,
  ...more,
});

test("the only service is the app, and a laptop's file gives its volumes and is named", async () => {
  const files = ready('volumes: [a:/srv/data]\n    environment: [DEBUG=1]', {
    'compose.dev.yml': 'services: { app: { image: shop } }',
  });
  for (const proposal of [await proposed(files), await proposed(files, STACK)]) {
    assert.partialDeepStrictEqual(proposal.stores, [{ id: 'data' }]);
    assert.match(doubtsOf(proposal), /compose.yml is for development/);
  }
  const whole = proposeWithParts(await factsOf(files), WISHES);
  assert.match(JSON.stringify(whole), /read compose.yml, and not compose.dev.yml/);
  const tool = await declared({ 'compose.yml': 'services: { mail: { image: acme/mail, volumes: [a:/data] } }' });
  assert.deepEqual(tool.volumes, []);
});

test('a published image keeps its variables, but not its mode', async () => {
  const files = ready(
    'restart: always\n    environment: [ENVIRONMENT=DEVELOPMENT, API_PREFIX=/a]\n    volumes: [a:/srv/static]',
    {
      'server.js': 'os.getenv("ENVIRONMENT", "CI" if testing() else "DEVELOPMENT")\nos.getenv("PAYPAL_MODE", "dev")',
    },
  );
  const proposal = await proposed(files, STACK);
  assert.partialDeepStrictEqual(proposal.stores, [{ mount: 'static' }]);
  const values = ['ENVIRONMENT', 'API_PREFIX', 'PAYPAL_MODE'].map((name) => variableOf(proposal, name));
  assert.deepEqual(values, ['PRODUCTION', '/a', undefined]);
});

test('a variable without a value is asked for or named, and the sources complete a login', async () => {
  const lines = ['environment:', 'SITE: # required', 'THEME:', 'DB_HOST: db', 'DB_PASSWORD:'].join('\n      ');
  const files = ready(`${lines}\n  db: { image: postgres }`, { 'server.js': 'read({ DB_USER, DB_NAME, DB_PORT })' });
  const proposal = await proposed(files);
  assert.equal(namesOf(proposal.asked), 'SITE');
  assert.match(doubtsOf(proposal), /names THEME without a value/);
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
  const files = ready('volumes: [a:/srv/data]\n  db: { image: mysql }\n  migrate: { image: acme/store, command: up }');
  assert.equal((await proposed(files)).releaseCommand, undefined);
});
