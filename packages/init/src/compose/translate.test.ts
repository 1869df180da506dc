import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Proposal } from '../model.ts';
import { factsOf, IMAGE, NODE, WISHES } from '../testing/declared.ts';
import { type Files } from '../testing/proposed.ts';
import { BUILT, compose, translated } from '../testing/translated.ts';
import { proposeWithParts } from './translate.ts';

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

test('each form of a login becomes slots, and what only looks like one stays', async () => {
  const login = '{user}:{password}@';
  for (const [given, expected] of [
    [
      'X_DB_HOST=db X_DB_USER=a X_DB_PASS=b X_DB_NAME=c DB_TYPE=db',
      '{dependency-host} {user} {password} {database} db',
    ],
    ['H=db:3306 MYSQL_USER=u DB_PASSWORD_FILE=/run/secrets/a ADMIN_USER=u', '{host}:{port} {user} {password} u'],
    ['U=mysql2://a:b@db/c?x=1', `mysql2://${login}{host}:{port}/{database}?x=1`],
    ['U=a:b@tcp(db:3306)/c', `${login}tcp({host}:{port})/{database}`],
    ['U=jdbc:mysql://db/c?user=a&password=b', 'jdbc:mysql://{host}:{port}/{database}?user={user}&password={password}'],
    [
      'U=Server=db;Port=1;Database=c;Uid=a;Pwd=b',
      'Server={host};Port={port};Database={database};Uid={user};Pwd={password}',
    ],
    ['U=mysql://${A}:${B}@db:${P}/${C}', '{url}'],
  ] as const) {
    const app = `app: { image: a/b, environment: ${JSON.stringify(given.split(' '))} }`;
    const { services } = await translated(compose(app, 'db: { image: mariadb, environment: [MYSQL_USER=u] }'));
    assert.equal(
      Object.values(services.shop.environment)
        .join(' ')
        .replaceAll(/state-|:db/g, ''),
      expected,
    );
    assert.partialDeepStrictEqual(services.shop.recipe.state, { store: [{ kind: 'mysql' }] });
  }
});

test('no password, and no value from outside Git, is in a file or a message', async () => {
  const keys = (source: string) =>
    `app: { ${source}, env_file: .env, environment: [API_KEY=hush1, "M=mongodb://a:hush2@m", "U=x$A"], ` +
    'command: "run --token=hush3 --password hush4 $A", volumes: ["${A}:/data"], healthcheck: { test: "a $A" } }';
  for (const [files, source] of [
    [{}, 'image: a/b'],
    [BUILT, 'build: { context: ., args: [NPM_TOKEN=hush5, B=$A] }'],
  ] as const) {
    const all = { ...files, ...compose(keys(source), 'm: { image: mongo }') };
    const { app, said, blocking } = await translated(all, { '.env': 'A=hush0' });
    assert.doesNotMatch(said, /hush|[\uE000-\uE003]/);
    assert.partialDeepStrictEqual(app.wiring?.secrets, { A: 'hush0', U: 'xhush0', M: 'mongodb://a:hush2@m' });
    assert.match(blocking, /its command lacks a password/);
  }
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

const DATABASE = 'db: { image: "mysql:8" }';
const LOGIN = 'environment: [URL=mysql://a:b@db/c]';

test('the Dockerfile of a profile that is off does not replace the ready app', async () => {
  for (const folder of ['tool', '.']) {
    const { services } = await translated({
      [folder === '.' ? 'Dockerfile' : 'tool/Dockerfile']: IMAGE,
      ...compose('shop: { image: shop }', `tool: { build: ${folder}, profiles: [tools] }`),
    });
    assert.equal(services.shop.source.image, 'shop');
  }
});

test('each container keeps its image’s users, whether it is built or not', async () => {
  const files = compose('web: { build: ., ports: [3000] }', 'api: { build: api }', 'other: { image: a/b }');
  const { services } = await translated({ ...BUILT, 'api/Dockerfile': IMAGE, ...files });
  const mapped = { workload: { container_root: 'mapped' } };
  assert.partialDeepStrictEqual(services, { shop: mapped, 'shop-api': mapped, 'shop-other': mapped });
});

test('a name of the file still leads somewhere, or is said not to', async () => {
  const { services, doubts, blocking } = await translated(
    compose(
      `app: { image: a/b, ports: [80], environment: [URL=mysql://a:b@db/c, API_HOST=api] }`,
      ...['flower', 'api', 'worker'].map((name) => `${name}: { image: a/b, command: ${name} }`),
      'cron: { image: a/c, volumes: ["./a.ini:/a.ini"] }',
      DATABASE,
    ),
  );
  assert.match(doubts, /db has no login for cron/);
  assert.match(blocking, /app cannot reach api/);
  assert.doesNotMatch(doubts, /reach worker|reach cron/);
  assert.equal(services['shop-cron'].link.db.service, 'shop-mysql');
});

test('networks and the password of Redis keep out whom they kept out', async () => {
  const { services, doubts } = await translated(
    compose(
      'app: { image: a/b, ports: [80], networks: [front, back] }',
      `api: { image: a/c, expose: [81], networks: [back], ${LOGIN} }`,
      'far: { image: a/d, networks: [front], depends_on: [api], environment: [REDIS_HOST=open] }',
      'open: { image: redis, networks: [back] }',
      'shut: { image: redis, networks: [back], command: --requirepass a }',
      'db: { image: mysql, networks: [back] }',
    ),
  );
  assert.deepEqual(Object.keys(services['shop-far'].link), ['app']);
  assert.deepEqual(
    ['shop-redis', 'shop-redis-shut', 'shop-mysql'].map((name) => services[name].credential[0].targets),
    [['shop', 'shop-api'], ['shop'], ['shop-api']],
  );
  assert.match(doubts, /shut is reached only by app, with no password/);
});

test('a second login is named, and so is an app that saves its login', async () => {
  const of = (keys: string) => translated(compose(`app: { ${keys} }`, DATABASE));
  assert.match(
    (await of('image: a/b, environment: [A=mysql://a:b@db/c, B=mysql://x:y@db/c]')).blocking,
    /several logins/,
  );
  assert.equal((await of('image: a/b, environment: [A=mysql://a:b@db/c, DB_USER=a]')).doubts, '');
  assert.match((await of(`image: "nextcloud:30", ${LOGIN}`)).blocking, /app saves its login for db/);
  assert.match((await of(`image: a/b, volumes: ["a:/config"], ${LOGIN}`)).doubts, /app may save its login/);
});

test('a refusal names a compose file that was passed over, and only sources need a branch', async () => {
  const answerTo = async (files: Files, ref = '') =>
    JSON.stringify(proposeWithParts({ ...(await factsOf(files)), ref }, WISHES));
  const ready = compose('one: { image: a/b }', 'two: { image: a/c }');
  const build = 'services: { web: { build: . } }';
  assert.match(await answerTo({ ...ready, 'dev/compose.yml': build }, 'refs/heads/main'), /^\{"ok":true/);
  const passed = { ...ready, 'compose.prod.yml': build };
  assert.match(await answerTo(passed, 'refs/heads/main'), /"ok":false.*add --compose compose\.yml/);
  assert.match(await answerTo(ready), /^\{"ok":true/);
  for (const files of [NODE, { ...NODE, ...ready }, { ...BUILT, ...compose('web: { build: . }') }])
    assert.match(await answerTo(files), /"ok":false.*detached HEAD/);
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

test('a plain setting from outside Git is no secret', async () => {
  const { app, services } = await translated(compose('app: { image: "a/b:${TAG}", env_file: .env }'), {
    '.env': 'TZ=Europe/Oslo\nDEBUG=false\nTAG=1.2\nPASSWORD=1\nOTHER=hush\nMODE=$OTHER',
  });
  assert.deepEqual(Object.keys(app.wiring?.secrets ?? {}), ['PASSWORD', 'OTHER', 'MODE']);
  assert.deepEqual([services.shop.environment.TZ, app.wiring?.ready?.shown], ['Europe/Oslo', 'a/b:1.2']);
});

test('I11: no name adds a table to a binding, and no token of a health check reaches a recipe', async () => {
  const odd = JSON.stringify('a"]\n[[workload.mount]]\n[link."b');
  const { services, said } = await translated(
    compose(
      'app: { image: a/b, ports: [80], healthcheck: { test: "curl localhost/up?token=hush" } }',
      `other: { image: a/c, expose: [81], container_name: ${odd} }`,
      'my.kv: { image: redis }',
    ),
  );
  assert.deepEqual(Object.keys(services.shop.link), ['my.kv', 'other']);
  assert.doesNotMatch(said, /hush|workload\.mount/);
  const named = proposeWithParts(await factsOf(compose('app: { image: a/b }', `${odd}: { image: redis }`)), WISHES);
  assert.match(JSON.stringify(named), /"ok":false.*only letters/);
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

test('the default file and its override are read, and no file for maintenance', async () => {
  const other = (keys: string) => `services: { shop: { ${keys} } }`;
  const files = { ...compose('shop: { image: a/b, command: web }'), 'compose.control.yml': other('command: upgrade') };
  const { services, doubts } = await translated({ ...files, 'compose.override.yml': other('environment: [A=b]') });
  assert.deepEqual([services.shop.recipe.service.args, services.shop.environment.A], [['web'], 'b']);
  assert.match(doubts, /read compose.yml with compose.override.yml, and not compose.control.yml/);
  const named = await translated(files, { '.env': 'COMPOSE_FILE=compose.yml:compose.control.yml' });
  assert.deepEqual(named.services.shop.recipe.service.args, ['upgrade']);
  const override = 'services: { web: { command: nodemon } }';
  const built = await translated({ ...BUILT, ...compose('web: { build: . }'), 'compose.override.yml': override });
  assert.match(built.doubts, /read compose.yml with compose.override.yml\nis the command nodemon meant/);
});

test('a ready image is run although the repository has a Dockerfile, unless a builder is named', async () => {
  const files = { ...BUILT, ...compose('shop: { image: "a/shop:1", environment: [A=b] }') };
  assert.equal((await translated(files)).services.shop.source.image, 'a/shop:1');
  const built = await translated(files, {}, { builder: 'dockerfile' });
  assert.deepEqual(built.services.shop.environment, { A: 'b' });
  assert.match(built.doubts, /does not run a\/shop:1/);
  const front = await translated({ ...BUILT, ...compose('app: { image: a/b, ports: [80] }', 'nginx: { build: . }') });
  assert.equal(front.services.shop.source.image, 'a/b');
});

test('a helper on the same usual port does not take the place of the repository’s Dockerfile', async () => {
  const Dockerfile = 'FROM denoland/deno\nCOPY . .\nEXPOSE 8080\nCMD ["deno", "run", "main.ts"]';
  const helper = compose('login: { image: keycloak/keycloak, ports: ["8180:8080"] }');
  for (const files of [BUILT, { 'main.ts': '' }]) {
    assert.equal((await translated({ ...files, Dockerfile, ...helper })).services.shop.source.image, undefined);
  }
});

test('an image that mentions the repository’s name and has its port is the app', async () => {
  const Dockerfile = 'FROM denoland/deno\nCOPY . .\nEXPOSE 8080\nCMD ["deno", "run", "main.ts"]';
  for (const image of ['acme/shop-web', 'ghcr.io/acme/shop/server']) {
    const { services } = await translated({ Dockerfile, ...compose(`web: { image: ${image}, ports: ["80:8080"] }`) });
    assert.equal(services.shop.source.image, image);
  }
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

test('a file of variables that only Compose’s build or mount has is named', async () => {
  const files = { ...BUILT, ...compose('web: { build: . }') };
  const untracked = { '.env.local': 'A=hush' };
  assert.match((await translated(files, untracked)).doubts, /web has the file .env.local/);
  const ignored = { ...files, '.dockerignore': '.env*' };
  assert.doesNotMatch((await translated(ignored, untracked)).doubts, /has the file/);
  const mounted = { ...ignored, ...compose('web: { build: ., volumes: [".:/srv"] }') };
  assert.match((await translated(mounted, untracked)).doubts, /web has the file .env.local/);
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

test('the app is the service with a web port, and the choice is said', async () => {
  const { services, doubts, blocking } = await translated(
    compose(
      `log: { image: a/b, ports: [514], depends_on: [web], ${LOGIN} }`,
      `web: { image: a/b, ports: [8000], depends_on: [db], ${LOGIN} }`,
      DATABASE,
    ),
  );
  assert.equal(services.shop.recipe.service.port, 8_000);
  assert.match(doubts, /is web the app\? It was taken, and not log/);
  assert.match(blocking, /log shares db with web/);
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

test('each of Compose’s names for a host is rewritten or named, and a sender’s name is none', async () => {
  const of = (variable: string) =>
    translated(
      compose(
        `app: { image: a/b, ports: [80], links: ["db:sql"], environment: ['${variable}'] }`,
        `${DATABASE}\nnetworks: { default: { name: net } }`,
      ),
    );
  for (const host of ['db.net', 'db.shop_default', 'shop-db-1', 'shop_db_1', 'sql'])
    assert.equal((await of(`U=mysql://a:b@${host}/c`)).services.shop.environment.U, '{state-url:db}', host);
  assert.match((await of('J={"url":"mysql://db/c"}')).blocking, /keeps its old login for a database in J/);
  assert.deepEqual(Object.keys((await of('SERVER_EMAIL=App <a@b.c>')).services.shop.link), ['db']);
});

test('a quoted value may go on at any indentation, and a file that cannot be read blocks', async () => {
  const lines = ['app:', '  image: a/b', '  environment:', "    A: '{", '  b', '', "    }'", '    C: d'];
  assert.deepEqual((await translated(compose(...lines))).services.shop.environment, { A: '{ b\n}', C: 'd' });
  assert.match((await translated({ ...BUILT, ...compose("web: 'a") })).blocking, /compose.yml is not used/);
});

test('an uncommitted value and a cookie are secrets, and the path of a secret is none', async () => {
  const command = ['sh', '-c', 'PASS="$(cat /a)" run'];
  const keys = 'env_file: .env, environment: [ERLANG_COOKIE=a, SNMP_COMMUNITY=b, PASSWORD_FILE=/run/secrets/c]';
  const facts = await factsOf({
    '.env': 'A=hush',
    ...compose(`app: { image: a/b, ${keys}, command: ${JSON.stringify(command)} }`),
  });
  const answer = proposeWithParts({ ...facts, changed: ['.env'] }, WISHES);
  assert.ok(answer.ok && answer.value.kind !== 'static');
  assert.deepEqual(Object.keys(answer.value.wiring?.secrets ?? {}), ['A', 'ERLANG_COOKIE', 'SNMP_COMMUNITY']);
  assert.deepEqual(answer.value.args, command);
});

test('a second service on a database is asked for its name, and a worker’s switch or a script is no tick', async () => {
  const login = 'DB_HOST=db, DB_NAME=c, DB_USER=a, DB_PASSWORD=b';
  const { app, services, blocking } = await translated({
    'wait-for': 'sleep 1',
    ...compose(
      `web: { image: a/b, ports: [8000], environment: [${login}], volumes: ["\${PWD}/wait-for:/bin/wait-for"] }`,
      `jobs: { image: a/b, command: work, restart: always, environment: [${login}, NO_DB_MIGRATIONS=true] }`,
      `stream: { image: a/c, expose: [4000], environment: [${login}] }`,
      'db: { image: "postgres:16", environment: [POSTGRES_DB=c, POSTGRES_USER=a, POSTGRES_PASSWORD=b] }',
    ),
  });
  const stream = app.parts?.find(({ target }) => target === 'shop-stream') as Proposal;
  assert.deepEqual(stream.asked?.map(({ name }) => name).toSorted(), ['DB_NAME', 'DB_PASSWORD', 'DB_USER']);
  assert.equal(services.shop.environment.NO_DB_MIGRATIONS, undefined);
  assert.match(blocking, /not its own NO_DB_MIGRATIONS[^]*wait-for|wait-for[^]*not its own NO_DB_MIGRATIONS/);
  assert.doesNotMatch(JSON.stringify(services.shop.recipe), /wait-for/);
});
