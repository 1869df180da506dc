import assert from 'node:assert/strict';
import { test } from 'node:test';
import { doubtsOf, type Files, proposedFor, variableOf } from '../testing/proposed.ts';

const json = JSON.stringify;
const GO = { 'go.mod': 'module a', 'main.go': 'package main' };
const FLASK = { 'requirements.txt': 'flask\ngunicorn', 'app.py': 'app = Flask(__name__)' };
const TOOLING = json({ scripts: { build: 'vite build' }, devDependencies: { vite: '7' } });
const UI = 'FROM node AS ui\nWORKDIR /ui\nCOPY web .\nRUN npm ci && MODE=spa npm run generate\n';

const of = (files: Files, Dockerfile: string) => proposedFor({ ...files, Dockerfile });
const stepsOf = (files: Files, Dockerfile: string): string[] =>
  of(files, Dockerfile)
    .steps.filter(({ id }) => !id.includes('prune'))
    .map(({ cwd = '.', argv }) => `${cwd}: ${argv.join(' ').replace('sh -c ', '')}`);

test('a front end is built as its stage says, and its output goes where the last stage puts it', () => {
  const last = 'FROM python\nWORKDIR /srv\nCOPY --from=ui /ui/dist public\nCOPY . .\nRUN mv public/a.html views';
  assert.deepEqual(stepsOf({ ...FLASK, 'web/package.json': TOOLING }, UI + last).slice(0, 4), [
    'web: npm ci',
    'web: export MODE=spa; npm run generate',
    '.: mkdir -p public && cp -R web/dist/. public',
    '.: mv public/a.html views',
  ]);
});

test('an output outside the app is found by its variable, or else named', () => {
  const files = { ...FLASK, 'web/package.json': TOOLING };
  const last = `${UI}FROM python\nCOPY . /app\nCOPY --from=ui /ui/dist /spa\n`;
  assert.equal(variableOf(of(files, `${last}ENV PAGES=/spa`), 'PAGES'), '{artifact:app}/web/dist');
  assert.match(doubtsOf(of(files, last)), /not carried over: COPY web\/dist \/spa/);
});

test('Go gets its variables, flags and renamed files, and committed assets are not built', () => {
  const Dockerfile = [
    'FROM golang AS go\nWORKDIR /src\nCOPY . .\nRUN go generate ./... && GOOS=linux A=1 go build -tags a -o x main.go',
    'RUN mkdir /out && cp x /out/ && cp default.yml /out/config.yml\nFROM scratch\nWORKDIR /app\nCOPY --from=go /out .',
  ].join('\n');
  assert.deepEqual(stepsOf({ ...GO, 'default.yml': '', 'package.json': TOOLING }, Dockerfile), [
    '.: go generate ./...',
    '.: export A=1; go build -trimpath -tags a -o out/program .',
    '.: cp -R default.yml config.yml',
  ]);
});

test('plain targets of a Makefile are written out, and others run by make', () => {
  const Makefile = 'ui: texts\n\t@node pack.js\ntexts:\n\tnode texts.js\nother:\n\t$(PACK)\n';
  const steps = stepsOf({ ...GO, Makefile }, 'FROM golang\nCOPY . /a\nRUN cd /a && make ui && make other');
  assert.deepEqual(steps.slice(0, 3), ['.: node texts.js', '.: node pack.js', '.: make other']);
});

test('a Node server keeps one install, and gets the build of the branch that runs', () => {
  const scripts = { start: 'node a.js', build: 'tsc' };
  const files = { 'package.json': json({ scripts, devDependencies: { a: '1' } }), 'package-lock.json': '', 'a.js': '' };
  const Dockerfile = [
    'FROM node\nWORKDIR /a\nCOPY . .\nRUN npm ci --force && npm ci --omit=dev && npm test',
    'RUN if [ "$DOCS" = 1 ]; then npm run build:docs; else npm run build:app; fi',
  ].join('\n');
  assert.deepEqual(stepsOf(files, Dockerfile), ['.: npm ci --force', '.: npm run build:app']);
});

test('a package tool may name its folder, and a copy after a download may fail', () => {
  const Dockerfile = 'FROM node\nCOPY . .\nRUN npm ci --prefix=web && wget a && cp a b';
  const steps = stepsOf({ ...GO, 'web/package.json': TOOLING }, Dockerfile);
  assert.deepEqual(steps.slice(0, 2), ['web: npm ci', '.: cp a b || true']);
});

test('Django’s commands keep their order around collectstatic, and Maven gets its profile', () => {
  const django = {
    'requirements.txt': 'django',
    'manage.py': '',
    'a/wsgi.py': "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'a.settings')\napp = get_wsgi_application()",
    'a/settings.py': "APPS = ['django.contrib.staticfiles']",
  };
  const run = 'RUN uv run manage.py texts && python manage.py collectstatic && ./manage.py compress';
  const steps = stepsOf(django, `FROM python\nWORKDIR /a\nCOPY . .\n${run}`).join('\n');
  assert.match(steps, /idunn_settings.*\n.*manage.py texts\n.*collectstatic --noinput\n.*manage.py compress$/s);
  const maven = { 'pom.xml': '<artifactId>spring-boot-maven-plugin' };
  assert.match(stepsOf(maven, 'FROM maven\nCOPY . .\nRUN ./mvnw clean package -P prod')[0] ?? '', /^\.: mvn -Pprod --/);
});

test('what is left out is named, with the system packages of the last stage', () => {
  const Dockerfile = 'FROM a AS b\nRUN apk add gcc\nFROM a\nCOPY --from=b /x /x\nRUN apk add -U vips && curl a | sh';
  assert.match(doubtsOf(of(GO, Dockerfile)), /not carried over: curl a \| sh\n.*system packages.*: vips$/m);
});

test('without a Dockerfile, heroku-postbuild is declared, and a usual script only suspected', () => {
  const kindOf = (script: string) =>
    proposedFor({ ...GO, 'package.json': json({ scripts: { [script]: 'vite build' } }) }).guesses.find(({ what }) =>
      what.includes('assets are built'),
    )?.kind;
  assert.deepEqual([kindOf('heroku-postbuild'), kindOf('build')], ['declared', 'suspected']);
});

test('a new program has the home of a trial, and an adopted one keeps its own', () => {
  const homes = [of(FLASK, 'FROM python\nCOPY . .'), proposedFor(FLASK), proposedFor(FLASK, { asItIs: true })];
  assert.deepEqual(
    homes.map((one) => variableOf(one, 'HOME')),
    ['/idunn-home', '/idunn-home', undefined],
  );
});

test('a local address that the build writes into the pages is said', () => {
  const said = (setting: string): string =>
    doubtsOf(
      of(
        { ...FLASK, 'web/package.json': TOOLING },
        `${UI.replace('MODE=spa', setting)}FROM python\nCOPY . .\nCOPY --from=ui /ui/dist public`,
      ),
    );
  assert.match(said('VITE_API=http://localhost:8400/api'), /cannot reach: VITE_API=http:\/\/localhost:8400\/api$/m);
  assert.doesNotMatch(said('VITE_API=/api'), /cannot reach/);
});

test('a pattern copies its files, and a manifest at the top of an image makes no project of the rest', () => {
  const files = { ...FLASK, 'icons/a-16.png': '', 'tasks.conf': '' };
  const Dockerfile = 'FROM python\nCOPY requirements.txt /\nWORKDIR /a\nCOPY . .\nCOPY tasks.conf /etc/\n';
  const copies = stepsOf(files, `${Dockerfile}COPY icons/a* public/`).filter((one) => one.includes('cp '));
  assert.deepEqual(copies, ['.: mkdir -p public && cp -R icons/a* public']);
});

test('a Node server keeps the packages that only its Dockerfile installs', () => {
  const files = { 'server.js': '', 'setup/package.json': '{}', 'client/package.json': TOOLING };
  const run = 'RUN cp setup/package.json . && npm install && cd client && npm ci';
  const { steps } = of(files, `FROM node\nWORKDIR /a\nCOPY . .\n${run}`);
  assert.deepEqual(
    steps.flatMap(({ id, cwd }) => (id.includes('prune') ? cwd : [])),
    ['client'],
  );
});

test('a copy of .git stops no translation, and a script that only compiles is left to the stack', () => {
  const files = { ...GO, 'web/package.json': TOOLING, 'compile.sh': 'go build -o x .' };
  const last = 'FROM golang\nWORKDIR /a\nCOPY .git .git\nCOPY . .\nCOPY --from=ui /ui/dist d\nRUN ./compile.sh';
  const Dockerfile = UI + last;
  assert.match(stepsOf(files, Dockerfile).join('\n'), /npm run generate\n.*cp -R.*\n.*go build/);
  assert.match(doubtsOf(of(files, Dockerfile)), /not carried over: \.\/compile\.sh/);
});

test('Ruby gets the settings that its Dockerfile renames', () => {
  const files = { Gemfile: 'gem "puma"', 'config.ru': '', 'site.docker.yml': '' };
  const Dockerfile = 'FROM ruby\nWORKDIR /a\nCOPY . .\nCOPY site.docker.yml site.yml\nRUN bundle install';
  assert.deepEqual(stepsOf(files, Dockerfile).slice(0, 2), ['.: cp -R site.docker.yml site.yml', '.: bundle install']);
  assert.doesNotMatch(doubtsOf(of(files, Dockerfile)), /not carried over/);
});

test('Go builds the declared package, and no file that a build constraint leaves out', () => {
  const files = { ...GO, 'cmd/counter/main.go': '//go:build linux || darwin\npackage main' };
  assert.match(stepsOf(files, 'FROM golang\nRUN go build ./cmd/counter').join(), /program \.\/cmd\/counter$/);
  assert.match(stepsOf(files, 'FROM golang\nRUN go build -o cmd/counter').join(), /program \.$/);
  const generator = { ...files, 'main.go': '//go:build generator\n\npackage main' };
  assert.match(stepsOf(generator, 'FROM golang').join(), /program \.\/cmd\/counter$/);
});

test('Python gets the groups and extras that its Dockerfile installs', () => {
  const sets =
    '[project.optional-dependencies]\npg = []\nldap = ["python-ldap"]\n[dependency-groups]\nfly = []\ndev = []';
  const files = { 'app.py': '', 'uv.lock': '', 'pyproject.toml': `[project]\ndependencies = ["a"]\n${sets}` };
  const [install = ''] = stepsOf(files, 'FROM python\nRUN uv sync --group fly --group dev \\\n --all-extras');
  assert.match(install, /--no-dev --extra pg --group fly --no-editable/);
});

test('a script beside a project in another language is not the server', () => {
  const files = { 'Cargo.toml': '[workspace]', 'assets/shot.py': 'if __name__ == "__main__": a()' };
  assert.throws(() => proposedFor(files), /nothing in the repository shows/);
});

test('a program that make has built is taken, and global tools are on the PATH of the build', () => {
  const files = { ...GO, Makefile: 'build:\n\t$(GOBUILD) -tags=sqlite\n' };
  const first = 'FROM golang AS b\nRUN npm i -g pnpm less\nWORKDIR /a\nCOPY . .\nRUN make build\n';
  assert.deepEqual(stepsOf(files, `${first}FROM alpine\nCOPY --from=b /a/a /usr/bin/`), [
    '.: npm install -g --prefix .tools less',
    '.: export PATH="$PWD/.tools/bin:$PATH"; make build',
    '.: install -D a out/program || go build -trimpath -tags sqlite -o out/program .',
  ]);
});

test('servers and extras that pip installs by name are added, and the rest is named', () => {
  const run = 'RUN pip install -U pip -r requirements.txt && pip install "gunicorn[gevent]==1" && pip install yt-dlp';
  const Dockerfile = `FROM python\nWORKDIR /a\nCOPY . .\n${run} && ln -s a b && npm i -g pm2`;
  assert.match(stepsOf(FLASK, Dockerfile)[0] ?? '', /-r requirements.txt gunicorn\[gevent\]$/);
  assert.match(doubtsOf(of(FLASK, Dockerfile)), /carried over: pip install yt-dlp; ln -s a b; npm i -g pm2$/m);
});

test('Ruby gets the packages of its assets, and what it leaves out is named', () => {
  const files = { Gemfile: 'gem "puma"', 'config.ru': '', 'package.json': TOOLING };
  const Dockerfile = 'FROM ruby\nWORKDIR /a\nCOPY . .\nRUN yarn install && touch a';
  assert.equal(stepsOf(files, Dockerfile)[0], '.: yarn install');
  assert.match(doubtsOf(of(files, Dockerfile)), /carried over: touch a$/m);
});

test('a command of the build finds the programs that pip installed', () => {
  const Dockerfile = 'FROM python\nCOPY . .\nRUN pip install -r requirements.txt\nRUN flask texts compile';
  const { steps } = proposedFor({ Dockerfile, 'requirements.txt': 'flask', 'app.py': 'app = Flask(__name__)' });
  assert.equal(
    steps.at(-1)?.argv[2],
    'export PATH="$PWD/packages/bin:$PATH"; python3 packages/bin/flask texts compile',
  );
});
