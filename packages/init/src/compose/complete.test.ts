// A file that says how the app runs is complete: init adds no value to it, replaces none and drops none.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deploymentOf } from '../declared/index.ts';
import { factsOf, IMAGE, namesOf, STACK } from '../testing/declared.ts';
import { BUILT, compose, translated } from '../testing/translated.ts';

const VALUES = {
  DEBUG: 'true',
  NODE_ENV: 'development',
  LOG_LEVEL: 'debug',
  BASE_URL: 'http://localhost:3000',
  HOME_PAGE: 'https://example.org',
  EMPTY: '',
  LOGIN_PAGE: '/login',
};
const CODE = {
  ...BUILT,
  'package.json': '{"scripts":{"start":"node server.js","migrate":"node up.js"},"dependencies":{"pg":"8","redis":"4"}}',
  'server.js': 'process.env.DATABASE_URL; process.env.REDIS_URL; process.env.SESSION_SECRET; process.env.JWT_SECRET',
};
const environment = JSON.stringify({ ...VALUES, JWT_SECRET: 'changeme' });
const FILES = {
  Compose: compose(`web: { build: ., ports: [3000], volumes: ["a:/srv/data"], environment: ${environment} }`),
  Kamal: { 'config/deploy.yml': `service: shop\nvolumes: ["a:/srv/data"]\nenv: { clear: ${environment} }` },
};

for (const [tool, files] of Object.entries(FILES)) {
  test(`the values of ${tool} stay, and the code adds only questions`, async () => {
    for (const wishes of [{}, STACK]) {
      const { app, services, doubts } = await translated({ ...CODE, ...files }, {}, wishes);
      const { PORT: _port, HOME: _home, ...given } = services.shop.environment;
      assert.deepEqual(given, { ...VALUES, JWT_SECRET: { secret: 'JWT_SECRET' } });
      assert.deepEqual(app.wiring?.secrets, { JWT_SECRET: 'changeme' });
      assert.deepEqual([app.postgres, app.releaseCommand, app.parts, app.asked], [undefined, undefined, [], []]);
      for (const line of [
        'is DEBUG=true meant',
        'is NODE_ENV=development meant',
        'your own SESSION_SECRET',
        'shows: JWT_SECRET',
      ])
        assert.equal(doubts.split(line).length, 2, `${line} once in ${doubts}`);
      assert.doesNotMatch(doubts, /PostgreSQL|Redis/);
    }
  });
}

test('a PIN from outside Git is stored beside any sign of development, or asked for', async () => {
  const files = {
    ...BUILT,
    ...compose('web: { build: ., volumes: [".:/srv"], environment: [DEBUG=1, DOOR_PIN=$PIN] }'),
  };
  for (const wishes of [{}, STACK]) {
    const { app, said } = await translated(files, { '.env': 'PIN=9753' }, wishes);
    assert.deepEqual([app.wiring?.secrets, said.includes('9753')], [{ DOOR_PIN: '9753' }, false]);
    assert.equal(namesOf((await translated(files, {}, wishes)).app.asked), 'DOOR_PIN');
  }
});

test('Kamal’s secrets are asked for and never generated, and a role keeps its variables', async () => {
  const roles = 'servers: { web: { env: { A: b } }, job: { cmd: node job.js, env: { clear: { C: d } } } }';
  const { app, services } = await translated({
    ...BUILT,
    'config/deploy.yml': `${roles}\nenv: { secret: [SECRET_KEY_BASE, OTHER] }`,
  });
  assert.partialDeepStrictEqual(app.asked, [{ name: 'SECRET_KEY_BASE' }, { name: 'OTHER', isSecret: true }]);
  assert.deepEqual([services.shop.environment, app.processes[0]?.args], [{ A: 'b' }, ['env', 'C=d', 'node', 'job.js']]);
});

test('a service’s role follows from its ports, whatever its name holds', async () => {
  for (const name of ['dbviewer', 'redis-ui', 'proxy', 'release-notes', 'minions']) {
    for (const source of ['build: .', `image: acme/${name}`]) {
      const lines = [`web: { ${source}, command: a }`, `seed: { ${source}, command: b }`];
      const { app } = await translated({
        ...(source === 'build: .' && { Dockerfile: IMAGE }),
        ...compose(...lines, `${name}: { ${source}, command: c, ports: [81] }`),
      });
      assert.deepEqual([app.args, app.processes.map(({ id }) => id)], [['c'], ['web', 'seed']], name);
    }
  }
});

test('a file with only servers and tools gives the repository’s program its servers', async () => {
  const { services } = await translated({
    ...CODE,
    ...compose('db: { image: postgres }', 'mail: { image: a/unknown-tool, ports: [8025] }'),
  });
  assert.deepEqual(
    [Object.keys(services), services.shop.environment],
    [['shop', 'shop-postgres'], { DATABASE_URL: '{state-url:db}' }],
  );
});

test('only a project that loses something is said not to translate whole', async () => {
  const of = async (keys: string) =>
    (await translated(compose(`a: { image: a/b, ${keys} }`))).app.wiring?.partlyTranslated;
  assert.equal(await of('ports: [80], environment: [DEBUG=1]'), undefined);
  for (const keys of ['ports: [80, 81]', 'cap_add: [A]', 'volumes: ["./a.yml:/a.yml"]'])
    assert.deepEqual(await of(keys), ['compose.yml']);
});

test('the plugin’s values win, and stay private if they come from outside Git', async () => {
  const facts = await factsOf(compose('a: { image: a, environment: { N: 1.10, A: $KEY, B: $KEY, C: c } }'), {
    '.env': 'KEY=hush',
  });
  const text = JSON.stringify({
    services: { a: { image: 'a', environment: { N: '1.1', A: 'hush', B: 'other', C: '$$hush' } } },
  });
  assert.ok(facts.compose);
  const { server } = deploymentOf({ ...facts, compose: { ...facts.compose, model: { file: 'compose.yml', text } } });
  assert.partialDeepStrictEqual(Object.fromEntries(server?.service?.environment ?? []), {
    N: { text: '1.1', isPrivate: false },
    A: { text: 'hush', shown: '${KEY}', isPrivate: true },
    B: { text: 'other', isPrivate: true },
    C: { text: '$hush', isPrivate: true },
  });
});

test('an empty entrypoint without a command is named, since the image’s own would run', async () => {
  const doubtsWith = async (keys: string) =>
    (await translated(compose(`web: { image: a/b, ports: [80], ${keys} }`))).doubts;
  assert.match(await doubtsWith('entrypoint: []'), /not carried over: its empty entrypoint/);
  assert.doesNotMatch(await doubtsWith('entrypoint: [], command: serve'), /entrypoint/);
});

test('without a container, Django splits declared host names as its own settings do', async () => {
  const files = {
    'requirements.txt': 'django\ngunicorn',
    'manage.py': "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')",
    'shop/wsgi.py': 'application = get_wsgi_application()',
    'shop/settings.py': "ALLOWED_HOSTS = os.environ.get('HOSTS').split(' ')",
    Dockerfile: 'FROM python\nWORKDIR /srv\nCOPY . .',
    ...compose('web: { build: ., ports: [8000], environment: { HOSTS: a.test b.test } }'),
  };
  const { services, said, doubts } = await translated(files, {}, { builder: 'stack' });
  assert.equal(services.shop.environment.HOSTS, 'a.test b.test');
  assert.ok(said.includes("ALLOWED_HOSTS = [*globals().get('ALLOWED_HOSTS', []), "));
  assert.doesNotMatch(doubts, /accepts any host/);
});

test('a worker, a one-off or a role that gains the variables of its service is named', async () => {
  const web = 'web: { build: ., ports: [80], volumes: ["d:/data"], environment: [PIN=1, A=b] }';
  for (const restart of ['always', '"no"']) {
    const job = `job: { build: ., command: node job.js, restart: ${restart}, environment: [A=b] }`;
    const { app, doubts } = await translated({ ...BUILT, ...compose(web, job) });
    assert.match(doubts, /job also gets PIN, which/);
    assert.deepEqual(app.wiring?.partlyTranslated, ['compose.yml']);
  }
  const roles = 'servers: { web: { env: { secret: [PIN] } }, job: { cmd: node job.js } }\nenv: { A: b }';
  assert.match((await translated({ ...BUILT, 'config/deploy.yml': roles })).doubts, /job also gets PIN, which/);
});
