import assert from 'node:assert/strict';
import { once } from 'node:events';
import { globSync, readFileSync, realpathSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { whyNotIsolated } from '@idunn/drivers';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { NO_PODMAN, serveImages, startPodman } from './lib/podman.ts';
import { until } from './lib/until.ts';
import { IS_ROOT, OWN_USERS, separate } from './lib/users.ts';

const skip = !IS_ROOT && 'previews need root';
const NODE = realpathSync(process.execPath);

/** Each part reports what it reaches of the test's own fleet. A preview's part fails unless that is nothing. */
const APP = `import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { DatabaseSync } from 'node:sqlite';
import { text } from 'node:stream/consumers';
const { OTHERS, EXPECTED, PORT, DB, REDIS, PSQL, DATABASE_URL } = process.env;
const opens = (to) => new Promise((resolve) => {
  const socket = connect(to, () => (socket.destroy(), resolve(true))).on('error', () => resolve(false));
});
const reads = (path) => { try { return readFileSync(path).length > 0; } catch { return false; } };
const reached = [];
for (const [name, to] of Object.entries(JSON.parse(Buffer.from(OTHERS, 'hex')))) {
  if (typeof to === 'string' ? reads(to) : await opens(to)) reached.push(name);
}
const [part] = process.argv.slice(2);
console.log(part + ' reached [' + reached + ']');
if (EXPECTED === 'nothing' && reached.length > 0) process.exit(1);
process.on('SIGTERM', () => process.exit(0));
const redis = (command) => {
  const url = new URL(REDIS);
  const lines = 'AUTH ' + url.password + '\\r\\n' + command + '\\r\\nQUIT\\r\\n';
  return text(connect(url.port, url.hostname).on('connect', function () { this.write(lines); }));
};
const sql = (query) => execFileSync(PSQL, ['-Atc', query, DATABASE_URL]);
if (part === 'release' && REDIS) sql('CREATE TABLE IF NOT EXISTS answer AS SELECT 42'), await redis('PING');
// The throwaway servers of a rehearsal have no port. A low pid shows that they have a sandbox.
if (part === 'release' && REDIS && EXPECTED === 'nothing') {
  const [, pid, port] = /process_id:(\\d+).*tcp_port:(\\d+)/s.exec(await redis('INFO server'));
  if (port === '0' && Math.max(pid, Number(sql('SELECT pg_backend_pid()'))) > 200) process.exit(1);
}
if (part === 'sql') console.log(String(sql('TABLE answer')));
if (part === 'write') new DatabaseSync(DB).exec('CREATE TABLE IF NOT EXISTS written (a)');
if (part === 'worker') writeFileSync('/tmp/worker-' + PORT, 'runs'), setInterval(() => {}, 1000);
if (part === 'probe') await fetch('http://127.0.0.1:' + PORT);
if (part === 'web') {
  if (DB) new DatabaseSync(DB).exec('CREATE TABLE IF NOT EXISTS notes (a)');
  createServer(async ({ url }, response) => {
    if (url === '/pid') return response.end(String(process.pid));
    if (url === '/sql') return response.end(sql('TABLE answer'));
    if (url === '/redis') return response.end(await redis('INCR visits'));
    response.end(url === '/worker' ? String(reads('/tmp/worker-' + PORT)) : reached.join());
  }).listen(PORT, '127.0.0.1');
}
`;
const EVERYTHING = 'data,release,binding,process,route,socket,abstract';

/** A fleet in which an ordinary service runs, and what a program could reach of that. */
async function besideShop(t: TestContext, prepare?: (fleetFile: string) => Promise<void>) {
  const fleet = await makeFleet(t);
  await prepare?.(join(fleet.directory, 'fleet.toml'));
  const port = (offset: number): number => Number(new URL(fleet.url).port) + offset;
  const done = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
    return out;
  };
  const ask = async (offset: number, path = '/') => (await fetch(`http://127.0.0.1:${port(offset)}${path}`)).text();
  await addAttended(fleet, {
    target: 'shop',
    files: {
      'main.cjs': `require('http').createServer((_, to) => to.end(__filename)).listen(process.argv[2]);`.replace(
        '[2])',
        "[2], '127.0.0.1')",
      ),
    },
    service: 'path = "main.cjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"',
    interpreter: { name: 'node', path: NODE },
    user: 'lp',
    port: port(10),
  });
  const daemon = await fleet.daemon();
  await done('up', 'shop');
  const [data, socket, abstract] = [join(fleet.work, 'orders.csv'), join(fleet.work, 'shop.sock'), `\0${fleet.id}`];
  await writeFile(data, 'orders');
  for (const path of [socket, abstract]) {
    const server = createServer((client) => client.destroy()).listen({ path, writableAll: path === socket });
    await once(server, 'listening');
    t.after(() => void server.close());
  }
  const bindingOf = (target: string): string => join(fleet.directory, `bindings/${target}.toml`);
  const others = {
    data,
    release: await ask(10),
    binding: bindingOf('shop'),
    process: `/proc/${process.pid}/cmdline`,
    route: { host: '127.0.0.1', port: port(10) },
    socket: { path: socket },
    abstract: { path: abstract },
  };
  const rebind = async (target: string, change: (text: string) => string) =>
    writeFile(bindingOf(target), change(await readFile(bindingOf(target), 'utf8')));
  const asPreview = (target: string) =>
    rebind(target, (text) => `preview_of = "shop"\n${text.replace('"anything"', '"nothing"')}`);
  const environment = `[environment]
OTHERS = "${Buffer.from(JSON.stringify(others)).toString('hex')}"
EXPECTED = "anything"
PORT = "{endpoint-port}"
`;
  return { fleet, port, done, ask, daemon, bindingOf, rebind, asPreview, environment, others };
}

const program = (part: string): string => `path = "app.mjs"\ninterpreter = "node"\nargs = ["${part}"]`;
const service = (...more: string[]): string => `${program('web')}
required_environment = ${JSON.stringify(['OTHERS', 'EXPECTED', 'PORT', ...more])}
protocol = "http"
routed = true`;
const HTTP = 'kind = "http"\npath = "/"';
const NATIVE = { files: { 'app.mjs': APP }, interpreter: { name: 'node', path: NODE }, user: 'irc' };

test('the machine says whether it can isolate', { skip }, async () => {
  assert.equal(await whyNotIsolated({}, true), null);
  for (const bubblewrap of [null, '/bin/false']) {
    assert.equal((await whyNotIsolated({ bubblewrap }, true))?.code, 'isolation-unavailable');
  }
});

test('no program of a preview with SQLite reaches another service', { skip }, async (t) => {
  const { fleet, port, done, ask, daemon, asPreview, environment } = await besideShop(t);
  await mkdir(join(fleet.work, 'fix'));
  await addAttended(fleet, {
    ...NATIVE,
    target: 'fix',
    service: `${service('DB')}\nscratch = ["cache"]`,
    health: HTTP,
    recipe: `[state]\nstore = [{ id = "db", kind = "sqlite", path = "app.db" }]
[release_command]\n${program('release')}
[[process]]\nid = "worker"\nsettle_ms = 300\n${program('worker')}
[[job]]\nid = "nightly"\nschedule = "0 0 1 1 *"\n${program('job')}`,
    port: port(11),
    binding: `[state]\nroot = "${fleet.work}/fix"\ntransition = "migrate"\n[rehearsal]\nnetwork = true
${environment}DB = "{state-path:db}"`,
  });
  const exec = (part: string, ...how: string[]) => done('exec', 'fix', ...how, '--', 'node', 'app.mjs', part);
  await done('up', 'fix');
  assert.equal(await ask(11), EVERYTHING);
  assert.match(await exec('command'), /data,release,binding,route/);

  // The rehearsal, the release command and the worker each fail the deployment if they reach anything.
  await asPreview('fix');
  await fleet.commit({ 'fix/changed': '' });
  await done('up', 'fix');
  assert.equal(await ask(11), '');
  await until(
    () => ask(11, '/worker'),
    (runs) => runs === 'true',
  );
  assert.match(await exec('probe'), /reached \[\]/);
  assert.match(await exec('write', '--with-lease'), /reached \[\]/);
  assert.notEqual((await fleet.idunn('exec', 'fix', '--', 'sh', '-c', 'touch "$DB.new"')).code, 0);
  await done('job', 'run', 'fix', 'nightly');
  await done('verify', 'fix');

  const pid = Number(await ask(11, '/pid'));
  assert.equal(readFileSync(`/proc/${pid}/oom_score_adj`, 'utf8'), '1000\n');
  process.kill(daemon, 'SIGKILL');
  assert.equal(await ask(11), '');
  process.kill(pid, 'SIGKILL');
  await fleet.daemon();
  await until(
    () => ask(11).catch(() => null),
    (reached) => reached === '',
  );
  await done('down', 'fix');
});

const [PSQL] = globSync('/usr/lib/postgresql/*/bin/psql');

test('a preview reaches its own PostgreSQL and Redis, and they reach nothing', {
  skip: skip || (!PSQL && 'it needs psql'),
}, async (t) => {
  const { fleet, port, done, ask, bindingOf, asPreview, environment, others } = await besideShop(t);
  for (const [at, [server, user]] of [
    ['postgres', 'mail'],
    ['redis', 'news'],
  ].entries()) {
    await mkdir(join(fleet.work, `fix-${server}`));
    await writeFile(
      bindingOf(`fix-${server}`),
      `schema = "idunn.binding/v1"
target = "fix-${server}"
part_of = "fix"
source = { server = "${server}" }
state = { root = "${fleet.work}/fix-${server}" }
secret.password = { stored = true, generate = true }
credential = [{ capability = "${server}", secret = "password", targets = ["fix"] }]
workload = { user = "${user}" }
endpoint = {}
route = { protocol = "tcp", listen = { port = ${port(12 + at)} } }
`,
    );
  }
  await mkdir(join(fleet.work, 'fix'));
  await addAttended(fleet, {
    ...NATIVE,
    target: 'fix',
    service: service('PSQL', 'DATABASE_URL', 'REDIS'),
    health: HTTP,
    recipe: `[state]\nstore = [{ id = "db", kind = "postgres" }]\n[release_command]\n${program('release')}`,
    port: port(11),
    binding: `[state]\nroot = "${fleet.work}/fix"\ntransition = "migrate"\npostgres.secret = "admin"
[secret.admin]\nserver = "fix-postgres"
[link]\npostgres = { service = "fix-postgres", port = 5432 }\nredis = { service = "fix-redis", port = 6379 }
${environment}PSQL = "${PSQL}"
DATABASE_URL = "{state-url:db}"
REDIS = "redis://:{dependency-secret:redis}@{dependency-host:redis}:{dependency-port:redis}"`,
  });
  const said = async (server: string, command: string): Promise<string> => {
    const { out, err } = await fleet.idunn('exec', `fix-${server}`, '--', 'sh', '-c', command);
    return out + err;
  };
  const readsFile = () => said('postgres', `psql -Atc "SELECT 'has ' || pg_read_file('${others.data}')"`);
  const taker = createServer((redis) =>
    redis
      .on('error', () => {})
      .resume()
      .write('+OK\r\n+OK\r\n'),
  ).listen(port(14), '127.0.0.1');
  t.after(() => void taker.close());
  const callsOut = () =>
    said('redis', `redis-cli -p $PORT SET a 1; redis-cli -p $PORT MIGRATE 127.0.0.1 ${port(14)} a 0 5000 COPY`);
  await done('up', 'fix');
  assert.equal(await ask(11), EVERYTHING);
  assert.match(await readsFile(), /has orders/);
  assert.equal(await callsOut(), 'OK\nOK\n');

  for (const target of ['fix', 'fix-postgres', 'fix-redis']) await asPreview(target);
  await fleet.commit({ 'fix/changed': '' });
  for (const target of ['fix-postgres', 'fix-redis', 'fix']) await done('up', target);
  assert.deepEqual([await ask(11), await ask(11, '/sql')], ['', '42\n']);
  assert.match(await ask(11, '/redis'), /^:1\r$/m);
  assert.match(await done('exec', 'fix', '--with-lease', '--', 'node', 'app.mjs', 'sql'), /reached \[\]\n42/);
  assert.match(await readsFile(), /No such file/);
  assert.match(await callsOut(), /IOERR/);
  await done('restart', 'fix-postgres');
  assert.equal(await ask(11, '/sql'), '42\n');
  await done('backup', 'fix');
  await done('backup', 'fix', '--try');
});

test('a preview that uses the SDK is deployed twice', { skip }, async (t) => {
  const fleet = await makeFleet(t);
  if (!OWN_USERS) await separate(fleet);
  await fleet.bind((text) => `preview_of = "shop"\n${text}`);
  await fleet.daemon();
  for (const words of [['up'], ['restart'], ['verify']]) {
    const { code, out, err } = await fleet.idunn(...words, 'ghostlight');
    assert.equal(code, 0, out + err);
  }
});

test('a preview’s container leaves the machine’s network, and is probed inside', { skip: NO_PODMAN }, async (t) => {
  const hub = await serveImages(t, { 'fix:1': { programs: [process.execPath], files: { '/app.mjs': APP } } });
  const { socket } = await startPodman(t, hub.address);
  const { fleet, port, done, ask, rebind, asPreview, environment } = await besideShop(t, (file) =>
    appendFile(file, `\n[containers]\nsocket = "${socket}"\n`),
  );
  await addAttended(fleet, {
    target: 'fix',
    user: 'irc',
    files: {},
    service: '',
    health: '',
    port: port(11),
    // A preview pulls from a registry with a port only if its binding names that.
    binding: `${environment}\n[runner.dockerfile]\nkind = "dockerfile"\nregistries = ["${hub.address}"]\n`,
  });
  const argv = (part: string): string[] => [process.execPath, '/app.mjs', part];
  await fleet.commit({
    'deployment/fix.toml': `schema = "idunn.recipe/v1"
target = "fix"
health = { kind = "command", argv = ${JSON.stringify(argv('probe'))}, route_path = "/", timeout_ms = 10000 }
[service]
image = "${hub.address}/fix@${hub.digests[0]}"
args = ${JSON.stringify(argv('web'))}
required_environment = ["OTHERS", "EXPECTED", "PORT"]
protocol = "http"
routed = true
`,
  });
  await rebind('fix', (text) => text.replace('single_process = true', 'driver = "container"\nnetwork = "host"'));
  await done('up', 'fix');
  assert.equal(await ask(11), 'route,abstract');
  await asPreview('fix');
  await done('up', 'fix');
  assert.equal(await ask(11), '');
  assert.match(await done('exec', 'fix', '--', ...argv('command')), /reached \[\]/);
});
