import assert from 'node:assert/strict';
import { realpathSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { NO_PODMAN, serveImages, startPodman } from './lib/podman.ts';
import { until } from './lib/until.ts';

const SIBLING = `require('node:http')
  .createServer(({ headers }, response) => response.end(process.argv[3] + ' ' + headers.host))
  .listen(process.argv[2], '127.0.0.1');`;

/** Knows its neighbours only by their compose names, and has no password. Each part counts itself in Redis. */
const APP = `import { lookup } from 'node:dns/promises';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
const redis = (command) => {
  const socket = connect(6379, 'redis');
  socket.write(command + '\\r\\nQUIT\\r\\n');
  return text(socket).then((reply) => reply.split('\\r\\n').slice(0, -2).at(-1));
};
const get = (url) => fetch(url).then((response) => response.text());
const [part, word] = process.argv.slice(2);
process.on('SIGTERM', () => process.exit(0));
await lookup('My_api.v1');
if (!/^:\\d/.test(await redis('INCR ' + part))) process.exit(1);
if (part === 'get') console.log(await get(word));
if (part === 'worker') setInterval(() => get('http://web:3000/').then(() => redis('SET called web'), () => {}), 200);
if (part === 'web') {
  if (process.env.NEEDS !== 'nothing') await get(process.env.NEEDS);
  createServer(async ({ url }, response) => {
    const asked = decodeURIComponent(url.slice(1));
    const ask = asked.startsWith('http') ? get : redis;
    response.end(asked === '' ? 'web' : await ask(asked).catch(() => 'failed'));
  }).listen(3000);
}
`;

const argv = (...words: string[]): string[] => [process.execPath, '/app.mjs', ...words];
const args = (part: string): string => `args = ${JSON.stringify(argv(part))}`;
const recipe = (image: string): string => `schema = "idunn.recipe/v1"
target = "shop"
state = { schema = "shop/1", store = [{ id = "data", kind = "files", path = "data" }] }
health = { kind = "http", path = "/" }
release_command = { ${args('release')} }
process = [{ id = "worker", settle_ms = 300, ${args('worker')} }]
[service]
image = "${image}"
${args('web')}
port = 3000
required_environment = ["NEEDS"]
protocol = "http"
routed = true
`;

test('containers reach their links by name, and a rehearsal reaches none that is live', {
  skip: NO_PODMAN,
}, async (t) => {
  const fleet = await makeFleet(t);
  const hub = await serveImages(t, { 'shop:1': { programs: [process.execPath], files: { '/app.mjs': APP } } });
  const { socket } = await startPodman(t, hub.address);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${socket}"\n`);
  const port = (offset: number): number => Number(new URL(fleet.url).port) + offset;
  const bindingOf = (target: string): string => join(fleet.directory, `bindings/${target}.toml`);
  const rebind = async (from: string | RegExp, to: string) =>
    writeFile(bindingOf('shop'), (await readFile(bindingOf('shop'), 'utf8')).replace(from, to));
  for (const [at, target] of ['api', 'files'].entries()) {
    await addAttended(fleet, {
      target,
      files: { 'main.cjs': SIBLING },
      service: `path = "main.cjs"\ninterpreter = "node"\nargs = ["{endpoint-port}", "${target}"]
protocol = "http"\nrouted = true`,
      health: 'kind = "http"\npath = "/"',
      interpreter: { name: 'node', path: realpathSync(process.execPath) },
      port: port(15 + at),
      route: target === 'api' ? 'names = ["api.example.test"]' : '',
    });
  }
  for (const name of ['shop', 'queue']) await mkdir(join(fleet.work, name));
  await writeFile(
    bindingOf('cache'),
    `schema = "idunn.binding/v1"
target = "cache"
source = { server = "redis" }
state = { root = "${fleet.work}/queue" }
secret.password = { stored = true, generate = true }
credential = [{ capability = "redis", secret = "password", targets = ["shop"] }]
workload = { user = "mail" }
endpoint = {}
route = { protocol = "tcp", listen = { port = ${port(17)} } }
`,
  );
  const binding = `[state]
root = "${fleet.work}/shop"
transition = "migrate"
[environment]
NEEDS = "nothing"
[link]
redis = { service = "cache", port = 6379 }
"My_api.v1" = { service = "api", port = 80 }
files = { service = "files", port = 80 }
web = { service = "shop", port = 3000 }
`;
  await addAttended(fleet, {
    target: 'shop',
    user: 'irc',
    files: {},
    service: '',
    health: '',
    port: port(18),
    binding,
  });
  await fleet.commit({ 'deployment/shop.toml': recipe(`${hub.address}/shop@${hub.digests[0]}`) });
  await rebind('single_process = true', 'driver = "container"');
  const daemon = await fleet.daemon();
  const ask = (what: string) =>
    fetch(`http://127.0.0.1:${port(18)}/${encodeURIComponent(what)}`).then((one) => one.text());
  const done = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
    return out;
  };
  await done('plan', 'shop');
  await done('up', 'shop');

  await t.test('the web process, the worker, the release command and exec reach them, and nothing else', async () => {
    assert.deepEqual(
      [await ask('http://My_api.v1/'), await ask('http://files/')],
      ['api api.example.test', 'files files'],
    );
    assert.equal(await ask(`http://127.0.0.1:${port(16)}/`), 'failed');
    assert.equal(await ask('http://web:3000/'), 'web');
    await until(
      () => ask('GET called'),
      (value) => value === 'web',
    );
    assert.match(await done('exec', 'shop', '--', ...argv('get', 'http://web:3000/')), /^web$/m);
    // Each was also rehearsed.
    assert.deepEqual([await ask('GET web'), await ask('GET release')], ['1', '1']);
  });

  await t.test('they outlive the daemon and a restart of the server, which status reports', async () => {
    process.kill(daemon, 'SIGKILL');
    assert.equal(await ask('PING'), '+PONG');
    await fleet.daemon();
    await done('down', 'cache');
    assert.match((await fleet.idunn('status')).out, /shop .*degraded.*redis \(link\).*cache is down/s);
    await done('up', 'cache');
    assert.equal(await ask('GET release'), '1');
  });

  await t.test('a start that needs a sibling is named, and the way out still spares the live Redis', async () => {
    await rebind('"nothing"', '"http://{dependency-host:files}:{dependency-port:files}/"');
    const { out, err } = await fleet.idunn('up', 'shop');
    assert.match((out + err).replaceAll(/\s+/g, ' '), /It called files:80.*network = true/);
    await appendFile(bindingOf('shop'), '[rehearsal]\nnetwork = true\n');
    await done('up', 'shop');
    assert.equal(await ask('GET web'), '2');
  });
});
