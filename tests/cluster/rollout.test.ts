import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { Agent } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { eventually } from './lib/admin.ts';
import { enterCluster } from './lib/enter.ts';
import { clusterFleet } from './lib/fleet.ts';
import { addSample } from './lib/sample.ts';
import { startTraefik, visit } from './lib/traffic.ts';

const skip = await enterCluster();

const host = 'web.test';
const CLIENTS = 150;
/** Each sender's pause between two requests. */
const PACE_MS = 40;
const policy = (windowMs: number): string => `schema = "idunn.policy/v1"
[rollout]
stages = [{ share = 40, window_ms = ${windowMs} }, { share = 60, window_ms = ${windowMs} }]
min_requests = 20
[rollout.pass]
success = 0.99
`;

test('I14: a rollout in a cluster shares the clients of an ingress', { skip }, async (t) => {
  const fleet = await clusterFleet(t);
  const { namespace } = fleet;
  const web = await addSample(fleet, { replicas: 2, route: `names = ["${host}"]` });
  const setWindow = (windowMs: number) => writeFile(join(fleet.directory, 'policies/web.toml'), policy(windowMs));
  await mkdir(join(fleet.directory, 'policies'));
  await setWindow(6_000);
  await web.bind((text) => `policy = "web"\n${text}`);
  const daemon = await fleet.daemon();
  await web.deploy('one');
  const [direct, ingress] = [await web.serves('one'), await startTraefik(t, namespace)];
  await eventually(
    () => visit(ingress, { host }),
    ({ status }) => status === 200,
  );

  const agents = Array.from(
    { length: CLIENTS },
    (_, at) => new Agent({ keepAlive: true, localAddress: `127.0.1.${at + 1}` }),
  );
  const failed: string[] = [];
  const over = new AbortController();
  let sent = 0;
  async function send(url: string): Promise<void> {
    for (; !over.signal.aborted; await setTimeout(PACE_MS)) {
      const agent = agents[sent++ % CLIENTS];
      const { status, body } = await visit(url, { host, ...(url === ingress && agent && { agent }) });
      if (status !== 200) failed.push(`${url}: ${status} ${body}`);
    }
  }
  const load = Promise.all([ingress, ingress, ingress, direct].map(send));
  /** The build that answers each of some clients. */
  const builds = (): Promise<string[]> =>
    Promise.all(
      agents.slice(0, 30).map(async (agent) => (await visit(ingress, { host, agent })).body.replace(/ .*/, '')),
    );
  const isShared = (seen: string[]): boolean => seen.includes('two') && seen.includes('three');
  async function leavesOnly(build: string): Promise<void> {
    for (const [kind, count] of Object.entries({ pods: 2, replicasets: 1, services: 1, secrets: 1 })) {
      await eventually(
        () => namespace.list(kind),
        ({ length }) => length === count,
      );
    }
    assert.deepEqual(new Set(await builds()), new Set([build]));
    assert.deepEqual(
      failed.splice(0).filter((one) => !one.includes(': 500 bad ')),
      [],
    );
  }
  async function up(build: string, code: number): Promise<string> {
    await web.commit(build);
    const ran = await fleet.idunn('up', 'web', '--timeout', '200');
    assert.equal(ran.code, code, ran.out + ran.err);
    return (await fleet.idunn('rollout', 'status', 'web', '--json')).out;
  }

  await t.test('a good build passes both stages, and no request fails', async () => {
    assert.equal((await up('two', 0)).match(/"verdict": ?"pass"/g)?.length, 2);
    await leavesOnly('two');
  });

  await t.test('a bad build is aborted', async () => {
    assert.match(await up('bad', 5), /rollout-broken/);
    await leavesOnly('two');
  });

  await t.test('a replaced router voids the window, and without the daemon all traffic returns', async () => {
    await setWindow(3_600_000);
    await web.commit('three');
    const following = fleet.idunn('up', 'web', '--timeout', '1');
    const sides = await eventually(builds, isShared).then(builds);
    const [router] = await namespace.list('pods?labelSelector=idunn/process=idunn.router');
    await namespace.api('DELETE', `pods/${router?.metadata.name}`);
    await eventually(
      () => fleet.idunn('rollout', 'status', 'web'),
      ({ out }) => out.includes('the router was restarted'),
    );
    await following;
    process.kill(daemon, 'SIGKILL');
    await eventually(builds, (seen) => seen.every((build) => build === 'two'));
    await fleet.daemon();
    // Whichever router a client reaches, it gets the side that it had.
    await eventually(builds, (seen) => seen.join() === sides.join());
    assert.equal((await fleet.idunn('rollout', 'abort', 'web')).code, 0);
    await leavesOnly('two');
  });

  over.abort();
  await load;
  t.diagnostic(`${sent} requests`);
});
