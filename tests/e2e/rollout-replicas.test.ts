import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet, type Outcome, refusalOf } from './lib/fleet.ts';
import { lives } from './lib/lives.ts';
import { until } from './lib/until.ts';

/** Its health check always passes, so only a share of real requests shows a bad build. */
const server = (version: string, status = 200): string => `import { createServer } from 'node:http';
createServer((request, response) => {
  if (request.url === '/') response.statusCode = ${status};
  setTimeout(() => response.end('${version} ' + process.pid), 10);
}).listen(Number(process.argv[2]), '127.0.0.1');
`;

const POLICY = `schema = "idunn.policy/v1"

[rollout]
by = "request"
stages = [{ share = 25, window_ms = 2000 }, { share = 50, window_ms = 2000 }]
min_requests = 10

[rollout.pass]
success = 0.99
`;

test('I14: a rollout judges its candidate against all replicas, and then they follow', async (t) => {
  const fleet = await makeFleet(t);
  const port = Number(new URL(fleet.url).port) + 20;
  await addAttended(fleet, {
    target: 'web',
    files: { 'server.mjs': server('one') },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nargs = [{ slot = "endpoint-port" }]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/health"',
    interpreter: { name: 'node', path: process.execPath },
    port,
    endpoint: `from_port = ${port + 1}\nto_port = ${port + 5}`,
    // The replay would stop the bad build before its rollout.
    binding: '[rehearsal]\nreplay = "off"\n',
  });
  await mkdir(join(fleet.directory, 'policies'));
  await writeFile(join(fleet.directory, 'policies/web.toml'), POLICY);
  const binding = join(fleet.directory, 'bindings/web.toml');
  await writeFile(binding, `replicas = 2\npolicy = "web"\n${await readFile(binding, 'utf8')}`);
  await fleet.daemon();
  const up = async (): Promise<Outcome> =>
    JSON.parse((await fleet.idunn('up', 'web', '--json')).out.trimEnd().split('\n').at(-1) ?? '') as Outcome;
  const pids = async (): Promise<number[]> => {
    const look = async () => {
      const status = await fleet.client.status('web');
      return status.ok ? status.value.targets[0] : undefined;
    };
    const web = await until(look, (one) => one?.health === 'healthy' && one.transaction === null);
    return web?.replicas?.each.map(({ admitted }) => admitted?.processes[0]?.pid ?? assert.fail()) ?? assert.fail();
  };
  assert.equal((await up()).outcome, 'admitted');
  const old = await pids();

  const answers: string[] = [];
  const failed: string[] = [];
  const stop = new AbortController();
  const client = async (): Promise<void> => {
    while (!stop.signal.aborted) {
      try {
        const response = await fetch(`http://127.0.0.1:${port}/`);
        (response.ok ? answers : failed).push(await response.text());
      } catch (fault) {
        failed.push(String(fault));
      }
    }
  };
  const clients = Promise.all(Array.from({ length: 4 }, client));
  try {
    await fleet.commit({ 'web/server.mjs': server('two') });
    assert.equal((await up()).outcome, 'admitted');
    const rollout = await fleet.client.rollout('web');
    assert.ok(rollout.ok);
    const passed = rollout.value.decisions.flatMap(({ verdict, stage }) => (verdict === 'pass' ? stage : []));
    assert.deepEqual([rollout.value.state, passed], ['promoted', [1, 2]]);
    const followed = await pids();
    const shared = answers.slice(answers.findIndex((answer) => answer.startsWith('two')));
    assert.equal(shared[0], `two ${followed[0]}`, 'the judged process is replica 1');
    assert.ok(
      old.every((pid) => shared.includes(`one ${pid}`)),
      'each old replica served beside it',
    );
    assert.deepEqual([followed.length, old.filter(lives), failed], [2, [], []]);

    await fleet.commit({ 'web/server.mjs': server('bad', 500) });
    assert.equal(refusalOf(await up()).code, 'rollout-broken');
    assert.deepEqual([followed.filter(lives), failed.filter((answer) => !answer.startsWith('bad'))], [followed, []]);
  } finally {
    stop.abort();
    await clients;
  }
});
