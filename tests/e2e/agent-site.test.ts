import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { appendFile, chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { commitAll } from '../../scripts/lib/ghostlight-source.mjs';
import { addAttended } from './lib/attended.ts';
import { NO_HAPROXY, startHaproxy } from './lib/haproxy.ts';
import { NO_NGINX, startNginx } from './lib/nginx.ts';
import { notesServer } from './lib/notes.ts';
import { makeFleetWithAgent, NODE } from './lib/routed-agent.ts';
import { addSite } from './lib/static-site.ts';
import { until } from './lib/until.ts';
import { ask } from './lib/world.ts';

type Raven = Awaited<ReturnType<typeof makeFleetWithAgent>>;

const portOf = ({ fleet }: Raven, offset: number): number => Number(new URL(fleet.url).port) + offset;
const answerAt = (port: number, path = '/'): Promise<string> =>
  ask(`http://127.0.0.1:${port}`, path).then(({ status, body }) => `${status} ${body}`, String);

async function addService(raven: Raven, target: string, port: number, more: { route?: string; service?: string }) {
  await addAttended(raven.fleet, {
    target,
    files: { 'server.mjs': notesServer('one'), 'public/maintenance.html': 'soon' },
    service: `path = "server.mjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]
      protocol = "http"\nrouted = true\n${more.service ?? ''}`,
    health: 'kind = "http"\npath = "/"\ntimeout_ms = 5_000\nfreshness_ms = 30_000',
    interpreter: { name: 'node', path: NODE },
    port,
    route: more.route ?? '',
  });
  await raven.place(target);
}

test('a static release on an agent is deployed, rolled back and verified, and outlives the agent', async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, succeeds, fails } = raven;
  const [port, served] = [portOf(raven, 17), join(fleet.work, 'srv')];
  const statusOf = async () => JSON.parse((await fleet.idunn('status', 'docs', '--json')).out).targets[0];
  await chmod(fleet.work, 0o755);
  await mkdir(served);
  await addSite(fleet, 'docs', `listen = { host = "127.0.0.1", port = ${port} }`);
  await raven.place('docs');
  await raven.add();
  await raven.grant(['docs'], ['route']);
  await raven.start();
  assert.match(await fails('up', 'docs'), /places = .*\/var\/lib\/idunn-sites\/docs/);
  const places = `release_root = "${served}/releases"\ncurrent_link = "${served}/current"\n[route]`;
  await raven.place('docs', (text) => text.replace('node = "raven"', '').replace('[route]', places));
  assert.match(await fails('up', 'docs'), /powers = \["route", "static"\][^]*places = .*srv/);
  await raven.grant(['docs'], ['route', 'static'], [served]);
  await succeeds('up', 'docs');
  assert.equal(await answerAt(port), '200 docs');

  await writeFile(join(fleet.work, 'docs/public/index.html'), 'second');
  commitAll(join(fleet.work, 'docs'), 'A second page');
  await succeeds('up', 'docs');
  assert.equal(await answerAt(port), '200 second');
  assert.equal(JSON.parse(await succeeds('verify', 'docs', '--json')).verdict, 'ok');
  assert.match((await fleet.idunn('doctor')).out, /router on raven[^]*file server on raven/);

  await raven.stop('SIGKILL');
  const silent = await until(statusOf, ({ machine }) => machine.state === 'silent');
  assert.deepEqual([silent.health, silent.static.linked.state], ['unknown', 'unknown']);
  assert.equal(await answerAt(port), '200 second');
  assert.match(await fails('logs', 'docs', '--access'), /agent-silent/);
  await raven.start();
  await succeeds('rollback', 'docs');
  assert.equal(await answerAt(port), '200 docs');
  assert.equal((await statusOf()).health, 'healthy');
  await succeeds('remove', 'docs', '--confirm', 'docs');
  assert.deepEqual(
    readdirSync(served, { recursive: true }).filter((name) => name !== 'releases'),
    [],
  );
});

test('a static release on a destroyed machine is taken down, and can be removed', async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, home, succeeds } = raven;
  await addSite(fleet, 'docs', '');
  const places = `release_root = "${home}/data/releases"\ncurrent_link = "${home}/data/current"`;
  await raven.place('docs', (text) => text.replace('[route]', places));
  await raven.add();
  await raven.grant(['docs'], ['static']);
  await raven.start();
  await succeeds('up', 'docs');
  await raven.stop('SIGKILL');
  await until(
    () => fleet.idunn('machine', 'remove', 'raven', '--destroyed', '--confirm', 'raven'),
    ({ code }) => code === 0,
  );
  await until(
    () => fleet.idunn('status', 'docs', '--json'),
    ({ out }) => JSON.parse(out).targets[0].down !== undefined,
  );
  await succeeds('remove', 'docs', '--confirm', 'docs');
});

test('a service on an agent has its error pages, and an access log without secrets', async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, succeeds } = raven;
  const port = portOf(raven, 17);
  await addService(raven, 'shop', port, { service: 'error_pages = "public"' });
  await raven.add();
  await raven.grant(['shop'], ['route', 'secrets']);
  await raven.start();
  await succeeds('up', 'shop');
  await succeeds('env', 'set', 'shop', 'HOOK=plum-stone-17', '--secret');
  // More than one chunk of the stream.
  for (let count = 0; count < 100; count += 1) await answerAt(port, `/${'x'.repeat(900)}`);
  await answerAt(port, '/hook/plum-stone-17');

  const follower = spawn(process.execPath, [
    fleet.command,
    '--fleet',
    fleet.directory,
    'logs',
    'shop',
    '--access',
    '-f',
  ]);
  const ended = once(follower, 'close');
  t.after(() => (follower.kill(), ended));
  let shown = '';
  follower.stdout.on('data', (text) => (shown += text));
  const shows = (part: string) => until(() => shown.includes(part), Boolean);
  await shows('/hook/');
  await answerAt(port, '/later');
  await shows('/later');
  assert.doesNotMatch(shown, /plum/);
  assert.equal((await succeeds('logs', 'shop', '--access', '-n', '1000')).match(/ \/xxx/g)?.length, 100);

  await succeeds('maintenance', 'on', 'shop');
  assert.equal(await answerAt(port), '503 soon');
  await raven.stop('SIGKILL');
  await ended;
});

for (const [driver, start, skip] of [
  ['haproxy', startHaproxy, NO_HAPROXY],
  ['nginx', startNginx, NO_NGINX],
] as const) {
  test(`the ${driver} of an agent's machine carries a route through a deployment`, { skip }, async (t) => {
    const raven = await makeFleetWithAgent(t);
    const { fleet, succeeds, fails } = raven;
    const [port, proxy] = [portOf(raven, 17), await start(t)];
    await addService(raven, 'shop', port, { route: `driver = "${driver}"` });
    await raven.add();
    await raven.grant(['shop'], ['route']);
    await raven.start();
    assert.match(await fails('up', 'shop'), new RegExp(`powers = \\["route", "${driver}"\\]`));
    const configure = async (table: string): Promise<void> => {
      await raven.grant(['shop'], ['route', driver]);
      await appendFile(join(fleet.work, 'agent/agent.toml'), table);
    };
    await configure(`[${driver}]\nprogram = "${fleet.work}/missing"\n`);
    assert.match(await fails('up', 'shop'), /driver-unavailable[^]*agent\.toml on raven/);
    await configure(proxy.toml);
    await succeeds('up', 'shop');

    const seen = { isOn: true, answers: new Set([await answerAt(port)]) };
    const client = (async () => {
      while (seen.isOn) seen.answers.add(await answerAt(port));
    })();
    t.after(() => ((seen.isOn = false), client));
    await fleet.commit({ 'shop/server.mjs': notesServer('two') });
    await succeeds('up', 'shop');
    seen.isOn = false;
    await client;
    assert.deepEqual([...seen.answers.add(await answerAt(port))], ['200 one', '200 two']);
    assert.match((await fleet.idunn('doctor')).out, new RegExp(`driver ${driver} +carries shop; version`));
    await succeeds('remove', 'shop', '--confirm', 'shop');
    await until(
      () => answerAt(port),
      (answer) => answer.includes('ECONNREFUSED'),
    );
  });
}
