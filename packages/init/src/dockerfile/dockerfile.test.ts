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
    stores: [{ mount: '/uploads' }],
  });
  assert.match(
    said(proposal),
    /started by shop serve.*the ports 9090, 8000, and only 8000.*may keep data in \/var\/db\/shop.db/,
  );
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
  const files = {
    'compose.yaml': compose,
    Dockerfile: 'FROM a',
    'web/package.json': '{}',
    'web/Dockerfile.prod': 'FROM b AS run\nFROM c',
  };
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
  for (const doubt of [/web at \/app is not mounted/, /ssl is not mounted/, /worker.*cache \(redis:7\)/]) {
    assert.match(JSON.stringify(proposal.doubts), doubt);
  }
});

test('a file that leads to no build is named in the refusal', () => {
  const refusal = (files: Files): string => JSON.stringify(proposeAny(factsOf(files), WISHES));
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

test('an image gets the entries of a Procfile', () => {
  const Procfile = 'web: a\nrelease: b --now\nworker: c $QUEUE';
  const files = { ...IMAGE, Procfile };
  assert.partialDeepStrictEqual(proposed(files), {
    releaseCommand: { args: ['b', '--now'] },
    processes: [{ id: 'worker', args: ['sh', '-c', 'c $QUEUE'] }],
  });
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

test('uploads do not silence the doubt about a database whose place is unknown', () => {
  const source = "require('sqlite3'); open(join(process.cwd(), 'app.db'));\nmulter({ dest: 'uploads/' })";
  const files = { ...NODE, Dockerfile: 'FROM a\nWORKDIR /app', 'data.js': source };
  assert.match(doubtsOf(files), /may keep data in .app.uploads, app.db/);
  assert.doesNotMatch(doubtsOf({ ...files, ...IMAGE }), /app.db/);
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

test('data outside every volume gets no store, but a question and a trial', () => {
  for (const [files, place] of [
    [django(sqliteAt("os.environ['DB_FILE']")), 'db.sqlite3'],
    [django(sqliteAt("BASE_DIR / 'var' / 'db.sqlite3'")), '/app/var/db.sqlite3'],
    [{ ...IMAGE, ...NODE, 'upload.js': "multer({ dest: 'uploads/' })" }, '/app/uploads'],
    [{ Dockerfile: `${IMAGE.Dockerfile}\nENV UPLOADS_DIR=/files` }, '/files'],
  ] as const) {
    const { stores, variables, untried, doubts } = proposed(files);
    assert.deepEqual(
      [stores.length, variables, untried],
      [1, [], `it may keep data in ${place}, which no volume holds`],
    );
    assert.ok(doubts.some(({ what, isUnsafe }) => isUnsafe && what.includes(place)));
  }
  const Dockerfile = `${IMAGE.Dockerfile}\nENV DB_FILE=/data/a.db`;
  assert.equal(proposed({ ...django(sqliteAt("os.environ['DB_FILE']")), Dockerfile }).untried, undefined);
});

test('a key or a password with a default in the code is required, or left to a trial that can see it', () => {
  const code = { 'server.js': 'process.env.JWT_SECRET || "a"; process.env.ADMIN_PASSWORD || "admin"' };
  const node = proposed({ ...IMAGE, ...code });
  assert.deepEqual([node.variables, node.asked?.map(({ name }) => name)], [[], ['JWT_SECRET', 'ADMIN_PASSWORD']]);
  const tried = proposed({ ...django("SECRET_KEY = os.environ.get('SECRET_KEY', 'a')"), 'requirements.txt': 'django' });
  assert.deepEqual([tried.variables, tried.asked], [[], []]);
  assert.match(tried.untried ?? '', /SECRET_KEY/);
  assert.match(doubtsOf(django("SECRET_KEY = 'a'")), /turns DEBUG on.*holds a secret key/);
});

test('a migration that the image does not run is a question, and its data is backed up', () => {
  const of = (command: string) =>
    proposed({ ...django(sqliteAt("os.environ['DB_FILE']")), Dockerfile: `FROM python\nVOLUME /data\nCMD ${command}` });
  const plain = of('gunicorn shop.wsgi');
  assert.deepEqual([plain.releaseCommand, plain.migrations], [undefined, 'own']);
  assert.match(said(plain), /does it need python3 manage.py migrate/);
  assert.doesNotMatch(said(of('python manage.py migrate && gunicorn shop.wsgi')), /does it need python3/);
});
