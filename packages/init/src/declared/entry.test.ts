import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Facts } from '../facts.ts';
import { declared, IMAGE, NODE, namesOf, proposed, STACK } from '../testing/declared.ts';
import { doubtsOf, type Files } from '../testing/proposed.ts';
import { entryOf } from './entry.ts';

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

const followed = (script: string, files: Files = {}, args = 'prod') => {
  const texts = Object.entries({ 'run.sh': script, ...files }).map(([path, text]) => ({ path, text }));
  const facts = { texts, tracked: texts.map(({ path }) => path) } as unknown as Facts;
  return entryOf(facts, `tini -- /app/run.sh ${args}`, [['MODE', 'web']], '/app');
};

test('an entry script is followed as a shell would follow it', () => {
  const files = { 'next.sh': 'exec node "$1".js', 'api/a.js': '' };
  for (const [script = '', command] of [
    ['set -- --fast "$@"\nexec node a.js "$@"', 'node a.js --fast prod'],
    ['if [ "$1" = dev ]; then nodemon; elif [ $1 = prod ]; then node a.js; else exit 1; fi', 'node a.js'],
    ['case "$MODE" in\n job) exec node job.js;;\n w*|all) exec node a.js;;\n *) exec sh;;\nesac', 'node a.js'],
    ['N=${N:-2}\n: "${K:=x}"\nexec gunicorn -w $N -k "$K" -b :${PORT:-80} a', 'gunicorn -w 2 -k x -b ":$PORT" a'],
    ['exec su-exec "$(whoami)" dumb-init -- /app/next.sh b', 'node b.js'],
    ['if [ "$(id -u)" = 0 ]; then exec gosu app "$0" "$@"; fi\nmain() {\n exec node $1.js\n}\nmain c', 'node c.js'],
    ['exec litestream replicate -exec "node a.js"', 'node a.js'],
    ['cd api\nnode a.js', 'cd api && node a.js'],
    ['if [ -f x ]; then exec node a.js; else exec node b.js; fi', 'tini -- /app/run.sh prod'],
    ['./run.sh; ./run.sh; node a.js', 'tini -- /app/run.sh prod'],
  ]) {
    assert.equal(followed(script, files).command, command, script);
  }
  for (const line of ['./a --install && ./a', "sh -c './a --install && ./a'"]) {
    assert.equal(followed('exec "$@"', {}, line).command, './a --install && ./a');
  }
});

test('exports and set-up are carried over in order, and what only a run decides is named', () => {
  const script =
    'export A=1 B=$(date)\n[ -f db ] || node db-init.js\nif ! npx knex migrate:up; then exit 1; fi\nnode seed.js';
  assert.partialDeepStrictEqual(followed(`${script}\nexec node a.js`), {
    exported: [['A', '1']],
    setup: ['npx knex migrate:up', 'node seed.js'],
    lost: ['node db-init.js'],
  });
});

test("a container's users and permissions are left out of the start", () => {
  const line = "sh -c 'chown -R a /app || true; find . -exec chmod 600 {} +; sudo -u a gunicorn --user=a -g a -w 2 b'";
  assert.equal(followed('exec "$@"', {}, line).command, 'gunicorn -w 2 b');
});

test('a first run keeps its test if a variable names the file, and is otherwise named', async () => {
  const first = (script: string) =>
    declared({ ...entered(`${script}\nexec node a.js`), Dockerfile: `${IMAGE}ENV D=/data\nCMD ["./run.sh"]` });
  const kept = await first('if [ ! -d $D/.git ]; then git init $D; node b.js; fi\n[ -f "$D/db" ] || node c.js');
  const tests = ['test -d "${D:?}/.git"', 'test -f "${D:?}/db"'];
  assert.equal(kept.release, `(${tests[0]} || (git init "$D" && node b.js)) && (${tests[1]} || (node c.js))`);
  for (const script of [
    '[ -f /data/db ] || shop init',
    'if [ ! -f $D/done ]; then node init.js; echo 1 > $D/done; fi',
    '[ -f $D/done ] || node init.js && touch $D/done',
  ]) {
    const { release, doubts } = await first(script);
    assert.deepEqual([release, /also runs \w+ init/.test(doubts)], [undefined, true], script);
  }
});

test('a built program keeps its arguments, and the volume that they name is a store', async () => {
  const Dockerfile = 'FROM golang\nCMD ["/bin/shop", "serve", "-db", "/data/store.db"]';
  const { args, stores } = await proposed({ Dockerfile, 'go.mod': 'module shop', 'main.go': 'package main' }, STACK);
  assert.deepEqual(
    [args, stores.map(({ path }) => path)],
    [
      ['serve', '-db', './data/store.db'],
      ['data', 'data/store.db'],
    ],
  );
});

test('a start that hands over to another package is followed there', async () => {
  for (const prod of ['pnpm --filter api run live', 'yarn workspace api live', 'turbo run live --filter=api']) {
    const files = {
      Dockerfile: 'FROM node\nWORKDIR /a\nVOLUME /a/var /a/src/up\nCMD npm run prod',
      'package.json': JSON.stringify({ workspaces: ['src'], scripts: { prod } }),
      'src/package.json': JSON.stringify({ name: 'api', scripts: { live: 'node a.js' } }),
      'src/a.js': '',
    };
    const { service, stores } = await proposed(files, STACK);
    assert.deepEqual([service.path, ...stores.map(({ mount }) => mount)], ['src/a.js', 'var', 'src/up'], prod);
  }
});

test('a start that stands in for the declared one is a suspicion, and a stray script is none', async () => {
  const Dockerfile = 'FROM node\nCMD ["/opt/serve", "--all"]';
  const { guesses } = await proposed({ ...NODE, Dockerfile }, STACK);
  assert.equal(guesses.find(({ because }) => because.endsWith('not followed: serve --all'))?.kind, 'suspected');
  const stray = { Dockerfile, 'Cargo.toml': '[workspace]', 'shot.py': 'if __name__ == "__main__":\n  pass' };
  await assert.rejects(proposed(stray, STACK), /nothing in the repository shows/);
});

test('a script that starts servers for development is not the start, and the output of tsc is', async () => {
  const files = (start: string): Files => ({
    'package.json': JSON.stringify({ scripts: { start, front: 'webpack serve', build: 'tsc' } }),
    'tsconfig.json': '{ "compilerOptions": { "outDir": "./built" } }',
    'all.sh': 'npm run front &\nwait',
    'server.js': '',
  });
  assert.equal((await proposed(files('bash all.sh'))).service.path, 'server.js');
  assert.equal((await proposed(files('node built/a.js'))).service.path, 'built/a.js');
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

test('a database that ERB chooses is not invented', async () => {
  const rails = {
    'bin/rails': '',
    Gemfile: '',
    Dockerfile: 'FROM ruby\nWORKDIR /app\nCOPY . .\nWORKDIR /data\nCMD puma',
  };
  const sqlite = '  adapter: sqlite3\n  database: storage/a.db\n';
  const erb = `production:\n<% if ENV['A'] %>\n  adapter: mysql2\n<% else %>\n${sqlite}<% end %>`;
  assert.match(doubtsOf(await proposed({ ...rails, 'config/database.yml': erb }, STACK)), /chooses its database/);
});

test('set-up that an early exit, a check or a file may skip is only named, and the server is still found', () => {
  for (const script of [
    'seed() {\n [ -f /data/.seeded ] && return 0\n node seed.js\n}\nseed',
    'if [ -f /data/db ]; then exec node a.js; fi; node seed.js',
    'leave() { [ -f /data/db ] && exit 0; }\nleave\nnode seed.js',
    'node is-empty.js && node seed.js',
    'node is-empty.js || exit 0\nnode seed.js',
    'empty() { [ ! -f /data/db ]; }\nempty && node seed.js',
    'read -r N < /data/v; if [ -z "$N" ]; then node seed.js; fi',
    '. /data/state.env; if [ "${DONE:-0}" = 0 ]; then node seed.js; fi',
    'export $(cat /data/state.env); case "$DONE" in 1) ;; *) node seed.js;; esac',
  ]) {
    for (const start of ['exec node a.js', 'node a.js']) {
      const { command, setup, lost } = followed(`${script}\n${start}`);
      assert.deepEqual([command, setup, lost.includes('node seed.js')], ['node a.js', [], true], script);
    }
  }
});

test('a return, a failure or a check casts no doubt on what runs in any case', () => {
  for (const script of [
    'f() { [ -f x ] && return; }\nf',
    '[ -f x ] || exit 1',
    'node check.js && echo fine',
    'mkdir -p x &&',
    '. /venv/bin/activate; [ "$MODE" = web ] &&',
  ]) {
    assert.deepEqual(followed(`${script}\nnode seed.js\nexec node a.js`).setup, ['node seed.js'], script);
  }
  assert.equal(followed('npm run migrate && node seed.js && node a.js').setup.length, 2);
});
