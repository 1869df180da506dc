import assert from 'node:assert/strict';
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { type TryRequest, trialObservation } from '@idunn/schemas';
import { addAttended } from './lib/attended.ts';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { lives } from './lib/lives.ts';
import { NO_PODMAN, startPodman, writeImageArchive } from './lib/podman.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const FILES = {
  'seed.txt': 'seed',
  'media/logo': '',
  'node_modules/kept/index.js': '',
  'server.mjs': `import * as fs from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { DatabaseSync } from 'node:sqlite';
const { MODE, HOME, UPLOADS, KEY } = process.env;
if (MODE === 'crash') throw new Error('no start with ' + KEY);
if (MODE === 'hang') fs.writeFileSync(UPLOADS + '/hangs', ''), await new Promise(() => setInterval(() => {}, 1e6));
if (MODE === 'cache') fs.mkdirSync(HOME + '/.cache/idunn-test');
if (MODE === 'busy') {
  new DatabaseSync('app.data').exec('CREATE TABLE notes (text)');
  for (const path of ['empty', '/idunn-test-data']) fs.mkdirSync(path);
  for (const path of ['seed.txt', 'media/a', 'node_modules/kept/b', HOME + '/.c', '/idunn-test-data/d', '/dev/stdout'])
    fs.appendFileSync(path, 'more');
  await new Promise((resolve) => connect(6379, process.env.CACHE).on('error', () => {}).on('close', resolve));
}
const page = '<link rel="stylesheet" href="a.css"><script src="/b.js"></script><script src="//cdn.test/c.js"></script>';
createServer(({ url, headers }, response) => {
  if (url === '/') response.writeHead(302, { location: 'http://' + headers['x-forwarded-host'] + '/in/' }).end();
  else if (url === '/in/') response.writeHead(200, { 'content-type': 'text/html' }).end(page);
  else response.writeHead(['/health', '/b.js'].includes(url) ? 200 : 404).end('not ' + url);
}).listen(MODE === 'busy' ? 8123 : Number(process.argv[2]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));`,
  'fails.mjs': 'console.error(process.argv[2] + " fails"); process.exit(3);',
  'redis.mjs': `import { connect } from 'node:net';
const { hostname, port } = new URL(process.env.BROKER);
const socket = connect(Number(port), hostname, () => socket.destroy());`,
  'query.mjs': `import { execFileSync } from 'node:child_process';
execFileSync('/usr/bin/psql', [process.env.DATABASE_URL, '-Atc', process.argv[2]], { stdio: 'inherit' });`,
};
const byNode = (path: string, word: string): string => `path = "${path}"\ninterpreter = "node"\nargs = ["${word}"]\n`;
const STORE = '\n[[state.store]]\nid = "media"\nkind = "files"\npath = "media"\nmount = "media"\n';

async function shop(t: Parameters<typeof makeFleet>[0], { hasState = false } = {}) {
  const fleet = await makeFleet(t);
  const pid = await fleet.daemon();
  const root = join(fleet.work, 'shop');
  await mkdir(root);
  await addAttended(fleet, {
    target: 'shop',
    ...(IS_ROOT && { user: 'irc' }),
    files: FILES,
    service: `${byNode('server.mjs', '{endpoint-port}')}protocol = "http"\nrouted = true`,
    health: 'kind = "http"\npath = "/health"\ninterval_ms = 200',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port: Number(new URL(fleet.url).port) + 18,
    ...(hasState && { recipe: STORE, binding: `[state]\nroot = "${root}"\n` }),
  });
  return { fleet, pid, root, recipe: await readFile(join(fleet.repository, 'deployment/shop.toml'), 'utf8') };
}

async function tried({ client }: Fleet, request: Omit<TryRequest, 'target' | 'ref'>, target = 'shop') {
  const events = await client.try({ target, ref: null, ...request }, new AbortController().signal);
  assert.ok(events.ok, JSON.stringify(events));
  const all = [];
  for await (const event of events.value) all.push(event);
  assert.equal(all.at(-1)?.schema, 'idunn.observation/v1', JSON.stringify(all.at(-1)));
  assert.equal(all[0]?.schema, 'idunn.try-progress/v1');
  const seen = trialObservation.parse(all.at(-1));
  return {
    ...seen,
    ends: seen.runs.map(({ name, end, exitCode }) => `${name}: ${exitCode ?? end}`),
    writes: seen.written.map((one) => `${one.place} ${one.path} ${one.kind}${one.existed ? ' existed' : ''}`).sort(),
  };
}

const leftOf = ({ work }: Fleet): string[] =>
  ['state/rehearsals', 'releases/.rehearsals'].flatMap((path) =>
    existsSync(join(work, path)) ? readdirSync(join(work, path)) : [],
  );

test('a trial shows what an app does that was never deployed', { skip: needsGroups }, async (t) => {
  const { fleet, recipe } = await shop(t);
  const worker = `[[process]]\nid = "worker"\n${byNode('fails.mjs', 'worker')}`;
  const more = `[release_command]\n${byNode('fails.mjs', 'release')}${worker}`;
  const asking = recipe.replace('routed = true', 'routed = true\nrequired_environment = ["KEY"]');
  const commands = [{ name: 'settings', args: ['-p', 'process.env.URL + " " + process.env.SALT.length'] }];
  const URL = ['file:', { slot: 'state-path:media' }];
  const variables = { URL, CACHE: IS_ROOT ? 'cache' : '127.0.0.1', SALT: { random: true as const } };
  const request = { recipe: asking + STORE + more, commands, paths: ['/asked'] };
  const seen = await tried(fleet, { ...request, variables: { ...variables, MODE: 'busy' } });
  assert.deepEqual(seen.ends, ['build: 0', 'the release command: 3', 'service: running', 'worker: 3', 'settings: 0']);
  assert.match(
    seen.runs.map(({ output }) => output).join('|'),
    /\|release fails\n\|more\|worker fails\n\|file:\/.*\/media 64\n$/,
  );
  assert.deepEqual(seen.placeholders, ['KEY']);
  assert.deepEqual([seen.askedPort, seen.listening], [8_123, [{ address: '127.0.0.1', port: 8_123 }]]);
  assert.deepEqual(seen.writes, [
    'elsewhere /idunn-test-data/d file',
    'home .c file',
    'release app.data sqlite',
    'release empty directory',
    'release node_modules/kept/b file',
    'release seed.txt file existed',
    'store a file',
  ]);
  assert.deepEqual(seen.dialled, [{ port: 6_379, during: 'service' }]);
  if (IS_ROOT) assert.deepEqual(seen.lookedUp, [{ name: 'cache', during: 'service' }]);
  assert.deepEqual(
    seen.pages.map(({ kind, path, status }) => `${kind} ${kind === 'unknown' ? '' : path} ${status}`),
    [
      'health /health 200',
      'asked /asked 404',
      'unknown  404',
      'root / 302',
      'root /in/ 200',
      'asset /in/a.css 404',
      'asset /b.js 200',
    ],
  );
  assert.equal(seen.pages[1]?.body, 'not /asked');

  const crashed = await tried(fleet, { ...request, variables: { ...variables, MODE: 'crash' } });
  assert.deepEqual([crashed.ends[2], crashed.ends[4], crashed.pages], ['service: 1', 'settings: 0', []]);
  assert.match(crashed.runs[2]?.output ?? '', /Error: no start with (?![\da-f]{64})/);
  assert.deepEqual([leftOf(fleet), existsSync('/idunn-test-data')], [[], false]);

  const mounts = { name: 'mounts', args: ['-p', 'fs.readFileSync("/proc/mounts", "utf8")'] };
  const plain = await tried(fleet, { recipe, commands: [mounts] });
  assert.match(plain.runs.at(-1)?.output ?? '', /\/app overlay rw/);
  assert.deepEqual([plain.writes, plain.askedPort], [[], plain.givenPort]);
});

test('a trial leaves the live state alone, and ends with its client or its daemon', {
  skip: needsGroups,
}, async (t) => {
  const { fleet, pid, root, recipe } = await shop(t, { hasState: true });
  assert.equal((await fleet.up('shop')).code, 0);
  await writeFile(join(root, 'media/live'), '');
  const commands = [{ name: 'list', args: ['-p', `fs.readdirSync("${root}/media").join()`] }];
  const seen = await tried(fleet, { recipe, commands, variables: { MODE: 'busy', CACHE: '127.0.0.1' } });
  assert.deepEqual([seen.runs.at(-1)?.output, existsSync(join(root, 'media/a'))], ['a,logo\n', false]);

  const client = new AbortController();
  const variables = { MODE: 'hang', UPLOADS: { slot: 'state-path:media' } };
  await fleet.client.try({ target: 'shop', ref: null, recipe, variables }, client.signal);
  const hangs = (id: string) =>
    existsSync(join(fleet.work, IS_ROOT ? 'releases/.rehearsals' : 'state/rehearsals', id, 'copy/state/media/hangs'));
  await until(() => leftOf(fleet).some(hangs), Boolean);
  assert.equal((await fleet.idunn('restart', 'shop')).code, 0);
  client.abort();
  await until(() => leftOf(fleet).length === 0, Boolean);

  await fleet.client.try({ target: 'shop', ref: null, recipe, variables }, new AbortController().signal);
  await until(() => leftOf(fleet).some(hangs), Boolean);
  process.kill(pid, 'SIGKILL');
  await until(() => !lives(pid), Boolean);
  await fleet.daemon();
  await until(() => leftOf(fleet).length === 0, Boolean);
});

test('a trial gets no secret that the binding does not grant', { skip: needsGroups }, async (t) => {
  const { fleet, recipe } = await shop(t);
  const request = {
    target: 'shop',
    ref: null,
    recipe: recipe.replace('[service]', '[service]\nsecrets = ["postgres"]'),
  };
  const events = await fleet.client.try(request, new AbortController().signal);
  let last: unknown = events;
  if (events.ok) for await (const event of events.value) last = event;
  assert.match(JSON.stringify(last), /not-admitted[^]*postgres/);
});

const NO_POSTGRES = !existsSync('/usr/lib/postgresql') && 'PostgreSQL is not installed';

test('a trial has an empty PostgreSQL database without a server', { skip: needsGroups || NO_POSTGRES }, async (t) => {
  const { fleet, recipe } = await shop(t);
  const store = '\n[[state.store]]\nid = "db"\nkind = "postgres"\n';
  const seen = await tried(fleet, {
    recipe: `${recipe}${store}[release_command]\n${byNode('query.mjs', 'CREATE TABLE notes AS SELECT 7')}`,
    variables: { DATABASE_URL: { slot: 'state-url:db' } },
    commands: [{ name: 'read', file: 'query.mjs', args: ['TABLE notes'] }],
  });
  assert.deepEqual([seen.runs.at(-1)?.output, seen.dialled, seen.listening.length], ['7\n', [], 1]);
});

test('a trial of an image shows what it wrote in its layer and its volumes', { skip: NO_PODMAN }, async (t) => {
  const fleet = await makeFleet(t);
  const { socket, podman } = await startPodman(t);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${socket}"\n`);
  const server = `#!/usr/bin/perl
open(my $file, ">>", $_) or die "$_: $!\\n" for "/app/new", "/data/notes", "/kept/one";
gethostbyname("cache");
socket(my $server, 2, 1, 0); bind($server, pack("Sna4x8", 2, 80, "\\0\\0\\0\\0")) or die "$!\\n"; listen($server, 8);
while (accept(my $client, $server)) {
  while (<$client>) { last if /^\\r?$/ }
  print $client "HTTP/1.0 200 OK\\r\\n\\r\\n";
}`;
  await writeImageArchive(join(fleet.repository, 'app.tar'), {
    programs: ['/usr/bin/perl'],
    files: { '/usr/bin/serve': server },
    homes: { '/app': 39 },
    config: { Cmd: ['serve'], Volumes: { '/data': {} } },
  });
  const service = 'protocol = "http"\nrouted = true';
  const port = Number(new URL(fleet.url).port) + 18;
  await addAttended(fleet, {
    target: 'shop',
    user: 'irc',
    files: {},
    service,
    health: 'kind = "http"\npath = "/"',
    port,
  });
  const binding = join(fleet.directory, 'bindings/shop.toml');
  await writeFile(binding, (await readFile(binding, 'utf8')).replace('single_process = true', 'driver = "container"'));
  await fleet.daemon();
  const recipe = (await readFile(join(fleet.repository, 'deployment/shop.toml'), 'utf8'))
    .replace('path = "shop"\nkind = "directory"', 'path = "app.tar"\nkind = "file"')
    .replace('artifact = "app"', 'image = { artifact = "app" }\nport = 80\nscratch = ["/data"]');
  const commands = [{ name: 'sum', args: ['perl', '-e', 'print 1 + 2'] }];
  const seen = await tried(fleet, { recipe: recipe + STORE.replace('mount = "media"', 'mount = "/kept"'), commands });
  assert.deepEqual([seen.runs.map(({ output }) => output).slice(1), seen.pages[0]?.status], [['', '3'], 200]);
  assert.deepEqual(seen.writes, ['elsewhere /app/new file', 'elsewhere /data/notes file', 'store one file']);
  assert.deepEqual([seen.listening, seen.lookedUp[0]?.name], [[{ address: '0.0.0.0', port: 80 }], 'cache']);
  assert.deepEqual([await podman('ps', '--all', '--quiet'), await podman('volume', 'ls', '--quiet')], ['', '']);
});

const WITH_REDIS = { skip: needsGroups || (!existsSync('/usr/bin/redis-server') && 'it needs Redis') };
test('a trial has neither the cache nor the Redis that a deployment would lack', WITH_REDIS, async (t) => {
  const { fleet, recipe } = await shop(t);
  const more = `[release_command]\n${byNode('redis.mjs', '')}`;
  const variables = { MODE: 'cache', BROKER: 'redis://127.0.0.1:6379' };
  const { runs, writes } = await tried(fleet, { recipe: `${recipe}${STORE}${more}`, variables });
  assert.match(JSON.stringify(runs), /has no network, so no Redis/);
  assert.deepEqual(writes, ['home  directory']);
});
