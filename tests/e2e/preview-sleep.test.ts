import assert from 'node:assert/strict';
import { existsSync, realpathSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { loginDigest, loginHash } from '@idunn/router';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { addOrders, rebindOrders } from './lib/orders.ts';
import { addSite } from './lib/static-site.ts';
import { until } from './lib/until.ts';
import { IS_ROOT, separate } from './lib/users.ts';

const LOGIN = { authorization: `Basic ${btoa('guest:secret')}` };

/** It does not start while the file `broken` exists. */
const program = (version: string, broken: string): string => `import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
if (existsSync('${broken}')) process.exit(3);
const answer = JSON.stringify({ version: '${version}', pid: process.pid, colour: process.env.COLOUR });
createServer((request, response) => setTimeout(() => response.end(answer), Number(request.url.slice(1))))
  .listen(Number(process.argv[2]), '127.0.0.1');
`;

async function sleepyFleet(t: TestContext) {
  const fleet = await makeFleet(t);
  let daemon = await fleet.daemon();
  const idunn = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
    return out + err;
  };
  const status = async (target: string) => {
    const answer = await fleet.client.status(target);
    return answer.ok ? answer.value.targets[0] : undefined;
  };
  const asleep = async (...targets: string[]): Promise<void> => {
    for (const target of targets) {
      await until(
        () => status(target),
        (seen) => seen?.health === 'asleep' && seen.admitted?.processes.length === 0 && seen.transaction === null,
        { againMs: 200 },
      );
    }
  };
  const crash = async (meanwhile?: () => unknown): Promise<void> => {
    process.kill(daemon, 'SIGKILL');
    await until(
      () => fleet.client.version(),
      ({ ok }) => !ok,
    );
    await meanwhile?.();
    daemon = await fleet.daemon();
  };
  const opened = async (target: string): Promise<unknown[]> => {
    const history = await fleet.client.history({ subject: target, limit: 1_000 });
    return history.ok
      ? history.value.entries.filter(({ kind, subject }) => kind === 'incident.opened' && subject === target)
      : assert.fail();
  };
  return { fleet, port: Number(new URL(fleet.url).port) + 18, idunn, status, asleep, crash, opened };
}

test('a service sleeps, and its first request wakes it', async (t) => {
  const { fleet, port, idunn, status, asleep, crash, opened } = await sleepyFleet(t);
  const broken = join(fleet.work, 'broken');
  const hash = await loginHash(loginDigest('guest:secret'), '0'.repeat(32));
  await addAttended(fleet, {
    target: 'notes',
    files: { 'server.mjs': program('one', broken) },
    service: 'path = "server.mjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    route: `sleep_after = "1s"\nhold_ms = 100\npassword = { user = "guest", hash = "${hash}" }`,
  });
  const binding = join(fleet.directory, 'bindings/notes.toml');
  await writeFile(binding, (await readFile(binding, 'utf8')).replace('[source]', '[source]\npoll = "4s"'));
  const ask = (path = '/') => fetch(`http://127.0.0.1:${port}${path}`, { method: 'POST', headers: LOGIN });
  const served = async (path?: string) => {
    const response = await ask(path);
    const body = await response.text();
    assert.equal(response.status, 200, body);
    return JSON.parse(body) as { version: string; pid: number; colour?: string };
  };
  await idunn('up', 'notes');

  await t.test('an open request keeps it awake, and only the password wakes it', async () => {
    const { pid } = await served('/3000');
    await asleep('notes');
    assert.ok(!existsSync(`/proc/${pid}`));
    assert.match(await idunn('status'), /^notes +z asleep/m);
    const before = await status('notes');
    assert.equal((await fetch(`http://127.0.0.1:${port}`)).status, 401);
    await idunn('freeze', 'engage', 'notes', '--reason', 'a freeze stops no wake');
    assert.equal((await status('notes'))?.admitted?.activation, before?.admitted?.activation);
    const begunMs = performance.now();
    const pids = await Promise.all(Array.from({ length: 20 }, async () => (await served()).pid));
    t.diagnostic(`woke in ${Math.round(performance.now() - begunMs)} ms`);
    assert.equal(new Set(pids).size, 1);
    const { release, admittedAt } = before?.admitted ?? assert.fail();
    assert.partialDeepStrictEqual((await status('notes'))?.admitted, { release, admittedAt });
    await idunn('freeze', 'clear', 'notes');
  });

  await t.test('no request fails in any phase, also if the daemon dies in it', async () => {
    const settings = join(fleet.work, 'state/route-settings/notes.json');
    const phaseNow = async (): Promise<string> =>
      JSON.parse(await readFile(settings, 'utf8').catch(() => '{}')).sleep?.phase ?? 'awake';
    const reaches = (phase: RegExp) => until(phaseNow, (now) => phase.test(now), { againMs: 1 });
    for (const phase of [/drowsy|asleep/, /asleep/]) {
      await reaches(phase);
      await served();
      await reaches(/awake/);
      await reaches(phase);
      let answer: Promise<unknown> | undefined;
      await crash(() => void (answer = served()));
      await answer;
      await reaches(/awake/);
    }
    await asleep('notes');
    const answer = served();
    await reaches(/waking|awake/);
    await crash();
    await answer;
  });

  await t.test('a new router wakes it too', async () => {
    await asleep('notes');
    const routerPid = async () => {
      const version = await fleet.client.version();
      return version.ok ? version.value.helpers?.routerPid : null;
    };
    const pid = (await routerPid()) ?? assert.fail();
    process.kill(pid, 'SIGKILL');
    await until(routerPid, (next) => Boolean(next) && next !== pid);
    await served();
  });

  await t.test('commands and new commits work on it', async () => {
    await asleep('notes');
    assert.equal((await fleet.up('notes')).outcome.outcome, 'unchanged');
    await asleep('notes');
    await idunn('restart', 'notes');
    await asleep('notes');
    await idunn('exec', 'notes', '--', '/bin/sleep', '3');
    await asleep('notes');
    const commit = await fleet.commit({ 'notes/server.mjs': program('two', broken) });
    await until(
      () => status('notes'),
      (seen) => seen?.admitted?.revision === commit,
      { againMs: 200 },
    );
    await asleep('notes');
    await idunn('env', 'set', 'notes', 'COLOUR=green');
    assert.partialDeepStrictEqual(await served(), { version: 'two', colour: 'green' });
    assert.deepEqual(await opened('notes'), []);
    assert.doesNotMatch(await idunn('history', 'notes'), /continuity/);
  });

  await t.test('replicas sleep and wake together', async () => {
    await idunn('scale', 'notes', '2');
    await asleep('notes');
    const pids = new Set<number>();
    await until(
      async () => pids.add((await served()).pid),
      ({ size }) => size === 2,
    );
    await asleep('notes');
    await until(
      () => [...pids].filter((pid) => existsSync(`/proc/${pid}`)),
      ({ length }) => length === 0,
    );
    await idunn('scale', 'notes', '1');
    assert.deepEqual(await opened('notes'), []);
  });

  await t.test('a wake that fails is told to visitors and opens an incident, until it succeeds', async () => {
    await asleep('notes');
    await writeFile(broken, '');
    const response = await ask();
    assert.deepEqual([response.status, Object(await response.json()).code], [503, 'wake-failed']);
    await until(
      () => opened('notes'),
      (all) => JSON.stringify(all).includes('admitted-process-lost'),
    );
    assert.notEqual((await status('notes'))?.health, 'asleep');
    await rm(broken);
    await idunn('restart', 'notes');
    await served();
  });

  await t.test('a service that is down stays down', async () => {
    await asleep('notes');
    await idunn('down', 'notes');
    assert.equal(Object(await (await ask()).json()).code, 'route-without-member');
    assert.equal((await status('notes'))?.health, 'down');
    await idunn('up', 'notes');
    await asleep('notes');
    await idunn('remove', 'notes', '--confirm', 'notes');
    assert.ok(!existsSync(join(fleet.work, 'state/route-settings/notes.json')));
  });

  await t.test('a static site ignores the key, and a preview asks not to be indexed', async () => {
    await addSite(fleet, 'pages', `listen = { port = ${port - 1} }\nsleep_after = "1s"`);
    const file = join(fleet.directory, 'bindings/pages.toml');
    await writeFile(file, `preview_of = "ghostlight"\n${await readFile(file, 'utf8')}`);
    await idunn('up', 'pages');
    const robots = async () => (await fetch(`http://127.0.0.1:${port - 1}`)).headers.get('x-robots-tag');
    assert.equal(await robots(), 'noindex, nofollow');
    assert.equal((await status('pages'))?.health, 'healthy');
  });
});

test('an app sleeps with its worker and its PostgreSQL', async (t) => {
  const { fleet, port, idunn, status, asleep, crash, opened } = await sleepyFleet(t);
  const { url } = await addOrders(fleet, 'postgres://unused');
  await mkdir(join(fleet.work, 'db'));
  await writeFile(
    join(fleet.directory, 'bindings/db.toml'),
    `schema = "idunn.binding/v1"
target = "db"
part_of = "orders"
source = { server = "postgres" }
state = { root = "${fleet.work}/db" }
secret.password = { stored = true, generate = true }
credential = [{ capability = "postgres", secret = "password", targets = ["orders"] }]
workload = { ${IS_ROOT ? 'user = "mail"' : ''} }
endpoint = {}
route = { protocol = "tcp", listen = { port = ${port - 1} } }
`,
  );
  await rebindOrders(
    fleet,
    (text) => `${text.replace('[route]', '[route]\nsleep_after = "2s"')}
[link.postgres]
service = "db"
port = 5432
[secret.postgres]
server = "db"
`,
  );
  const order = async (): Promise<void> => assert.equal((await fetch(url, { method: 'POST' })).status, 200);
  const count = async (part: string): Promise<number> =>
    ((await (await fetch(`${url}/orders`)).json()) as { part: string }[]).filter((one) => one.part === part).length;
  await idunn('up', 'orders');
  await order();
  const worker = (await status('orders'))?.admitted?.companions?.[0]?.pid ?? assert.fail('no worker runs');
  await asleep('orders', 'db');
  assert.ok(!existsSync(`/proc/${worker}`));

  // Nothing that Idunn does by itself may wake the server. Its slowest look at a state comes every two seconds.
  const before = (await status('db'))?.admitted?.activation;
  await crash();
  await idunn('status');
  await idunn('status', 'orders');
  await pause(5_000);
  assert.equal((await status('db'))?.admitted?.activation, before);

  const begunMs = performance.now();
  await order();
  t.diagnostic(`woke in ${Math.round(performance.now() - begunMs)} ms`);
  await until(
    () => count('worker'),
    (rows) => rows === 2,
  );
  await asleep('orders', 'db');
  await idunn('backup', 'orders');
  await order();
  await asleep('orders', 'db');
  await idunn('restore', 'orders', '--latest');
  assert.equal(await count('web'), 2);
  await asleep('orders', 'db');
  await idunn('job', 'run', 'orders', 'nightly');
  assert.equal(await count('job'), 1);
  await asleep('orders', 'db');
  assert.doesNotMatch(await idunn('down', 'orders'), /did not confirm/);
  assert.deepEqual([await opened('orders'), await opened('db')], [[], []]);
});

test('an app with the SDK and SQLite writes again after each wake', async (t) => {
  const { fleet, idunn, status, asleep, opened } = await sleepyFleet(t);
  if (IS_ROOT) await separate(fleet);
  await fleet.bind((text) => text.replace('[route]', '[route]\nsleep_after = "1s"'));
  await idunn('up', 'ghostlight');
  for (const epoch of [2, 3]) {
    await asleep('ghostlight');
    assert.equal((await fetch(`${fleet.url}/healthz`)).status, 200);
    assert.partialDeepStrictEqual((await status('ghostlight'))?.lease, { epoch, state: 'held' });
  }
  await asleep('ghostlight');
  assert.doesNotMatch(await idunn('status', 'ghostlight'), /ended|stale|failure/);
  assert.deepEqual(await opened('ghostlight'), []);
});
