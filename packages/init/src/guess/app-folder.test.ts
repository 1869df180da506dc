import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Proposal } from '../model.ts';
import { proposeAny } from '../propose.ts';
import { doubtsOf, type Files, startOf, variableOf } from '../testing/proposed.ts';

const answerFor = (files: Files, tests = false) =>
  proposeAny(
    {
      repository: '/srv/shop',
      prefix: '',
      commit: '0'.repeat(40),
      ref: 'refs/heads/main',
      remote: null,
      untracked: [],
      programs: {},
      network: [],
      controlGroups: true,
      tracked: Object.keys(files),
      texts: Object.entries(files).map(([path, text]) => ({ path, text })),
    },
    { target: null, health: null, tcp: false, stores: [], embedded: false, start: [], builder: 'stack', tests },
  );

function proposed(files: Files, tests = false): Proposal {
  const answer = answerFor(files, tests);
  assert.ok(answer.ok && answer.value.kind !== 'static', JSON.stringify(answer));
  return answer.value;
}

const refusal = (files: Files): string => {
  const answer = answerFor(files);
  return answer.ok ? 'proposed' : answer.refusal.reason;
};
const stepsOf = ({ steps }: Proposal): string =>
  steps.map(({ cwd = '.', argv }) => `${cwd}: ${argv.join(' ')}`).join('\n');
const json = JSON.stringify;
const LISTENS = '{endpoint-host}:{endpoint-port}';
const FASTAPI = { 'backend/requirements.txt': 'fastapi\nuvicorn', 'backend/app/main.py': 'app = FastAPI()' };
const front = (folder: string, scripts: object = { build: 'vite build', start: 'vite' }): Files => ({
  [`${folder}/package.json`]: json({ scripts, devDependencies: { vite: '7' } }),
  [`${folder}/package-lock.json`]: '{}',
});

test('the app of a uv workspace is started, and never a maintainer’s script', () => {
  const top = {
    'pyproject.toml': '[tool.uv.workspace]\nmembers = ["backend"]',
    'uv.lock': '',
    'scripts/stamp.py': 'if __name__ == "__main__": pass',
  };
  assert.match(refusal(top), /^nothing in the repository shows/);
  const app = proposed({
    ...top,
    'backend/pyproject.toml': '[project]\nname = "api"\ndependencies = ["fastapi"]\n[dependency-groups]\nprod = ["a"]',
    'backend/app/main.py': 'app = FastAPI()',
  });
  assert.match(stepsOf(app), /^\.: uv sync --frozen --package api --no-dev --group prod /);
  assert.deepEqual([app.service.path, app.service.cwd, app.artifacts[0]?.path], ['.venv/bin/uvicorn', 'backend', '.']);
  assert.equal(variableOf(app, 'PYTHONUSERBASE'), '{artifact:app}/.venv');
});

test('Django in a subfolder gets its packages and its Procfile from the top', () => {
  const app = proposed({
    Procfile: 'web: cd src && gunicorn -b 0.0.0.0:8000 shop.wsgi\nworker: python src/manage.py work',
    Pipfile: '',
    'Pipfile.lock': json({ default: { django: { version: '==5.1' }, gunicorn: { version: '==23.0.0' } } }),
    'src/manage.py': 'os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")',
    'src/shop/settings.py': '',
    'src/shop/wsgi.py': 'application = get_wsgi_application()',
  });
  assert.match(stepsOf(app), /^\.: python3 -m pip install .* django==5\.1 gunicorn==23\.0\.0\n/);
  assert.equal(startOf(app), `packages/bin/gunicorn -b ${LISTENS} shop.wsgi`);
  assert.equal(app.processes[0]?.program.path, 'src/manage.py');
});

test('of a workspace, the one server is chosen, or the one that the start script names', () => {
  const member = (name: string) => ({
    [`apps/${name}/package.json`]: json({ name, scripts: { start: 'node a.js' }, dependencies: { ms: '2' } }),
    [`apps/${name}/a.js`]: '',
  });
  const top = (start: string) => ({
    'package.json': json({ workspaces: ['apps/*'], scripts: { start }, devDependencies: { turbo: '2' } }),
    'apps/lib/package.json': json({ main: 'index.js' }),
    'apps/lib/index.js': '',
  });
  assert.equal(startOf(proposed({ ...top('turbo start'), ...member('shop') })), 'apps/shop/a.js');
  const two = { ...member('shop'), ...member('admin') };
  assert.equal(refusal({ ...top('turbo start'), ...two }), 'there are several programs in apps/shop, apps/admin');
  assert.equal(startOf(proposed({ ...top('npm start -w apps/admin'), ...two })), 'apps/admin/a.js');
});

test('a front end that nothing leads to the server is named', () => {
  const files = { ...FASTAPI, ...front('frontend') };
  assert.match(doubtsOf(proposed(files)), /nothing shows that the app serves the front end in frontend\//);
});

test('Go is built with its own tags, after its front end, and started with its subcommand', () => {
  const files = {
    ...front('web', { build: 'vite build', release: 'vite build --outDir=../server/dist' }),
    'go.mod': 'module a/shop\nrequire github.com/mattn/go-sqlite3 v1.14.0',
    'cmd/a/main.go': 'package main',
    'cmd/shopd/main.go': 'package main',
    'a_test.go': '',
    Dockerfile: 'FROM golang\nRUN go build -tags fts5 -ldflags "-X a.V=$V" -o /x ./cmd/shopd\nCMD ["/x", "serve"]',
  };
  const app = proposed(files);
  assert.match(stepsOf(app), /web: npm run release\n\.: go build -trimpath -tags fts5 -o \S+ \.\/cmd\/shopd\nweb: /);
  assert.deepEqual([startOf(app), app.buildVariables?.['CGO_ENABLED']], ['out/program serve', '1']);
  assert.match(stepsOf(proposed(files, true)), /go test/);
});

test('no server for development is started, and nothing compiles at the start', () => {
  const node = (scripts: object, devDependencies: object, files: Files = {}) => ({
    'package.json': json({ scripts, devDependencies }),
    ...files,
  });
  const project = json({ build: { outputPath: 'dist/api' }, serve: { executor: '@nx/js:node' } });
  for (const [files, start] of [
    [node({ start: 'nest start' }, { '@nestjs/cli': '11' }), 'dist/main.js'],
    [node({ start: 'nx serve' }, { nx: '21' }, { 'apps/api/project.json': project }), 'dist/api/main.js'],
    [node({ start: 'nuxt dev' }, { nuxt: '4' }), '.output/server/index.mjs'],
    [node({ start: 'ts-node-dev --respawn a.ts' }, { tsx: '4' }), 'node_modules/.bin/tsx a.ts'],
    [
      { Procfile: 'web: python app.py', 'requirements.txt': 'flask', 'app.py': 'app = Flask(__name__)\napp.run()' },
      `packages/bin/gunicorn --bind ${LISTENS} app:app`,
    ],
    [
      node({ start: 'webpack -w' }, { webpack: '5' }, { 'go.mod': 'module a', 'main.go': 'package main' }),
      'out/program',
    ],
  ] as const) {
    assert.equal(startOf(proposed(files)), start);
  }
  assert.match(refusal(node({ start: 'ng serve' }, { ng: '1' })), /"ng serve", which starts a server for development/);
  const compiled = proposed(node({ 'prestart:prod': 'tsc', 'start:prod': 'node dist/a.js' }, { typescript: '6' }));
  assert.match(`${stepsOf(compiled)} | ${startOf(compiled)}`, /^\.: npm install\n.*; tsc \| dist\/a\.js$/);
});

test('a file that only looks like a server is a suspicion', () => {
  const kindOf = (files: Files) => proposed(files).guesses.find(({ what }) => what.includes('runs a'))?.kind;
  assert.equal(kindOf({ 'app.js': '' }), 'suspected');
  assert.equal(kindOf({ 'app.js': '', 'package.json': json({ main: 'app.js' }) }), 'declared');
});

test('a build gets placeholders for secrets, and does not migrate', () => {
  const app = proposed({
    'package.json': json({ scripts: { build: 'prisma migrate deploy && next build' }, dependencies: { next: '16' } }),
    'app.json': json({ env: { MAIL_KEY: { required: true }, NEXT_PUBLIC_KEY: { required: true } } }),
  });
  assert.match(app.buildVariables?.['MAIL_KEY'] ?? '', /only-for-the-build/);
  assert.equal(app.buildVariables?.['NEXT_PUBLIC_KEY'], undefined);
  assert.match(stepsOf(app), /\$PATH" && next build$/);
});

test('Maven builds the module that runs, and Spring gets its profile for PostgreSQL', () => {
  const app = proposed({
    'pom.xml': '<modules><module>core</module><module>shop</module></modules>',
    'core/pom.xml': '',
    'shop/pom.xml': '<dependency><artifactId>spring-boot-starter-web</artifactId><artifactId>spring-boot-maven-plugin',
    'shop/src/main/resources/application-postgres.properties': 'spring.datasource.url=jdbc:postgresql://localhost/a',
  });
  assert.match(stepsOf(app), /--projects shop --also-make -DskipTests package\n\.: find shop\/target/);
  assert.deepEqual([variableOf(app, 'SPRING_PROFILES_ACTIVE'), app.postgres?.id], ['postgres', 'db']);
});

test('a Maven module may have dots in its name', () => {
  const app = proposed({
    'pom.xml': '<modules><module>org.example.shop</module></modules>',
    'org.example.shop/pom.xml': '<artifactId>spring-boot-starter-web</artifactId><artifactId>spring-boot-maven-plugin',
  });
  assert.match(stepsOf(app), /--projects org\.example\.shop --also-make/);
});

test('another language is named, though it has assets to build', () => {
  const php = { 'composer.json': '{}', 'index.html': '', 'package.json': json({ devDependencies: { vite: '7' } }) };
  assert.match(refusal(php), /written in PHP.*Dockerfile/);
});

test('a folder is ticked only if a deployment names it, and a sidecar or a hidden folder is no app', () => {
  const said = (files: Files) => proposed(files).guesses.find(({ what }) => what.startsWith('the app is in'));
  assert.equal(said(FASTAPI)?.because, 'no server was found in another folder');
  const sidecar = { ...FASTAPI, 'backend/Dockerfile': 'FROM python:3.13' };
  assert.match(refusal({ ...sidecar, Dockerfile: 'FROM nginx' }), /^nothing in the repository shows/);
  assert.match(refusal({ ...FASTAPI, Dockerfile: 'FROM php:8.4-fpm' }), /written in PHP/);
  const hidden = { 'a/.pre-view/requirements.txt': 'fastapi', 'a/.pre-view/main.py': 'app = FastAPI()' };
  assert.equal(said({ ...FASTAPI, ...hidden })?.what, 'the app is in backend/');
});

test('the server of a Procfile need not be named web', () => {
  const files = { 'a.js': '', 'b.js': '' };
  const { processes } = proposed({ ...files, Procfile: 'site: node a.js $PORT\njobs: node b.js' });
  assert.equal(processes.map(({ id }) => id).join(), 'jobs');
  assert.match(doubtsOf(proposed({ ...files, 'server.js': '', Procfile: 'jobs: node b.js' })), /no process: jobs/);
});

test('what turbo prune would copy is the repository itself', () => {
  const app = proposed({
    'package.json': json({ workspaces: ['apps/*'], scripts: { build: 'turbo run build' } }),
    'package-lock.json': '{}',
    'apps/web/package.json': json({ scripts: { start: 'node a.js' }, dependencies: { lib: '*' } }),
    'apps/lib/package.json': json({ name: 'lib', scripts: { build: 'tsc' } }),
    'apps/web/a.js': '',
    Dockerfile:
      'FROM node:22 AS a\nWORKDIR /a\nCOPY . .\nRUN npx turbo prune web --docker\nFROM node:22\nWORKDIR /a\n' +
      'COPY --from=a /a/out/json/ .\nRUN npm ci\nCOPY --from=a /a/out/full/ .\nRUN npm run build',
  });
  assert.match(stepsOf(app), /^\.: npm run build/m);
  assert.doesNotMatch(stepsOf(app), /out\/|turbo prune/);
  assert.doesNotMatch(json(app.guesses), /is built first/);
});

test('settings that an image without WORKDIR moves are moved in the release', () => {
  const Dockerfile = 'FROM golang\nCOPY a.yaml ./config/a.yaml';
  const app = proposed({ 'go.mod': 'module a', 'main.go': 'package main', 'a.yaml': '', Dockerfile });
  assert.match(stepsOf(app), /cp -R a\.yaml config\/a\.yaml/);
});

test('a workspace’s top without packages installs those of the member that it starts', () => {
  const files = {
    'package.json': json({ workspaces: ['packages/*'], scripts: { start: 'node packages/api/index.js' } }),
    'package-lock.json': '{}',
    'packages/api/package.json': json({ name: 'api', dependencies: { express: '5' } }),
    'packages/api/index.js': 'listen(process.env.PORT)',
  };
  assert.match(stepsOf(proposed(files)), /npm ci/);
});
