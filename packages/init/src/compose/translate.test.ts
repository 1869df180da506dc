import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Proposal } from '../model.ts';
import { IMAGE } from '../testing/declared.ts';
import { BUILT, compose, DATABASE, LOGIN, translated } from '../testing/translated.ts';

test('web, worker, release command, PostgreSQL, Redis, an image and a second build become one app', async () => {
  const variables = 'environment: [DATABASE_URL=postgres://a:b@db/c, QUEUE=redis://kv:6379/2, API=http://api:3000/v1';
  const { services, blocking } = await translated({
    ...BUILT,
    'api/Dockerfile': IMAGE,
    ...compose(
      `web: { build: ., ports: ["80:3000"], depends_on: [search], ${variables}] }`,
      `jobs: { build: ., command: node jobs.js, ${variables}, ROLE=jobs] }`,
      'setup: { build: ., command: node setup.js, restart: "no" }',
      'db: { image: "pgvector/pgvector:pg16" }',
      'kv: { image: "valkey/valkey:8.1-alpine" }',
      'search: { image: getmeili/meilisearch, volumes: ["./index:/meili_data"] }',
      'api: { build: api }',
      'edge: { image: "traefik:3", volumes: ["/var/run/docker.sock:/var/run/docker.sock"] }',
    ),
  });
  assert.deepEqual(Object.keys(services).toSorted(), [
    'shop',
    'shop-api',
    'shop-postgres',
    'shop-search',
    'shop-valkey',
  ]);
  assert.partialDeepStrictEqual(services, {
    shop: {
      environment: {
        DATABASE_URL: '{state-url:db}',
        QUEUE: 'redis://:{dependency-secret:kv}@{dependency-host:kv}:{dependency-port:kv}/2',
        API: 'http://{dependency-host:api}:{dependency-port:api}/v1',
      },
      link: { search: { service: 'shop-search', port: 7_700 }, api: { port: 13_000, wait: false } },
      secret: { postgres: { server: 'shop-postgres' } },
      recipe: {
        process: [{ args: ['env', 'ROLE=jobs', 'node', 'jobs.js'], use_entrypoint: true }],
        release_command: { args: ['node', 'setup.js'] },
      },
    },
    'shop-postgres': { source: { server: 'postgres:16' } },
    'shop-search': {
      part_of: 'shop',
      route: { protocol: 'tcp' },
      recipe: { state: { store: [{ mount: '/meili_data' }] } },
    },
    'shop-api': { part_of: 'shop', source: { recipe: 'deployment/idunn/part-api.toml' } },
  });
  assert.deepEqual([blocking, services.shop.link.search.wait], ['', undefined]);
});

test('I11: nothing of the machine is granted, and every gap is named', async () => {
  const database = 'environment: [URL=postgres://a:b@db/c]';
  const { said, blocking, doubts } = await translated(
    compose(
      `app: { image: a/b, ports: [80, 81, 53/udp], privileged: true, devices: [/dev/a], network_mode: host,`,
      `  ${database},`,
      '  invented: 1, volumes: ["/:/host", "/run/docker.sock:/d.sock", "./a.yml:/a.yml", "files:/files"] }',
      `other: { image: a/c, volumes: ["files:/files"], ${database} }`,
      'db: { image: "postgres:12", command: -c fsync=off, volumes: ["./sql:/docker-entrypoint-initdb.d"] }',
      'once: { image: a/d, restart: "no" }',
      'tool: { image: a/e, profiles: [tools] }',
    ),
  );
  assert.doesNotMatch(said, /\\n(?:\[\[workload.mount|devices|network = \\"host)/);
  for (const word of [
    'privileged',
    'devices',
    'network_mode',
    '/ at /host',
    'docker.sock',
    'a.yml',
    'share files',
    'shares db',
    'init scripts',
  ])
    assert.ok(blocking.includes(word), word);
  for (const word of [
    'invented',
    '81, 53/udp',
    'fsync',
    'postgres:12 becomes PostgreSQL 18',
    'once (a/d)',
    'tool is left out',
  ])
    assert.ok(doubts.includes(word), word);
  const mute = await translated(
    compose('app: { image: a/b, environment: [DB_HOST=db, DB_USER=a, DB_PASS=b] }', 'db: { image: mysql }'),
  );
  assert.match(mute.blocking, /no variable tells it the database/);
});

test('a build by the stack gets the servers and variables of its file', async () => {
  const web = 'web: { build: ., volumes: [".:/srv"], environment: [DATABASE_URL=mysql://a:b@db/c, R=redis://kv, A=b] }';
  const files = {
    ...BUILT,
    ...compose(web, 'db: { image: "mysql:8.4" }', 'kv: { image: redis }', 'mail: { image: a/b }'),
  };
  const { services, doubts } = await translated(files, {}, { builder: 'stack' });
  assert.deepEqual(Object.keys(services), ['shop', 'shop-mysql', 'shop-redis', 'shop-mail']);
  assert.deepEqual([services.shop.environment.DATABASE_URL, services.shop.environment.A], ['{state-url:db}', 'b']);
  assert.match(doubts, /web: \. at \/srv is not mounted/);
});

test("Kamal's accessories translate in the same way", async () => {
  const { services, blocking } = await translated({
    ...BUILT,
    'config/deploy.yml': `service: shop
env:
  clear: { DB_HOST: shop-db, DB_USER: a, DB_NAME: b, SEARCH_URL: "http://shop-search:7700" }
  secret: [DB_PASSWORD]
accessories:
  db: { image: "mysql:8.0", host: 192.0.2.1, files: ["db/a.sql:/docker-entrypoint-initdb.d/a.sql"] }
  search: { image: a/search, directories: ["data:/data"], options: { cap-add: A } }`,
  });
  assert.partialDeepStrictEqual(services, {
    shop: { environment: { DB_PASSWORD: '{state-password:db}' }, link: { 'shop-search': { port: 7_700 } } },
    'shop-mysql': { source: { server: 'mysql:8' } },
    'shop-search': { recipe: { state: { store: [{ mount: '/data' }] } } },
  });
  assert.match(blocking, /init scripts[^]*cap_add/);
});

test('each container keeps its image’s users, whether it is built or not', async () => {
  const files = compose('web: { build: ., ports: [3000] }', 'api: { build: api }', 'other: { image: a/b }');
  const { services } = await translated({ ...BUILT, 'api/Dockerfile': IMAGE, ...files });
  const mapped = { workload: { container_root: 'mapped' } };
  assert.partialDeepStrictEqual(services, { shop: mapped, 'shop-api': mapped, 'shop-other': mapped });
});

test('what is no gap raises no alarm, and a version that Idunn chose is said', async () => {
  const { services, doubts, blocking } = await translated(
    compose(
      `app: { image: a/b, ports: [80], depends_on: [db], ${LOGIN} }`,
      `cron: { image: alpine, depends_on: [app], ${LOGIN} }`,
      'db: { image: "mysql:latest" }',
      'kv: { image: "redis:8", command: --maxmemory-policy noeviction, environment: [PGPORT=1] }',
    ),
  );
  assert.deepEqual([blocking, services['shop-cron'].recipe.service.required_environment], ['', undefined]);
  assert.doesNotMatch(doubts, /not carried over/);
  assert.match(doubts, /mysql:latest becomes MySQL 9/);
});

test('a build without a port gets no check that cannot fail', async () => {
  const { services } = await translated({
    ...BUILT,
    'job/Dockerfile': 'FROM node:22\nCMD ["node", "job.js"]\n',
    ...compose('web: { build: ., ports: ["80:3000"] }', 'job: { build: job }'),
  });
  const { health, service } = services['shop-job'].recipe;
  assert.deepEqual([health.kind, health.argv, service.protocol], ['process', undefined, undefined]);
});

test('only a restart policy makes a worker certain, and a chore runs once', async () => {
  const { app, services } = await translated(
    compose(
      'app: { image: a/b, ports: ["3000:80"], volumes: ["a:/data"] }',
      'app-init: { image: a/b, command: prepare, restart: "no" }',
      'jobs: { image: a/b, command: jobs, restart: always }',
      'queue: { image: a/b, command: "sh -c \'rake migrate && rake work\'" }',
    ),
  );
  assert.deepEqual([services.shop.recipe.release_command.args, app.wiring?.published], [['prepare'], 3_000]);
  const workers = app.guesses.filter(({ what }) => what.includes('a worker')).map(({ kind }) => kind);
  assert.deepEqual(workers, ['declared', 'suspected']);
});

test('no guess replaces a server of the file, or adds a variable that the file does not set', async () => {
  const code = { 'server.js': 'require("sqlite3"); open(process.env.DATABASE_URL || "sqlite:///a.db")' };
  const web = 'web: { build: ., environment: [DATABASE_URL=mysql://a:b@db/c] }';
  const { app, services } = await translated(
    { ...BUILT, ...code, ...compose(web, DATABASE) },
    {},
    { builder: 'stack' },
  );
  assert.deepEqual([services.shop.environment.DATABASE_URL, app.stores], ['{state-url:db}', []]);
  const unset = compose('web: { build: . }', 'db: { image: postgres }');
  const { doubts } = await translated({ ...BUILT, 'server.js': 'process.env.DATABASE_URL', ...unset });
  assert.match(doubts, /no variable tells it the user/);
  assert.deepEqual((await translated(compose('app: { image: a/b, environment: [AI_TOKEN] }'))).app.asked, []);
});

const ticksOf = ({ guesses }: Pick<Proposal, 'guesses'>): string =>
  guesses.flatMap(({ kind, what }) => (kind === 'declared' ? what : [])).join('\n');

test('HTTP and a port are ticked only on evidence, and a tool gets no port', async () => {
  const { app, services, doubts } = await translated(
    compose(
      'app: { image: a/b, ports: [1234], depends_on: [kv], environment: [A=http://api:81] }',
      'api: { image: a/mailhog, ports: [81] }',
      'log: { image: a/minio, ports: [514] }',
      'kv: { image: memcached }',
      'cli: { image: "wordpress:cli" }',
    ),
  );
  assert.match(ticksOf(app), /^api .* HTTP on port 81\nlog .* TCP on port 514$/);
  assert.deepEqual([services['shop-kv'].recipe.service.port, services['shop-cli'].route], [11_211, undefined]);
  assert.match(doubts, /api was published/);
});

test('an image gets no step that its file does not run, and keeps its URL’s query and its whole check', async () => {
  const check = ['curl', '-H', 'Host: a', 'http://localhost:3000/up'];
  const { services, doubts } = await translated({
    ...BUILT,
    'package.json': '{"scripts":{"start":"node server.js","migrate":"knex migrate:latest"},"dependencies":{"pg":"8"}}',
    'server.js': 'process.env.DATABASE_URL',
    ...compose(
      'web: { build: ., environment: ["DATABASE_URL=postgres://a:b@db/c?schema=blog"],',
      `  healthcheck: { test: ${JSON.stringify(['CMD', ...check])} } }`,
      'db: { image: postgres }',
    ),
  });
  const { recipe, environment } = services.shop;
  assert.deepEqual([recipe.release_command, recipe.health.argv], [undefined, check]);
  assert.match(doubts, /does it need npm run migrate/);
  assert.match(environment.DATABASE_URL, /\{state-database:db\}\?schema=blog$/);
});
