import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withDefaults } from '@idunn/kernel/defaults';
import { parse } from 'smol-toml';
import type { Facts } from './facts.ts';
import type { Proposal, Wishes } from './model.ts';
import { propose } from './propose.ts';
import { proposedFor } from './testing/proposed.ts';
import { bindingText } from './write/binding.ts';
import { recipeText } from './write/recipe.ts';

const WISHES: Wishes = { target: 'app', health: '/', tcp: false, stores: [], embedded: false, start: [] };
const PROGRAMS = { node: '/opt/node/bin/node', npm: '/usr/bin/npm', python3: '/opt/py/bin/python3', sh: '/bin/sh' };

function factsOf(files: Readonly<Record<string, string>>, change: Partial<Facts> = {}): Facts {
  return {
    repository: '/srv/app',
    prefix: '',
    commit: '0'.repeat(40),
    ref: 'refs/heads/main',
    remote: null,
    tracked: Object.keys(files),
    untracked: [],
    texts: Object.entries(files).map(([path, text]) => ({ path, text })),
    programs: PROGRAMS,
    network: [],
    controlGroups: true,
    ...change,
  };
}

function proposed(facts: Facts, ...start: string[]): Proposal {
  const answer = propose(facts, { ...WISHES, start });
  assert.ok(answer.ok, JSON.stringify(answer));
  return answer.value;
}

const manifest = (start: string, dependencies: object = {}): string =>
  JSON.stringify({ scripts: { start, serve: 'cross-env A=1 node --enable-source-maps server.js' }, dependencies });

/** What is started, as the recipe says it: files, words (none: the repository shows it), the fields of `[service]`. */
const STARTS: readonly (readonly [
  Readonly<Record<string, string>>,
  string,
  Partial<Proposal['service']>,
  string[]?,
])[] = [
  [{ 'serve.py': '#!/usr/bin/env python3\n' }, './serve.py {port}', { path: 'serve.py', interpreter: 'python3' }],
  [
    { serve: '#!/usr/bin/env -S node --no-warnings\n' },
    './serve',
    { path: 'serve', interpreter: 'node', interpreterArgs: ['--no-warnings'] },
  ],
  [{ 'app.jar': '' }, 'java -Xmx64m -jar app.jar', { path: 'app.jar', interpreterArgs: ['-Xmx64m', '-jar'] }],
  [
    { 'requirements.txt': 'gunicorn==23.0.0\n' },
    'python3 -m gunicorn -b :{port} web:app',
    { path: 'packages/gunicorn/__main__.py', interpreterArgs: ['-m'], module: 'gunicorn' },
    ['-b', ':{endpoint-port}', 'web:app'],
  ],
  [{ 'web/__main__.py': '' }, 'python3 -u -m web', { path: 'web/__main__.py', interpreterArgs: ['-u', '-m'] }],
  [
    { 'server.js': '', 'trace.js': '' },
    'node --require ./trace.js --max-old-space-size=64 server',
    { path: 'server.js', interpreterArgs: ['--require', './trace.js', '--max-old-space-size=64'] },
  ],
  [{ 'package.json': manifest('npm run serve'), 'server.js': '' }, '', { interpreterArgs: ['--enable-source-maps'] }],
  [{ 'package.json': manifest('npm run serve'), 'server.js': '' }, 'npm start', { path: 'server.js' }],
  [{ 'package.json': manifest('node-red', { 'node-red': '4' }) }, '', { path: 'node_modules/.bin/node-red' }],
  [{ 'package.json': manifest('', { serve: '14' }) }, 'npx serve -l {port}', { path: 'node_modules/.bin/serve' }],
  [{ 'bin/server': '\u007fELF', 'views/a.html': '' }, './bin/server', { path: 'bin/server', interpreter: null }],
  [
    {
      'start.sh': '#!/bin/sh -e\n# Starts it.\nexport A=1\nexec python3 "$(dirname "$0")/app.py" "$@"\n',
      'app.py': '',
    },
    './start.sh',
    { path: 'start.sh', interpreterArgs: ['-e'], becomes: { path: 'app.py', interpreter: 'python3' } },
  ],
  [{ Procfile: 'web: java -jar target/a.jar --server.port=$PORT\n' }, '', { path: 'target/a.jar' }],
];

test('each kind of start is declared as what runs: its interpreter, the words of that, and the packaged file', () => {
  for (const [files, words, service, args] of STARTS) {
    const proposal = proposed(factsOf(files), ...words.split(' ').filter((word) => word !== ''));
    assert.partialDeepStrictEqual(proposal.service, { artifact: 'app', ...service }, words);
    if (args !== undefined) assert.deepEqual(proposal.args, args);
  }
});

test('what a command needs is installed, and built for the very program that runs it', () => {
  const facts = factsOf({ 'package.json': manifest('', { ms: '2' }), 'package-lock.json': '{}', 'server.js': '' });
  const proposal = proposed(facts, 'node', 'server.js', '--port={port}');
  assert.deepEqual(proposal.steps[0]?.argv, ['npm', 'ci', '--omit=dev']);
  assert.deepEqual(proposal.args, ['--port={endpoint-port}']);
  const { text } = bindingText(proposal, facts, { stateRoot: '/srv/state', port: 8080 });
  assert.match(text, /PATH = "\/opt\/node\/bin:\/usr\/bin/);
  const locked = (lockfile: string): string =>
    proposed(factsOf({ 'package.json': manifest('node server.js', { ms: '2' }), 'server.js': '', [lockfile]: '' }))
      .steps.map(({ argv }) => argv.join(' '))
      .join('; ');
  assert.match(locked('pnpm-lock.yaml'), /^pnpm install --frozen-lockfile \S+ --prod$/);
  assert.equal(locked('yarn.lock'), 'yarn install --frozen-lockfile --production');
  const python = proposed(factsOf({ 'requirements.txt': 'flask\n', 'a.py': '' }), 'python3', 'a.py');
  assert.match(python.steps[0]?.argv.join(' ') ?? '', /^python3 -m pip install/);
});

test('a server of Python is told what it serves, and a framework is asked under a host that it knows', () => {
  const fast = proposed(factsOf({ 'requirements.txt': 'fastapi\nuvicorn\n', 'api/main.py': 'api = FastAPI()\n' }));
  const words = ['--host', { slot: 'endpoint-host' }, '--port', { slot: 'endpoint-port' }, 'api.main:api'];
  assert.deepEqual([fast.service.path, fast.args], ['packages/bin/uvicorn', words]);
  const django = factsOf({
    'manage.py': 'import site.settings',
    'site/settings.py': "ALLOWED_HOSTS = ['shop.example', 'x']\n",
  });
  assert.match(recipeText(proposed(django, 'python3', 'manage.py'), ''), /path = "\/"\nhost = "shop\.example"/);
});

test('a shell that stays beside its program, and a server with workers, are no single process', () => {
  const alone = { controlGroups: false };
  const single = (files: Readonly<Record<string, string>>, ...words: string[]): boolean =>
    proposed(factsOf(files, alone), ...words).singleProcess;
  assert.equal(single({ 'start.sh': 'exec python3 app.py', 'app.py': '' }, 'sh', 'start.sh'), true);
  assert.equal(single({ 'start.sh': 'python3 app.py', 'app.py': '' }, 'sh', 'start.sh'), false);
  assert.equal(single({ 'requirements.txt': 'gunicorn' }, 'gunicorn', 'web:app'), false);
  assert.equal(single({ 'package.json': manifest('node server.js'), 'server.js': '' }, 'npm', 'start'), true);
});

test('whatever directory a program is told to write in is a store, whole', () => {
  const stores = (source: string): string => {
    const facts = factsOf({ 'app.py': `import os\n${source}` });
    const proposal = proposed(facts);
    const { text } = bindingText(proposal, facts, { stateRoot: '/srv/state', port: 8080 });
    const given = text.split('\n').filter((line) => line.includes('state-path'));
    return [...proposal.stores.map(({ id, kind, path }) => `${id} ${kind} ${path}`), ...given].join('; ');
  };
  const data = 'data files data; DATA_DIR = { slot = "state-path:data" }';
  assert.equal(stores('os.environ["DATA_DIR"]'), data);
  const file = 'data files data; DATA_FILE = "{state-path:data}/todos.json"';
  assert.equal(stores('open(os.environ.get("DATA_FILE", "./todos.json"), "w")'), file);
  assert.equal(stores('import sqlite3\nsqlite3.connect(os.environ["DATA_DIR"] + "/notes.db")'), data);
  assert.equal(
    stores('import sqlite3\nsqlite3.connect(os.environ["DB_PATH"])\nos.environ["UPLOADS_DIR"]'),
    'data sqlite app.db; uploads files uploads; ' +
      'DB_PATH = { slot = "state-path:data" }; UPLOADS_DIR = { slot = "state-path:uploads" }',
  );
  const url = 'import sqlite3\nurl = os.getenv("DATABASE_URL", "sqlite:///notes.db")';
  assert.equal(stores(url), 'data sqlite notes.db; DATABASE_URL = "sqlite:///{state-path:data}"');
});

test('a script that cannot be followed is doubted, and so is one that does not end in exec', () => {
  const doubts = (text: string): string =>
    proposed(factsOf({ 'start.sh': text, 'app.py': '' }), 'sh', 'start.sh')
      .doubts.map(({ what }) => what)
      .join('\n');
  assert.match(doubts('exec "$PROGRAM"'), /last line of \S+ does not show which program it executes: exec "\$PROGRAM"/);
  assert.match(doubts('python3 app.py'), /start\.sh does not end in exec/);
  const shell = factsOf({ 'package.json': manifest('npm run a && node b.js'), 'server.js': '' });
  assert.match(proposed(shell).doubts[0]?.what ?? '', /which cannot be followed; server\.js is started instead/);
});

test('variables among the arguments of a script’s last line do not hide its program', () => {
  const text = 'exec python3 -m gunicorn --bind "127.0.0.1:$1" --workers ${WORKERS:-2} web:app';
  const { service, steps } = proposed(factsOf({ 'start.sh': text, 'requirements.txt': 'gunicorn' }), 'sh', 'start.sh');
  assert.deepEqual([service.becomes?.module, steps[0]?.id], ['gunicorn', 'install']);
  for (const last of ['exec $RUN app.py', 'exec node dist/$APP.js']) {
    assert.equal(proposed(factsOf({ 'start.sh': last, 'app.py': '' }), 'sh', 'start.sh').service.becomes, undefined);
  }
});

test('an interpreter and what a start script turns into are written as the recipe knows them', () => {
  const script = factsOf({ 'start.sh': 'exec python3 -m web', 'web.py': '' });
  const text = recipeText(proposed(script, 'sh', '-e', 'start.sh'), '');
  assert.match(text, /interpreter = "sh"\n#[^\n]*\ninterpreter_args = \["-e"\]/);
  assert.match(text, /\[service\.becomes\]\npath = "web\.py"\ninterpreter = "python3"\nmodule = "web"\n/);
});

test('the entries of a Procfile beside web become processes, and what cannot is said', () => {
  const Procfile =
    'web: node web.js\r\nmail_worker: python3 work.py --queue mail\r\nrelease: node migrate.js\r\nodd: a | b\r\n';
  const facts = factsOf({ Procfile, 'web.js': '', 'work.py': '', 'migrate.js': '' });
  const proposal = proposed(facts, 'node', 'web.js');
  const table =
    '[[process]]\nid = "mail-worker"\npath = "work.py"\ninterpreter = "python3"\nargs = ["--queue", "mail"]\n';
  assert.ok(recipeText(proposal, '').includes(table), recipeText(proposal, ''));
  assert.match(bindingText(proposal, facts, { stateRoot: '/srv/state', port: 8080 }).text, /\[interpreter\.python3\]/);
  const doubted = ({ doubts }: Proposal) => doubts.flatMap(({ what }) => /^Procfile says "(\w+)/.exec(what)?.[1] ?? []);
  assert.deepEqual(doubted(proposal), ['release']);
  const without = proposed({ ...facts, controlGroups: false }, 'node', 'web.js');
  assert.deepEqual([without.processes, doubted(without)], [[], ['mail_worker', 'odd', 'release']]);
});

test('a framework with migrations gets a backup in each deployment, where it keeps state', () => {
  const backsUp = (dependencies: object, text: string): boolean => {
    const facts = factsOf({ 'package.json': JSON.stringify({ dependencies }), 'web.js': text });
    const binding = bindingText(proposed(facts, 'node', 'web.js'), facts, { stateRoot: '/srv/state', port: 8080 });
    return binding.text.includes('\nbackup_on_deploy = true\n');
  };
  const sqlite = "import Database from 'better-sqlite3'; open('a.db');";
  assert.deepEqual(
    [backsUp({ knex: '3' }, sqlite), backsUp({}, sqlite), backsUp({ knex: '3' }, '')],
    [true, false, false],
  );
});

test('a service with state gets daily backups', () => {
  const isScheduled = (text: string): boolean => {
    const facts = factsOf({ 'package.json': '{}', 'web.js': text });
    const binding = bindingText(proposed(facts, 'node', 'web.js'), facts, { stateRoot: '/srv/state', port: 8080 });
    return Object(withDefaults(parse(binding.text)).value['state'])['backup_schedule'] === '0 3 * * *';
  };
  assert.deepEqual(
    [isScheduled("import Database from 'better-sqlite3'; open('a.db');"), isScheduled('')],
    [true, false],
  );
});

test('Django, which does not migrate by itself, gets its command as a migration', () => {
  const facts = factsOf({ 'manage.py': 'import site.settings', 'site/settings.py': "import sqlite3\nNAME = 'a.db'\n" });
  const proposal = proposed(facts, 'python3', 'manage.py');
  assert.match(recipeText(proposal, ''), /\[\[migration\]\]\npath = "manage.py"/);
  assert.match(bindingText(proposal, facts, { stateRoot: '/srv/state', port: 8080 }).text, /transition = "migrate"/);
  assert.equal(proposed({ ...facts, runsAsRoot: true }, 'python3', 'manage.py').migrations, 'own');
});

test('a line that ends in a command of the system runs as it is written', () => {
  for (const line of ['node m.mjs && echo done', 'node m.mjs; true', 'sleep 1']) {
    const files = {
      'package.json': '{"dependencies":{"pg":"8"}}',
      Procfile: `web: node a.js\nrelease: ${line}`,
      'a.js': '',
      'm.mjs': '',
    };
    assert.deepEqual(proposedFor(files, { postgres: true }).releaseCommand?.program.interpreterArgs, [
      '-c',
      `${line}\nexit`,
    ]);
  }
});
