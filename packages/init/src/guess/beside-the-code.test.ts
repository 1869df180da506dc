import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  doubtsOf,
  type Files,
  proposedFor,
  releaseOf,
  startOf,
  stepsOf,
  storesOf,
  variableOf,
} from '../testing/proposed.ts';
import { withoutBuilds } from './build-commands.ts';

const node = (source: string): Files => ({ 'package.json': '{"dependencies":{"express":"4"}}', 'server.js': source });
const flask = (source: string, more = ''): Files => ({
  'requirements.txt': `flask\ngunicorn\n${more}`,
  'app.py': `app = Flask(__name__)\n${source}`,
});
const django = (settings: string, more = ''): Files => ({
  'requirements.txt': `django\n${more}`,
  'manage.py': '',
  'site/wsgi.py': "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'site.settings')\napp = get_wsgi_application()",
  'site/settings.py': `BASE_DIR = Path(__file__).parent.parent\nAPPS = ['django.contrib.staticfiles']\n${settings}`,
});

test('a SQLite file at a fixed path is a store, with its directory unless that holds committed files', () => {
  const source = "require('sqlite3')\nopen('./var/a.db')";
  assert.deepEqual(storesOf(proposedFor(node(source))), ['files var at var', 'sqlite var/a.db']);
  assert.deepEqual(storesOf(proposedFor({ ...node(source), 'var/seed.sql': '' })), ['sqlite a.db at var/a.db']);
  const apart = proposedFor(node("require('sqlite3')\nstore({ db: 's.db', dir: './var' })"));
  assert.deepEqual(apart.stores, []);
  assert.match(doubtsOf(apart), /nothing tells the program where its data is/);
  const queue = proposedFor(django('QUEUE = {"filename": BASE_DIR / "var" / "tasks.sqlite3"}'));
  assert.deepEqual(storesOf(queue), ['files var at var', 'sqlite var/tasks.sqlite3']);
  assert.match(stepsOf(queue), /makedirs.* var\n.*collectstatic/);
});

test('SQLite as the default of an address is state, also beside the driver of a server', () => {
  const of = (source: string) => proposedFor({ ...flask(source, 'psycopg2\nflask-migrate'), 'migrations/env.py': '' });
  for (const source of [
    "URI = os.environ.get('DATABASE_URL') or 'sqlite:///a.db'",
    "URI = os.getenv('DATABASE_URL', '').replace(\r\n  'a', 'b') or \\\r\n  'sqlite:///' + join(top, 'a.db')",
  ]) {
    assert.equal(variableOf(of(source), 'DATABASE_URL'), 'sqlite:///{state-path:data}');
    assert.match(releaseOf(of(source)) ?? '', /db upgrade$/);
  }
  assert.deepEqual(storesOf(of("URI = os.getenv('DATABASE_URL')\nTEST = a or 'sqlite:///a.db'")), []);
});

test('a directory for uploads is a store, and what a start writes is left to the trial', () => {
  const logs = proposedFor(flask("os.mkdir('logs')\nos.mkdir('other')"));
  assert.deepEqual([logs.service.scratch, logs.stores], [undefined, []]);
  const uploads = node("multer({ dest: 'public/uploads/' })");
  assert.deepEqual(storesOf(proposedFor(uploads)), ['files uploads at public/uploads']);
  assert.deepEqual(storesOf(proposedFor({ ...uploads, 'public/uploads/logo.png': '' })), []);
  const ignoring = { '.gitignore': 'dist\n.tmp\n*.tmp\n' };
  assert.deepEqual(proposedFor({ ...uploads, ...ignoring }).service.scratch, ['.tmp']);
  assert.equal(proposedFor({ ...node(''), ...ignoring }).service.scratch, undefined);
});

test('commands of the web line that build run in the build, once', () => {
  const own = proposedFor({ ...flask(''), Procfile: 'web: flask db upgrade; flask texts compile; gunicorn app:app' });
  assert.match(stepsOf(own), /flask texts compile \|\| true$/);
  assert.match(own.service.interpreterArgs?.[1] ?? '', /^flask db upgrade; exec /);
  const Procfile = 'web: python manage.py migrate && python manage.py collectstatic --no-input && gunicorn site.wsgi';
  const known = proposedFor({ ...django(''), Procfile });
  assert.equal(JSON.stringify([known.steps, known.service]).match(/collectstatic/g)?.length, 1);
  assert.match(stepsOf(known), /packages\/bin .* > python/);
  for (const line of ['cd a && make build && ./a', 'node build', 'a "b build; c" && d'])
    assert.deepEqual(withoutBuilds(line), { line, builds: [] });
});

test('a project in Python gets its assets, a known server, and a lasting key', () => {
  const files = {
    ...django('SECRET_KEY = get_random_secret_key()', 'uwsgi'),
    'package.json': '{"scripts":{"build":"rollup -c"},"devDependencies":{"rollup":"4"}}',
    'package-lock.json': '{}',
  };
  const proposal = proposedFor(files);
  assert.match(stepsOf(proposal), /npm run build[^]*collectstatic[^]*rmSync/);
  const { 'package-lock.json': _, ...unlocked } = files;
  assert.match(stepsOf(proposedFor(unlocked)), /^npm install\n/);
  assert.match(doubtsOf(proposedFor(unlocked)), /no lockfile is committed/);
  assert.match(startOf(proposal), /gunicorn/);
  assert.equal(variableOf(proposal, 'SECRET_KEY'), 'generated');
});

test('a name alone does not make a port, a host, a secret or a database server', () => {
  const files = { ...node('process.env.USE_X_FORWARDED_HOST; process.env.TOKEN_ENDPOINT'), 'install.sh': '$A_PORT' };
  const proposal = proposedFor(files);
  for (const name of ['USE_X_FORWARDED_HOST', 'A_PORT']) assert.equal(variableOf(proposal, name), undefined);
  assert.doesNotMatch(doubtsOf(proposal), /secret/);
  const go = (source: string): string =>
    doubtsOf(
      proposedFor({ 'go.mod': 'module a\nrequire b.org/mongo v1 // indirect', 'a.go': `package main\n${source}` }),
    );
  assert.doesNotMatch(go('gin.New()'), /MongoDB|answers HTTP at all/);
  assert.match(go('import "b.org/mongo/a"'), /MongoDB/);
});

test('without a health path, / may lead to a login', () => {
  assert.match(JSON.stringify(proposedFor(flask('')).health), /"status":.*302/);
  assert.deepEqual(proposedFor(flask(''), { health: '/' }).health, { kind: 'http', path: '/' });
});

test('a native package is compiled with the headers of the Node that runs it', () => {
  const native = { ...node(''), 'package.json': '{"dependencies":{"sqlite3":"5"}}' };
  assert.deepEqual(proposedFor(native, {}, { nodeDirectory: '/n' }).buildVariables, { npm_config_nodedir: '/n' });
  assert.equal(proposedFor(native).steps[0]?.timeoutMs, 1_800_000);
  assert.deepEqual(proposedFor(node(''), {}, { nodeDirectory: '/n' }).buildVariables, {});
});
