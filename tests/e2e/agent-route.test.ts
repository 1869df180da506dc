import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { lives } from './lib/lives.ts';
import { makeFleetWithAgent, NODE } from './lib/routed-agent.ts';
import { until } from './lib/until.ts';
import { ask, journal, json, type VersionAnswer, writers } from './lib/world.ts';

const refusesConnections = (url: string): Promise<boolean> =>
  until(
    () => ask(url, '/').then(() => false, Boolean),
    (is) => is,
  );

test('a route on an agent loses no request in a handover, a restart of the agent, or without a daemon', async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, home, succeeds, fails } = raven;
  const state = join(home, 'data/world');
  await raven.place('ghostlight', (text) => text.replace(/^root = .*/m, `root = "${state}"`));
  const daemon = await raven.add();
  await mkdir(state, { recursive: true, mode: 0o700 });
  await raven.grant(['ghostlight'], []);
  await raven.start();
  assert.match(await fails('up', 'ghostlight'), /agent-not-granted[^]*powers = \["route"\]/);
  assert.equal(existsSync(join(home, 'run/router.sock')), false);

  await raven.grant(['ghostlight'], ['route']);
  await succeeds('up', 'ghostlight');
  const revision = async (): Promise<string> => (await json<VersionAnswer>(fleet.url, '/version')).revision;
  const first = await revision();
  const load = writers(fleet.url, 3, 5);
  t.after(() => load.stop());
  const second = await fleet.commit({ 'NEWS.md': 'A second build\n' });
  await succeeds('up', 'ghostlight');
  assert.equal(await revision(), second);

  process.kill(daemon, 'SIGKILL');
  await raven.stop('SIGKILL');
  await until(
    () => lives(daemon),
    (is) => !is,
  );
  await json(fleet.url, '/events', { id: 'alone', text: 'Neither daemon nor agent runs.' });
  await fleet.daemon();
  await raven.start();
  await succeeds('rollback', 'ghostlight');
  assert.equal(await revision(), first);
  const { acked, failed } = await load.stop();
  const kept = new Set((await journal(fleet.url)).map(({ id }) => id));
  assert.deepEqual([failed, acked.filter(({ id }) => !kept.has(id))], [[], []]);
  t.diagnostic(`${acked.length} writes`);
  assert.equal(JSON.parse(await succeeds('verify', 'ghostlight', '--json')).verdict, 'ok');

  await succeeds('maintenance', 'on', 'ghostlight');
  assert.equal((await ask(fleet.url, '/version')).status, 503);
  await succeeds('maintenance', 'off', 'ghostlight');
  assert.equal((await ask(fleet.url, '/version')).status, 200);

  // What was granted once can still be ended.
  await raven.grant([], []);
  await succeeds('down', 'ghostlight');
  await refusesConnections(fleet.url);
  await succeeds('remove', 'ghostlight', '--confirm', 'ghostlight');
  await raven.stop('SIGTERM');
  await until(
    () => existsSync(join(home, 'run/router.sock')),
    (is) => !is,
  );
});

const server = (version: string, status = 200): string => `import { createServer } from 'node:http';
console.log('started');
createServer((request, response) => {
  response.statusCode = request.url === '/health' ? 200 : ${status};
  response.end('${version} ' + process.pid);
}).listen(Number(process.argv[2]), '127.0.0.1');
`;

test('a target on an agent has staged rollouts and replicas', async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, succeeds, fails } = raven;
  const port = Number(new URL(fleet.url).port) + 20;
  const url = `http://127.0.0.1:${port}`;
  await addAttended(fleet, {
    target: 'web',
    files: { 'server.mjs': server('one') },
    service: `path = "server.mjs"\ninterpreter = "node"\nargs = [{ slot = "endpoint-port" }]
      protocol = "http"\nrouted = true`,
    health: 'kind = "http"\npath = "/health"\ntimeout_ms = 5_000\nfreshness_ms = 30_000',
    interpreter: { name: 'node', path: NODE },
    port,
    endpoint: `from_port = ${port + 1}\nto_port = ${port + 6}`,
    // A bad version must get past the replay, to be judged by its share.
    binding: '[rehearsal]\nreplay = "warn"\n',
  });
  await raven.place('web');
  await raven.add();
  await raven.grant(['web'], ['route']);
  await raven.start();
  await succeeds('up', 'web');

  const seen = { isOn: true, answers: [] as string[], failed: [] as string[] };
  const client = async (): Promise<void> => {
    while (seen.isOn) {
      const { status, body } = await ask(url, '/').catch((fault: unknown) => ({ status: 0, body: String(fault) }));
      (status === 200 ? seen.answers : seen.failed).push(body);
    }
  };
  const clients = client();
  t.after(() => ((seen.isOn = false), clients));
  /** The bodies of the next 50 answers. */
  const next = async (): Promise<string[]> => {
    const from = seen.answers.length + 1;
    return [
      ...new Set(
        await until(
          () => seen.answers.slice(from),
          (all) => all.length >= 50,
        ),
      ),
    ];
  };

  const policy = join(fleet.directory, 'policies/web.toml');
  await mkdir(join(fleet.directory, 'policies'), { recursive: true });
  const rules =
    'by = "request"\nmin_requests = 20\nstages = [{ share = 50, window_ms = 1_000 }]\n[rollout.pass]\nsuccess = 0.9';
  await writeFile(policy, `schema = "idunn.policy/v1"\n[rollout]\n${rules}\n`);
  await raven.place('web', (text) => text.replace('node = "raven"', 'policy = "web"'));
  await fleet.commit({ 'web/server.mjs': server('bad', 500) });
  assert.match(await fails('up', 'web'), /rollout/);
  assert.match((await next()).join(), /^one \d+$/);
  assert.deepEqual(new Set(seen.failed.splice(0).map((body) => body.split(' ')[0])), new Set(['bad']));
  await fleet.commit({ 'web/server.mjs': server('two') });
  await succeeds('up', 'web');
  assert.match((await next()).join(), /^two \d+$/);

  await writeFile(policy, 'schema = "idunn.policy/v1"\n');
  await raven.place('web', (text) => text.replace('node = "raven"', 'replicas = 2'));
  await fleet.commit({ 'web/server.mjs': server('three') });
  await succeeds('up', 'web');
  await until(next, (bodies) => /^three \d+,three \d+$/.test(bodies.join()));
  await fleet.commit({ 'web/server.mjs': server('four') });
  await succeeds('up', 'web');
  await until(next, (bodies) => /^four \d+,four \d+$/.test(bodies.join()));
  seen.isOn = false;
  await clients;
  assert.deepEqual(seen.failed, []);
  assert.match((await fleet.idunn('doctor')).out, /user separation .*run by their agent’s user: web;/);
  const replicasInLog = async (...words: string[]): Promise<string[] | undefined> =>
    (await succeeds('logs', 'web', '--json', ...words)).match(/(?<="replica":)\d/g)?.toSorted();
  assert.deepEqual([await replicasInLog(), await replicasInLog('--replica', '2')], [['1', '2'], ['2']]);
  assert.equal(JSON.parse(await succeeds('verify', 'web', '--json')).verdict, 'ok');
  await succeeds('down', 'web');
  await succeeds('remove', 'web', '--confirm', 'web');
  await refusesConnections(url);
});
