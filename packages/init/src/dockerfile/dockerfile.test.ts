import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Facts } from '../facts.ts';
import type { Proposal, Wishes } from '../model.ts';
import { proposeAny } from '../propose.ts';
import { bindingText } from '../write/binding.ts';
import { recipeText } from '../write/recipe.ts';

type Files = Readonly<Record<string, string>>;

const WISHES: Wishes = { target: 'shop', health: null, tcp: false, stores: [], embedded: false, start: [] };
const NODE: Files = { 'package.json': '{"scripts":{"start":"node server.js"}}', 'server.js': 'app.listen(3000)' };

const factsOf = (files: Files, answers = true): Facts => ({
  repository: '/work/shop',
  prefix: '',
  commit: 'a'.repeat(40),
  ref: 'refs/heads/main',
  remote: null,
  tracked: Object.keys(files),
  untracked: [],
  texts: Object.entries(files).map(([path, text]) => ({ path, text })),
  programs: { node: '/usr/bin/node' },
  network: [],
  controlGroups: true,
  engine: { socket: '/run/engine.sock', answers },
});

function proposed(files: Files, wishes: Partial<Wishes> = {}, answers = true): Proposal {
  const answer = proposeAny(factsOf(files, answers), { ...WISHES, ...wishes });
  assert.ok(answer.ok && answer.value.kind !== 'static', JSON.stringify(answer));
  return answer.value;
}

const said = ({ guesses, doubts }: Proposal): string => JSON.stringify([guesses, doubts]);

test('the last stage and those that it is built on say port, volumes and health', () => {
  const Containerfile = `\uFEFFARG V=3\r
FROM ghcr.io/acme/python:$V AS base\r
ENV PORT=8000 \\\r
    DATABASE_URL=sqlite:////var/db/shop.db\r
WORKDIR /app
FROM node AS assets
EXPOSE 5173
FROM base
COPY --from=assets /dist static
RUN <<EOF
EXPOSE 1
EOF
EXPOSE 9090 \${PORT}/tcp 53/udp
VOLUME ["/uploads", "/var/cache/shop"]
HEALTHCHECK --interval=5s CMD curl -f http://localhost:$PORT/ready || exit 1
CMD ["shop", "serve"]`;
  const proposal = proposed({ Containerfile });
  assert.partialDeepStrictEqual(proposal, {
    image: { dockerfile: 'Containerfile', port: 8_000, registries: ['ghcr.io', 'docker.io'] },
    health: { path: '/ready' },
    service: { scratch: ['/var/cache/shop'] },
    stores: [{ mount: '/uploads' }, { mount: '/var/db' }],
  });
  assert.match(said(proposal), /started by shop serve.*the ports 9090, 8000, and only 8000/);
  const recipe = recipeText(proposal, 'web');
  assert.match(recipe, /^image = \{ dockerfile = "web\/Containerfile", context = "web" \}$/m);
  assert.doesNotMatch(recipe, /artifact/);
  const { text } = bindingText(proposal, factsOf({}), { stateRoot: '/srv/shop', port: 80 });
  assert.match(text, /registries = \["ghcr.io", "docker.io"\][^]*driver = "container"/);
});

test('what a Dockerfile does not say is a doubt', () => {
  const proposal = proposed({ Dockerfile: 'FROM ruby\nWORKDIR /app' });
  assert.match(JSON.stringify(proposal.doubts), /nothing names its port.*no health path.*lost at each start/);
  const kept = proposed(
    { Dockerfile: 'FROM nginx\nWORKDIR /app' },
    { stores: [{ id: 'data', kind: 'files', path: 'var/up' }] },
  );
  assert.partialDeepStrictEqual(kept, { image: { port: 80 }, stores: [{ path: 'up', mount: '/app/var/up' }] });
});

test('the Dockerfile is taken if an engine answers, and init says which it took', () => {
  const files = { ...NODE, Dockerfile: 'FROM node' };
  assert.equal(proposed(files).kind, 'dockerfile');
  assert.match(
    said(proposed(files, {}, false)),
    /Dockerfile is not used.*no container engine answers at \/run\/engine/,
  );
  assert.match(said(proposed(files, { start: ['node', 'server.js'] })), /Dockerfile is not used.*start command/);
  assert.equal(proposed(files, { builder: 'stack' }).kind, 'node');
  assert.equal(proposed(files, { builder: 'dockerfile' }, false).kind, 'dockerfile');
  assert.match(said(proposed({ Dockerfile: 'FROM node' }, {}, false)), /built from Dockerfile.*Start Podman/);
});

test('of a compose file the service that is built here is proposed, and the others are named', () => {
  const compose = `x-common: &common
  environment: [MODE=live, "SIZE=\${SIZE:-4}", FROM_SHELL, API_TOKEN=abc, "REDIS_URL=redis://cache:6379"]
services:
  worker: { build: ., command: work }
  web:
    <<: *common
    build: { context: web, dockerfile: Dockerfile.prod, target: run, args: { FLAVOUR: plain } }
    command: serve --title "My shop"
    ports: ["127.0.0.1:80:3000"]
    volumes: [files:/srv/files, ./web:/app, /app/node_modules, "/etc/ssl:/ssl:ro"]
  cache: { image: "redis:7" }`;
  const files = { 'compose.yaml': compose, Dockerfile: 'FROM a', 'web/Dockerfile.prod': 'FROM b AS run\nFROM c' };
  const proposal = proposed(files);
  assert.partialDeepStrictEqual(proposal.image, {
    context: 'web',
    stage: 'run',
    args: { FLAVOUR: 'plain' },
    port: 3_000,
  });
  assert.deepEqual(proposal.args, ['serve', '--title', 'My shop']);
  assert.deepEqual(proposal.stores, [{ id: 'files', kind: 'files', path: 'files', mount: '/srv/files' }]);
  assert.deepEqual(
    proposal.variables.map(({ name, value }) => [name, value]),
    [
      ['MODE', 'live'],
      ['SIZE', '4'],
    ],
  );
  assert.deepEqual(
    proposal.asked?.map(({ name }) => name),
    ['API_TOKEN', 'REDIS_URL'],
  );
  assert.deepEqual(
    proposal.open.map(({ name }) => name),
    ['FROM_SHELL'],
  );
  for (const doubt of [/mounts .\/web/, /mounts \/etc\/ssl/, /worker.*cache \(redis:7\)/]) {
    assert.match(JSON.stringify(proposal.doubts), doubt);
  }
});

test('a file that leads to no build is named in the refusal', () => {
  const refusal = (files: Files): string => JSON.stringify(proposeAny(factsOf(files), WISHES));
  const wiki = 'services:\n  web:\n    image: example.org/wiki:2\n';
  assert.match(refusal({ 'docker-compose.yml': wiki }), /ready image of docker-compose.yml.*FROM example.org\/wiki:2/);
  assert.match(refusal({ 'compose.yml': 'services: [' }), /compose.yml is not used: .*line 1/);
  assert.match(refusal({ Dockerfile: 'FROM a\nCOPPY b' }), /Dockerfile:2: COPPY is no instruction/);
});

const IMAGE = { Dockerfile: 'FROM a\nWORKDIR /app\nVOLUME /data' };
const django = (settings: string): Files => ({
  ...IMAGE,
  'manage.py': "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')",
  'shop/settings.py': `BASE_DIR = Path(__file__).resolve().parent.parent\nDEBUG = True\n${settings}`,
});
const sqliteAt = (name: string): string =>
  `DATABASES = {'default': {'ENGINE': 'django.db.backends.sqlite3', 'NAME': ${name}}}`;
const doubtsOf = (files: Files): string => JSON.stringify(proposed(files).doubts);

test('Django in an image keeps its own settings, and gets only the variables that they read', () => {
  const plain = django(`SECRET_KEY = 'django-insecure-a'\nALLOWED_HOSTS = []`);
  assert.deepEqual(proposed(plain).variables, []);
  assert.match(doubtsOf(plain), /turns DEBUG on/);
  const { variables } = proposed(django("SECRET_KEY = os.environ['KEY']"));
  assert.partialDeepStrictEqual(variables, [{ name: 'KEY', isGenerated: true }]);
});

test('a SQLite file of an image is kept by its variable or its directory, or is said to be lost', () => {
  const byVariable = proposed(django(sqliteAt("os.environ['DB_FILE']")));
  assert.partialDeepStrictEqual(byVariable, {
    stores: [
      { id: 'data', kind: 'sqlite' },
      { id: 'data-2', mount: '/data' },
    ],
    variables: [{ name: 'DB_FILE', value: { slot: 'state-path:data' } }],
  });
  const inDirectory = django(sqliteAt("BASE_DIR / 'var' / 'db.sqlite3'"));
  assert.partialDeepStrictEqual(proposed(inDirectory).stores, [{ mount: '/data' }, { mount: '/app/var' }]);
  assert.doesNotMatch(doubtsOf(inDirectory), /is lost/);
  assert.match(doubtsOf({ ...inDirectory, 'var/code.py': '' }), /var.db.sqlite3 lies among/);
  assert.match(doubtsOf(django(sqliteAt("BASE_DIR / 'db.sqlite3'"))), /db.sqlite3 lies among/);
});

test('an image gets the release command of its framework, unless it migrates by itself', () => {
  const withCommand = (command: string): Proposal =>
    proposed({ ...django(sqliteAt("os.environ['DB_FILE']")), Dockerfile: `FROM python\nCMD ${command}` });
  const migrate = ['python3', 'manage.py', 'migrate', '--noinput'];
  const plain = withCommand('gunicorn shop.wsgi');
  assert.match(recipeText(plain, ''), /\[release_command\]\nargs = \["python3", "manage.py", "migrate", "--noinput"\]/);
  assert.deepEqual(withCommand('uv run gunicorn shop.wsgi').releaseCommand?.args, ['uv', 'run', ...migrate]);
  const own = withCommand('python manage.py migrate && gunicorn shop.wsgi');
  assert.deepEqual([own.releaseCommand, own.migrations], [undefined, 'own']);
});

test('a tool that the Dockerfile may have pruned is a doubt, and the state is backed up', () => {
  const prisma = (install: string): Proposal =>
    proposed({
      Dockerfile: `FROM node\nRUN ${install}\nCMD node server.js`,
      'package.json': '{"devDependencies":{"prisma":"6"}}',
      'prisma/schema.prisma': 'datasource db {\n  provider = "sqlite"\n  url = env("DATABASE_URL")\n}',
      'prisma/migrations/1/migration.sql': '',
    });
  assert.deepEqual(prisma('npm ci').releaseCommand?.args.slice(-2), ['migrate', 'deploy']);
  const pruned = prisma('npm ci --omit=dev');
  assert.deepEqual([pruned.releaseCommand, pruned.migrations], [undefined, 'own']);
  assert.match(said(pruned), /migrate deploy does not run: after --omit=dev/);
});

test('an image gets the entries of a Procfile', () => {
  const Procfile = 'web: a\nrelease: b --now\nworker: c $QUEUE';
  const files = { ...IMAGE, Procfile };
  assert.partialDeepStrictEqual(proposed(files), {
    releaseCommand: { args: ['b', '--now'] },
    processes: [{ id: 'worker', args: ['sh', '-c', 'c $QUEUE'] }],
  });
});

test('a compose file for development gives its port and volumes, but no command and no variables', () => {
  for (const sign of ['command: npm run dev', 'command: serve, environment: [NODE_ENV=development]']) {
    const compose = `services: { web: { build: ., ports: [3000], volumes: ["up:/up"], ${sign} } }`;
    const proposal = proposed({ Dockerfile: 'FROM a', 'compose.yaml': compose });
    assert.deepEqual([proposal.args, proposal.variables], [[], []]);
    assert.partialDeepStrictEqual(proposal, { image: { port: 3_000 }, stores: [{ mount: '/up' }] });
    assert.match(said(proposal), /compose.yaml is for development/);
  }
});

test('a health check that speaks no HTTP names the port, and becomes the probe command', () => {
  const proposal = proposed({ Dockerfile: 'FROM a\nHEALTHCHECK CMD nc -z localhost:8000' });
  assert.partialDeepStrictEqual(proposal, { image: { port: 8_000 }, health: { kind: 'command', protocol: 'http' } });
  const Dockerfile = 'FROM a\nHEALTHCHECK --interval=5s CMD ["pg_isready", "-q"]';
  const healthOf = (check: string) =>
    proposed({ Dockerfile, 'compose.yaml': `services:\n  db:\n    build: .\n    healthcheck: ${check}` }, { tcp: true })
      .health;
  const command = (...argv: readonly string[]) => ({ kind: 'command', argv, protocol: 'tcp' });
  assert.deepEqual(healthOf('{}'), command('pg_isready', '-q'));
  assert.deepEqual(healthOf('{ test: [CMD, redis-cli, ping] }'), command('redis-cli', 'ping'));
  assert.deepEqual(healthOf('{ test: "ready $$USER" }'), command('/bin/sh', '-c', 'ready $USER'));
  for (const unusable of ['{ test: "ready $USER" }', '{ test: [NONE] }', '{ disable: true }']) {
    assert.deepEqual(healthOf(unusable), { kind: 'tcp' });
  }
});

test('a directory that the program of an image stores uploads in is kept', () => {
  const { stores } = proposed({ ...IMAGE, ...NODE, 'upload.js': "multer({ dest: 'uploads/' })" });
  assert.partialDeepStrictEqual(stores, [{ mount: '/data' }, { mount: '/app/uploads' }]);
});

test('kept uploads do not silence the doubt about a database whose place is unknown', () => {
  const source = "require('sqlite3'); open(join(process.cwd(), 'app.db'));\nmulter({ dest: 'uploads/' })";
  const files = { ...NODE, Dockerfile: 'FROM a\nWORKDIR /app', 'data.js': source };
  assert.match(doubtsOf(files), /nothing shows where its SQLite file app.db lies/);
  assert.doesNotMatch(doubtsOf({ ...files, ...IMAGE }), /SQLite/);
});

test('a command that turns development off is for production', () => {
  const compose = 'services: { web: { build: ., command: uv run --no-dev serve } }';
  const { args } = proposed({ Dockerfile: 'FROM a', 'compose.yaml': compose });
  assert.deepEqual(args, ['uv', 'run', '--no-dev', 'serve']);
});

test('the PostgreSQL of a compose file becomes the store, and a server elsewhere does not', () => {
  const at = (host: string) =>
    proposed({
      Dockerfile: 'FROM node\nEXPOSE 3000',
      'package.json': '{"dependencies":{"pg":"8"}}',
      'server.js': 'process.env.DATABASE_URL',
      'compose.yaml': `services:
        db: { image: "postgres:17" }
        web: { build: ., environment: { DATABASE_URL: "postgres://a.b:c@${host}/shop" } }`,
    });
  assert.deepEqual([at('db').postgres, at('db').open], [{ id: 'db', overlap: true }, []]);
  assert.doesNotMatch(JSON.stringify(at('db').doubts), /postgres|DATABASE_URL|volume/i);
  assert.equal(at('db.example.com').postgres, undefined);
});

test('an image gets its root only if its start cannot do without', () => {
  const needsRoot = (script: string, more = ''): boolean => {
    const Dockerfile = `FROM a\nCOPY enter.sh /\nEXPOSE 80\n${more}ENTRYPOINT ["/enter.sh"]`;
    return proposed({ Dockerfile, 'enter.sh': `#!/bin/sh\n${script}\n` }).image?.needsRoot === true;
  };
  assert.ok(needsRoot('chown -R app /data\nexec gosu app serve'));
  assert.ok(!needsRoot('exec gosu app serve', 'USER app\n'));
  assert.ok(!needsRoot('if [ "$(id -u)" = 0 ]; then exec gosu app serve; fi\nexec serve'));
  assert.ok(!needsRoot('# no gosu here\nchown app /data || true\nexec serve'));
});
