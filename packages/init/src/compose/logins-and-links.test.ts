import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Proposal } from '../model.ts';
import { compose, DATABASE, LOGIN, translated } from '../testing/translated.ts';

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
