import assert from 'node:assert/strict';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet, inEngine } from './lib/compose-project.ts';
import { makeFleet, type Ran } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const skip = await enterComposeHost();

const PASSWORD = 'the-password-of-the-check';
const PAGES = ['/', '/about', '/help', '/explore', '/account'];

/** `/logins` counts the logins, which are the only writes. */
const server = (broken: 'nothing' | 'login' | 'script' | 'pages'): string => `
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
const [broken, logins] = ['${broken}', process.argv[2] + '/logins'];
appendFileSync(logins, '');
createServer(({ url, method, headers }, response) => {
  const send = (status, body, more) => response.writeHead(status, { 'content-type': 'text/html', ...more }).end(body);
  if (method === 'POST') return broken === 'login' ? send(403) : send(200, appendFileSync(logins, '.'));
  if (url === '/logins') return send(200, String(readFileSync(logins).length));
  if (url === '/app.js') return send(broken === 'script' ? 404 : 200, 'run();');
  if (url === '/account' && !headers.cookie) return send(302, '', { location: '/' });
  if (broken === 'pages' && url !== '/' && url !== '/install') return send(302, '', { location: '/install' });
  send(200, '<script src="/app.js"></script><p>' + url.repeat(101));
}).listen(Number(process.argv[3]), process.argv[4]);
process.on('SIGTERM', () => process.exit(0));
`;

const CHECK = `const { status } = await fetch(process.env.IDUNN_CHECK_URL ?? 'http://web:3000', { method: 'POST' });
console.log('the login with', process.env.PASSWORD, 'answered', status);
process.exit(status === 200 ? 0 : 3);
`;

const COMPOSE = `services:
  web:
    image: node
    command: [node, /server.mjs, /data, "3000", 0.0.0.0]
    ports: ["127.0.0.1:8080:3000"]
    volumes: ["./server.mjs:/server.mjs:ro", "data:/data"]
  login:
    image: node
    profiles: [idunn-check]
    depends_on: [web]
    command: [node, /check.mjs]
    environment: { PASSWORD: "\${PASSWORD}" }
    volumes: ["./check.mjs:/check.mjs:ro"]
volumes: { data: {} }
`;

const textOf = ({ out, err }: Ran): string => (out + err).replace(/\s+/g, ' ');

function assertStopped(ran: Ran, evidence: RegExp): void {
  assert.notEqual(ran.code, 0, ran.out);
  assert.match(textOf(ran), evidence);
  assert.ok(!textOf(ran).includes(PASSWORD));
}

async function visitPages(url: string, accessLog: () => Promise<Ran>): Promise<void> {
  for (const path of PAGES) assert.equal((await fetch(url + path, { headers: { cookie: 'a=b' } })).status, 200);
  await until(accessLog, ({ out }) => out.includes('/account'));
}

const loginsAt = async (url: string): Promise<string> => (await fetch(`${url}/logins`)).text();

test('a project is stopped by its own check, and by pages that lead to an installer', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', {
    'compose.yaml': COMPOSE,
    'server.mjs': server('nothing'),
    'check.mjs': CHECK,
    '.gitignore': '.env\n',
    '.env': `PASSWORD=${PASSWORD}\n`,
  });
  const deploy = async (text: string): Promise<Ran> => {
    await project.commit({ 'server.mjs': text });
    return project.idunn('up', 'shop', '--yes');
  };
  assert.match(await project.firstUp(), /The check login did not run: Idunn runs checks from the second/);
  const url = await project.url();
  await visitPages(url, () => project.idunn('logs', 'shop', '--access'));

  const sound = await deploy(`${server('nothing')}// sound`);
  assert.equal(sound.code, 0, textOf(sound));
  assert.match(textOf(sound), /scripts and styles load.*the check login passed/);

  const failed = await deploy(server('login'));
  assertStopped(failed, /the check login failed with exit code 3.*the login with \S+ .*answered 403/);
  assert.doesNotMatch(textOf(failed), /asking the live version/);

  await project.commit({ 'compose.yaml': COMPOSE.replace('[idunn-check]', '[unused]') });
  assertStopped(await deploy(server('pages')), /has lost 3 of 4 public pages.*GET \/about led to \/install/);

  assert.equal(await loginsAt(url), '0');
  assert.deepEqual(Object.keys(await project.containers()), ['web']);
  await until(
    () => inEngine(fleet, 'container'),
    ({ length }) => length === 1,
  );
});

test('a recipe is stopped by its own check, and by a missing script', { skip: needsGroups }, async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const port = Number(new URL(fleet.url).port) + 18;
  const [root, url] = [join(fleet.work, 'shop'), `http://127.0.0.1:${port}`];
  await mkdir(root);
  await addAttended(fleet, {
    target: 'shop',
    ...(IS_ROOT && { user: 'irc' }),
    files: { 'server.mjs': server('nothing'), 'check.mjs': CHECK },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nargs = ["{state-path:app}", "{endpoint-port}", "127.0.0.1"]\n' +
      'protocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"\ninterval_ms = 200',
    recipe: '[[state.store]]\nid = "app"\nkind = "files"\npath = "files"\n\n[check]\nargv = ["node", "check.mjs"]\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `[state]\nroot = "${root}"\n\n[rehearsal]\ncompare = "stop"\n`,
  });
  const deploy = async (text: string): Promise<Ran> => {
    await fleet.commit({ 'shop/server.mjs': text });
    return fleet.idunn('up', 'shop');
  };
  assert.match(textOf(await fleet.idunn('up', 'shop')), /The check \[check\] did not run/);
  assertStopped(await deploy(server('login')), /failed with exit code 3.*answered 403/);

  await visitPages(url, () => fleet.idunn('logs', 'shop', '--access'));
  assertStopped(await deploy(server('script')), /does not serve: \/app\.js answered 404/);
  assert.match(textOf(await deploy(`${server('nothing')}// sound`)), /the check \[check\] passed/);
  assert.equal(await loginsAt(url), '0');

  // With shared writers, the rehearsal, the comparison and the check each have a start. This server fails one of them.
  let startsLeft = 0;
  await using gate = createServer((_, response) => void response.writeHead(--startsLeft === 0 ? 503 : 200).end());
  await once(gate.listen(0, '127.0.0.1'), 'listening');
  const gateUrl = `http://127.0.0.1:${(gate.address() as AddressInfo).port}`;
  const asksGate = `if (!(await fetch('${gateUrl}')).ok) process.exit(1);`;
  const binding = join(fleet.directory, 'bindings/shop.toml');
  const settings = (await readFile(binding, 'utf8')).replace('[state]\n', '$&shared_writers = true\n');
  await writeFile(binding, settings.replace('[rehearsal]\n', '$&network = true\n'));
  await fleet.commit({ 'shop/server.mjs': asksGate + server('nothing') });
  function failingStart(ordinal: number, ...flags: string[]): Promise<Ran> {
    startsLeft = ordinal;
    return fleet.idunn('up', 'shop', ...flags);
  }
  assertStopped(await failingStart(3), /The check \[check\] did not run/);
  assertStopped(await failingStart(2, '--yes', '--deploy-anyway'), /could not be compared.*--accept unrehearsed/);
  const accepted = await failingStart(2, '--accept', 'unrehearsed');
  assert.equal(accepted.code, 0, textOf(accepted));
});
