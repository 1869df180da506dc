import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Facts } from '../facts.ts';
import type { Proposal, Wishes } from '../model.ts';
import { proposeAny } from '../propose.ts';
import { readSources } from '../read-sources.ts';
import { declaredOf } from './index.ts';

type Files = Readonly<Record<string, string>>;

const WISHES: Wishes = { target: 'shop', health: null, tcp: false, stores: [], embedded: false, start: [] };
const NODE: Files = { 'package.json': '{"scripts":{"start":"node server.js"}}', 'server.js': 'app.listen(3000)' };
const STACK = { builder: 'stack' } as const;
const IMAGE = 'FROM node\nWORKDIR /srv\nCOPY . .\nEXPOSE 3000\nCMD ["node", "/srv/server.js"]\n';

async function factsOf(files: Files): Promise<Facts> {
  const tracked = Object.keys(files);
  const read = (path: string, limitBytes: number) => {
    const bytes = Buffer.from(files[path] ?? '');
    return Promise.resolve(bytes.length > limitBytes ? null : bytes);
  };
  const executable = tracked.filter((path) => files[path]?.startsWith('#!'));
  return {
    repository: '/srv/shop',
    prefix: '',
    commit: 'a'.repeat(40),
    ref: 'refs/heads/main',
    remote: null,
    tracked,
    untracked: [],
    programs: {},
    network: [],
    controlGroups: true,
    ...(await readSources({ prefix: '', tracked, executable, everything: () => Promise.resolve(tracked), read })),
    engine: { socket: '/run/engine.sock', answers: true },
  };
}

async function proposed(files: Files, wishes: Partial<Wishes> = {}): Promise<Proposal> {
  const answer = proposeAny(await factsOf(files), { ...WISHES, ...wishes });
  assert.ok(answer.ok && answer.value.kind !== 'static', JSON.stringify(answer));
  return answer.value;
}

const doubtsOf = ({ doubts }: Pick<Proposal, 'doubts'>): string => doubts.map(({ what }) => what).join('\n');

/** The declarations without their sources. */
async function declared(files: Files) {
  const all = declaredOf(await factsOf(files));
  return {
    start: all.start?.value,
    release: all.releaseCommand?.value,
    processes: all.processes.map(({ name, value }) => `${name}: ${value}`),
    port: all.port?.value,
    health: all.healthPath?.value,
    volumes: all.volumes.map(({ value }) => value),
    variables: all.variables.map(
      ({ name, value, isGenerated, isRequired }) =>
        `${name}=${isGenerated ? 'random' : (value ?? (isRequired ? '?' : ''))}`,
    ),
    servers: all.servers.map(({ value }) => value),
    doubts: doubtsOf(all),
  };
}

const PLATFORMS: Files = {
  'config/deploy.yml': `<% require "dotenv" %>
servers:
  web: [<%= ENV["HOST"] %>]
  worker: { hosts: [192.0.2.1], cmd: node /srv/worker.js }
proxy: { app_port: 4000, healthcheck: { path: /ready } }
env:
  clear: { MODE: live, REDIS_URL: "redis://shop-cache:6379" }
volumes: ["files:/srv/files"]
accessories:
  cache: { image: "valkey/valkey:8" }
`,
  'fly.toml': `[env]
MODE = "live"
[processes]
app = "node server.js"
worker = "node /srv/worker.js"
[mounts]
destination = "/srv/files"
[http_service]
internal_port = 4000
[[http_service.checks]]
path = "/ready"
`,
  'compose.yaml': `services:
  web:
    image: acme/shop
    ports: ["80:4000"]
    environment: [MODE=live]
    volumes: ["/var/shop:/srv/files", "modules:/srv/node_modules"]
    healthcheck: { test: "curl -f localhost:4000/ready" }
  worker: { image: acme/shop, command: "sh -c './wait-for db:5432 -- node /srv/worker.js'" }
`,
};

for (const [file, text] of Object.entries(PLATFORMS)) {
  test(`${file} is carried over, to a stack and to an image, also as Windows saves it`, async () => {
    for (const saved of [text, `\uFEFF${text.replaceAll('\n', '\r\n')}`]) {
      const files = { ...NODE, Dockerfile: IMAGE, [file]: saved };
      assert.partialDeepStrictEqual(await declared(files), {
        processes: ['worker: node ./worker.js'],
        port: 4_000,
        health: '/ready',
        variables: ['MODE=live'],
      });
      assert.deepEqual((await declared(files)).volumes, ['files']);
      assert.partialDeepStrictEqual((await proposed(files, STACK)).health, { path: '/ready', status: [200, 302] });
      assert.deepEqual((await proposed(files, { ...STACK, health: '/up' })).health, { kind: 'http', path: '/up' });
      assert.partialDeepStrictEqual(await proposed(files), {
        image: { port: 4_000 },
        health: { path: '/ready' },
        stores: [{ mount: '/srv/files' }],
        processes: [{ id: 'worker', args: ['node', '/srv/worker.js'] }],
      });
    }
  });
}

test('what is not carried over is said, and so is a second deployment', async () => {
  const proposal = await proposed({ ...NODE, Dockerfile: IMAGE, ...PLATFORMS });
  assert.match(doubtsOf(proposal), /deploy.yml also has cache \(valkey/);
  assert.match(doubtsOf(proposal), /is config.deploy.yml the deployment.*not fly.toml, compose.yaml/);
  assert.partialDeepStrictEqual(proposal.asked, [{ name: 'REDIS_URL' }]);
});

test('render.yaml, app.json and an example give commands and variables', async () => {
  const render = `databases: [{ name: main }]
services:
  - { type: cron, name: tidy, startCommand: node tidy.js }
  - type: web
    name: shop
    startCommand: node server.js
    preDeployCommand: node migrate.js
    disk: { mountPath: /opt/render/project/src/uploads }
    envVars: [{ key: SALT, generateValue: true }, { key: MAIL, sync: false }, { fromGroup: common }]`;
  const all = await declared({
    'render.yaml': render,
    'app.json': '{"addons":["heroku-redis"],"env":{"SIZE":"4","OWNER":{},"THEME":{"required":false}}}',
    '.env.sample': '# Required\nexport DOMAIN=localhost\n# Required for mail\nSENDER=a\nDEBUG=1\nSIZE=1\n',
  });
  assert.partialDeepStrictEqual(all, { start: 'node server.js', release: 'node migrate.js', volumes: ['uploads'] });
  assert.equal(all.variables.join(' '), 'SALT=random MAIL=? SIZE=4 OWNER=? DOMAIN=? THEME= SENDER= DEBUG=');
  assert.deepEqual(all.servers, ['postgres', 'redis']);
  assert.match(all.doubts, /node tidy.js on a schedule/);
});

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

test("the migration of an entry script is a stack's release command, and stays in an image", async () => {
  const files = {
    ...NODE,
    Dockerfile: `${IMAGE}VOLUME /srv/data\nENV DATA=/srv/data PATH=/a\nENTRYPOINT ["tini", "--", "/usr/bin/enter"]`,
    'docker/enter': '#!/bin/sh\nchown -R app /srv\nnpm run migrate\nnode seed.js\nnode warm.js\nexec gosu app "$@"\n',
  };
  const all = await declared(files);
  assert.deepEqual(
    [all.start, all.release, all.variables],
    ['node ./server.js', 'npm run migrate && node seed.js', ['DATA=./data']],
  );
  assert.match(all.doubts, /docker.enter also runs node warm.js,/);
  assert.equal((await proposed(files)).releaseCommand, undefined);
});

test("a package's script is the release command only if it migrates for a server", async () => {
  const releaseOf = async (scripts: Files) => (await declared({ 'package.json': JSON.stringify({ scripts }) })).release;
  assert.equal(await releaseOf({ 'db:migrate': 'node tools/up.js' }), 'npm run db:migrate');
  assert.equal(await releaseOf({ migrate: 'prisma migrate dev', 'db:migrate': 'prisma migrate reset' }), undefined);
  assert.equal(await releaseOf({ migrate: 'node up.js', premigrate: 'npm run build' }), undefined);
  assert.equal(await releaseOf({ migrate: 'node up.js', start: 'npm run migrate && node .' }), undefined);
});

test("a Dockerfile is found in any folder and by a name that a file gives, but not another program's", async () => {
  for (const path of ['scripts/Dockerfile', 'packaging/docker/alpine/Dockerfile', 'docker/default.Dockerfile']) {
    const { image } = await proposed({ ...NODE, [path]: IMAGE, 'Dockerfile.dev': IMAGE, 'e2e/Dockerfile': IMAGE });
    assert.partialDeepStrictEqual(image, { dockerfile: path, context: '.' });
  }
  const named = await proposed({ ...NODE, 'ops/image': IMAGE, 'fly.toml': '[build]\ndockerfile = "/ops/image"' });
  assert.equal(named.image?.dockerfile, 'ops/image');
  assert.equal((await proposed({ ...NODE, 'ui/Dockerfile': IMAGE, 'ui/package.json': '{}' })).kind, 'node');
});

test('a stage for development is passed over', async () => {
  const Dockerfile = 'FROM node AS base\nFROM base AS live\nCMD node .\nFROM base AS dev\nCMD node .';
  assert.equal((await proposed({ Dockerfile })).image?.stage, 'live');
});

test('a Dockerfile that gives no image for a server is named, and the stack is taken', async () => {
  const doubling = `FROM node\nENV A=a\n${'ENV A=$A$A\n'.repeat(40)}`;
  for (const [Dockerfile, why] of [
    ['FROM node\nARG OUT=dist/*.js\nCOPY $OUT .', /copies dist, which is not in Git/],
    ['FROM node\nCMD npm run dev', /is for development/],
    ['ARG TAG\nFROM node:$TAG', /Dockerfile:2: node:\$TAG/],
    [`FROM node\nCMD node ${'a '.repeat(100_000)}`, /Dockerfile:2: its command is longer/],
    [doubling, /Dockerfile:19: its variables expand to more/],
  ] as const) {
    const proposal = await proposed({ ...NODE, Dockerfile });
    assert.equal(proposal.kind, 'node');
    assert.match(doubtsOf(proposal), why);
  }
});

test('an image that runs its Procfile gets no further processes', async () => {
  const files = { Dockerfile: 'FROM ruby\nCMD ["bin/boot"]', Procfile: 'web: a\nworker: bin/jobs' };
  assert.equal((await proposed(files)).processes.length, 1);
  assert.deepEqual((await proposed({ ...files, 'bin/boot': '#!/bin/ruby\nrun("Procfile")' })).processes, []);
});

test('a file that is malformed or too large is named', async () => {
  const levels = Array.from({ length: 9 }, (_, at) => `a${at + 1}: &a${at + 1} [${`*a${at},`.repeat(9)}]`);
  const merges = Array.from({ length: 30 }, (_, at) => `a${at + 1}: &a${at + 1} { <<: [*a${at}, *a${at}] }`);
  for (const [file, text] of [
    ['Procfile', `web: node server.js ${'a '.repeat(100_000)}`],
    ['src/main/resources/application.yml', `a0: &a0 x\n${levels.join('\n')}`],
    ['compose.yml', `a0: &a0 { x: 1 }\n${merges.join('\n')}`],
    ['render.yaml', '['.repeat(50_000)],
    ['config/deploy.yml', 'a: &a [*a]'],
    ['fly.toml', '[mounts]\ndestination = 1'],
    ['app.json', '{'],
    ['.env.example', '#'.repeat(300_000)],
  ] as const) {
    assert.match(doubtsOf(await proposed({ ...NODE, [file]: text })), new RegExp(`${file} is not used: \\w`));
  }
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

const composed = (lines: string, more: Files = {}): Files => ({
  ...NODE,
  Dockerfile: IMAGE,
  'compose.yml': `services:\n  web:\n    build: .\n    ${lines}\n`,
  ...more,
});
const namesOf = (all: readonly { readonly name: string }[] = []): string => all.map(({ name }) => name).join(' ');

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

test('a variable that only an entry script writes into a file is not given, and a lost key is unsafe', async () => {
  const { variables, doubts } = await proposed(
    {
      ...NODE,
      Dockerfile: 'FROM node\nENV SECRET_KEY=a SIZE=1\nENTRYPOINT ["/entry.sh"]',
      'entry.sh': '#!/bin/sh\ncat <<END >/etc/app.cfg\nkey = $SECRET_KEY\nEND\nexec node server.js',
    },
    STACK,
  );
  assert.match(namesOf(variables), /^(?!.*SECRET_KEY).*SIZE/);
  assert.match(doubtsOf({ doubts: doubts.filter(({ isUnsafe }) => isUnsafe) }), /only entry.sh reads SECRET_KEY;/);
});

test('each volume is a store, scratch or a doubt, and a URL into one leads to its store', async () => {
  const files = composed(
    'volumes: [a:/srv/data, b:/srv/logs, c:/media, ./.env:/srv/.env]\n    environment: [DB=sqlite:////srv/data/a.db]',
  );
  const [stack, image] = [await proposed(files, STACK), await proposed(files)];
  assert.deepEqual([stack.stores.map(({ mount }) => mount), stack.service.scratch], [['data'], ['logs']]);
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

test('a script of HEALTHCHECK declares the path', async () => {
  const files = { Dockerfile: `${IMAGE}HEALTHCHECK CMD /check.sh`, 'check.sh': 'wget -q http://$ADDRESS:$PORT/alive' };
  assert.equal((await declared(files)).health, '/alive');
});

test('a service that runs once is no worker, and what is not followed is said', async () => {
  const all = await declared(composed('extends: base\n  setup: { build: ., command: node setup.js, restart: no }'));
  assert.deepEqual(all.processes, []);
  assert.match(all.doubts, /the extends of compose.yml is not followed\n.*node setup.js once/);
  const kamal = await declared({ 'config/deploy.yml': 'service: shop', 'config/deploy.live.yml': '' });
  assert.match(kamal.doubts, /the destination config\/deploy.live.yml is not followed/);
});

test('among variants, one with a database that Idunn provides is taken', async () => {
  const variant = (image: string): string => `services: { web: { image: shop }, db: { image: ${image} } }`;
  const all = await declared({ 'compose.mysql.yml': variant('mysql'), 'examples/postgres.yml': variant('postgres') });
  assert.deepEqual(all.servers, ['postgres']);
});

const entered = (script: string): Files => ({
  Dockerfile: `${IMAGE}CMD ["./run.sh"]`,
  'run.sh': `#!/bin/sh\n${script}`,
});

test('workers of uWSGI, supervisord and an entry script are processes, unless a condition guards them', async () => {
  const workers = async (script: string, files: Files = {}) =>
    (await declared({ ...entered(script), ...files })).processes;
  assert.deepEqual(await workers('node jobs.js &\nif a; then\n  node b.js &\nfi\nexec node server.js'), [
    'jobs: node jobs.js',
  ]);
  const ini = 'attach-daemon = ./manage.py send --loop\nif-env = A\nattach-daemon = ./manage.py mail\nendif =';
  assert.deepEqual(await workers('exec uwsgi uwsgi.ini', { 'uwsgi.ini': ini }), ['send: ./manage.py send --loop']);
  const conf = '[program:a]\ncommand=node server.js\n[program:b]\ncommand=celery -A shop worker';
  assert.deepEqual(await workers('exec supervisord -c /etc/supervisord.conf', { 'ops/supervisord.conf': conf }), [
    'worker: celery -A shop worker',
  ]);
});

test("an entry script's arguments for the server are named", async () => {
  assert.match((await declared(entered('set -- --fast "$@"\nexec node server.js "$@"'))).doubts, /server with --fast,/);
});

test('a package.json of tools does not hide the server', async () => {
  const java = { 'pom.xml': '<artifactId>spring-boot-maven-plugin</artifactId>', 'tool.js': '' };
  const Dockerfile = 'FROM maven\nCMD ["java", "-jar", "/shop.jar"]';
  for (const files of [{ 'package.json': '{"main":"tool.js"}' }, { ...NODE, Dockerfile }]) {
    assert.equal((await proposed({ ...java, ...files }, STACK)).service.interpreter, 'java');
  }
});

test('a compound start is rewritten whole, without what the release command runs', async () => {
  const go = {
    'go.mod': 'module a/shop',
    'cmd/main.go': 'package main',
    Procfile: 'web: bin/shop migrate && bin/shop',
  };
  const lineOf = ({ service }: Proposal) => service.interpreterArgs?.[1];
  assert.equal(lineOf(await proposed(go)), './out/program migrate && exec ./out/program');
  const Dockerfile = 'FROM golang\nCMD ./shop migrate && ./shop';
  const released = await proposed({ ...go, Dockerfile }, { ...STACK, postgres: true });
  assert.deepEqual([lineOf(released), released.releaseCommand?.args], ['exec ./out/program', ['migrate']]);
  assert.doesNotMatch(JSON.stringify(released), /Dockerfile says|node server/);
});

test('Django is found behind a script, and without a default for its settings', async () => {
  const proposal = await proposed({
    Procfile: 'web: bash web.sh',
    'web.sh': '#!/bin/bash\npython manage.py migrate\ngunicorn shop.wsgi',
    'requirements.txt': 'django\ngunicorn',
    'manage.py': '',
    'shop/settings/__init__.py': '',
    'shop/settings/base.py': 'DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "data/db"}}',
  });
  assert.match(JSON.stringify(proposal.steps), /from shop.settings.base import/);
  assert.match(proposal.service.interpreterArgs?.[1] ?? '', /^exec .*gunicorn shop.wsgi --bind/);
});

test("a Python package is not the app's folder", async () => {
  const shop = { 'shop/__init__.py': '', 'shop/manage.py': 'import click', 'shop/wsgi.py': 'app = Flask(__name__)' };
  assert.equal((await proposed({ ...shop, 'requirements.txt': 'flask' })).args.at(-1), 'shop.wsgi:app');
});

test("Rails migrates in the app's directory, and a database that ERB chooses is not invented", async () => {
  const rails = {
    'bin/rails': '',
    Gemfile: '',
    Dockerfile: 'FROM ruby\nWORKDIR /app\nCOPY . .\nWORKDIR /data\nCMD puma',
  };
  const sqlite = '  adapter: sqlite3\n  database: storage/a.db\n';
  const plain = await proposed(
    { ...rails, 'config/database.yml': `production:\n${sqlite}` },
    { builder: 'dockerfile' },
  );
  assert.equal(plain.releaseCommand?.args.at(-1), 'cd /app && exec bin/rails db:prepare');
  const erb = `production:\n<% if ENV['A'] %>\n  adapter: mysql2\n<% else %>\n${sqlite}<% end %>`;
  assert.match(doubtsOf(await proposed({ ...rails, 'config/database.yml': erb }, STACK)), /chooses its database/);
});
