import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declared, IMAGE, NODE, namesOf, proposed, STACK } from '../testing/declared.ts';
import { doubtsOf, type Files } from '../testing/proposed.ts';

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

test("an entry script's arguments for the server are named", async () => {
  assert.match((await declared(entered('set -- --fast "$@"\nexec node server.js "$@"'))).doubts, /server with --fast,/);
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
