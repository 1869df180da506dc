import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { mkdir, rm } from 'node:fs/promises';
import { test } from 'node:test';
import { endFleet } from '../../scripts/lib/end-fleet.mjs';
import { eventually } from './lib/admin.ts';
import { succeeds } from './lib/commands.ts';
import { enterCluster } from './lib/enter.ts';
import { clusterFleet } from './lib/fleet.ts';
import { isReady } from './lib/namespace.ts';
import { addSample } from './lib/sample.ts';
import { visit } from './lib/traffic.ts';

const skip = await enterCluster();

test('a service in a cluster keeps its commands', { skip }, async (t) => {
  const fleet = await clusterFleet(t, 'ingress_class = "edge"');
  const { namespace } = fleet;
  const web = await addSample(fleet, {
    replicas: 2,
    service: 'required_environment = ["TOKEN", "WORD"]',
    route: 'names = ["shop.example.org"]',
    binding: '[environment]\nTOKEN = { secret = "TOKEN" }\nWORD = "$(HOME)$$"',
  });
  const idunn = (...words: readonly string[]) => succeeds(fleet, ...words);
  const command = [fleet.command, '--fleet', fleet.directory];
  const setToken = (input: string) =>
    execFileSync(process.execPath, [...command, 'secret', 'set', 'web', 'TOKEN'], { input });
  const get = async (path: string) => (await visit((await namespace.serviceUrl('web')) + path)).body;
  const names = async (kind: string) => (await namespace.list(kind)).map(({ metadata }) => metadata.name);
  const onlySet = async () =>
    (
      await eventually(
        () => names('replicasets'),
        (all) => all.length === 1,
      )
    ).join();
  const verifies = () =>
    eventually(
      () => fleet.idunn('verify', 'web'),
      ({ code }) => code === 0,
    );
  /** Each step builds on the one before, so the first failure ends the test. */
  async function step(name: string, act: () => Promise<unknown>): Promise<void> {
    let acted: Promise<unknown> = Promise.resolve();
    await t.test(name, async () => void (await (acted = act())));
    await acted;
  }
  await fleet.daemon();

  await step('up makes a set, a Service and an Ingress, and only the Secret holds a secret', async () => {
    setToken('first-token');
    await idunn('up', 'web');
    await web.serves('one');
    assert.equal((await namespace.pods()).filter(isReady).length, 2);
    assert.equal(await get('/env/TOKEN'), 'first-token');
    assert.equal(await get('/file/run/idunn/secrets/TOKEN'), 'first-token');
    assert.equal(await get('/env/WORD'), '$(HOME)$$');
    assert.doesNotMatch(JSON.stringify([await namespace.pods(), await namespace.list('replicasets')]), /first-token/);
    const spec = { ingressClassName: 'edge', rules: [{ host: 'shop.example.org' }] };
    assert.partialDeepStrictEqual(await namespace.list('ingresses'), [{ spec }]);
    await idunn('verify', 'web');
  });

  await step('logs are redacted, and followed into the next build', async () => {
    await get('/say/old:first-token');
    const follower = spawn(process.execPath, [...command, 'logs', 'web', '--follow'], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    t.after(() => follower.kill());
    let text = '';
    follower.stdout.on('data', (chunk) => (text += String(chunk)));
    const shows = (pattern: RegExp, count: number) =>
      eventually(
        () => text,
        (all) => all.match(pattern)?.length === count,
      );
    await shows(/old:/g, 1);
    await get('/say/new:first-token');
    await web.deploy('two');
    await web.serves('two');
    await shows(/one listens|old:|new:|two listens|one stops/g, 8);
    follower.kill();
    const saved = await idunn('logs', 'web', '--previous');
    assert.equal(saved.match(/one listens|old:|new:/g)?.length, 4, saved);
    assert.doesNotMatch(text + saved, /first-token/);
  });

  await step('scale changes only the count', async () => {
    const set = await onlySet();
    await idunn('scale', 'web', '3');
    assert.equal((await namespace.pods()).filter(isReady).length, 3);
    await idunn('scale', 'web', '1');
    assert.deepEqual(await names('replicasets'), [set]);
  });

  await step('rollback keeps the user’s part of the Service', async () => {
    const own = await namespace.api<{ spec: { ports: object } }>('PATCH', 'services/web', {
      spec: { type: 'NodePort' },
    });
    await idunn('rollback', 'web');
    await web.serves('one');
    const spec = { type: 'NodePort', ports: own.spec.ports };
    assert.partialDeepStrictEqual(await namespace.api('GET', 'services/web'), { spec });
  });

  await step('an edited template is reported; restart mends it, and reads the secrets anew', async () => {
    await namespace.api('PATCH', `replicasets/${await onlySet()}`, {
      spec: { template: { spec: { hostname: 'edited' } } },
    });
    await eventually(
      () => fleet.idunn('status', 'web'),
      ({ out }) => /pod template of \S+ was edited/.test(out),
    );
    assert.notEqual((await fleet.idunn('verify', 'web')).code, 0);
    setToken('second-token');
    await idunn('restart', 'web');
    await eventually(
      () => get('/env/TOKEN'),
      (token) => token === 'second-token',
    );
  });

  await step('a deleted set and a deleted Service are put back', async () => {
    const set = await onlySet();
    await namespace.api('DELETE', `replicasets/${set}`);
    await eventually(
      () => get('/'),
      (body) => body.startsWith('one ') && !body.includes(set),
    );
    await eventually(
      () => names('secrets'),
      (all) => all.length === 1,
    );
    await namespace.api('DELETE', 'services/web');
    await eventually(
      () => names('services'),
      (all) => all.length === 1,
    );
    // The new Service has a new address, which kube-proxy routes a moment later.
    await web.serves('one');
    await verifies();
  });

  await step('after the runtime directory is lost, as in a reboot, the same pods are attended', async () => {
    const set = await onlySet();
    await endFleet({ fleet: fleet.directory, runtime: fleet.runtime, graceMs: 5_000 });
    await rm(fleet.runtime, { recursive: true, force: true });
    await mkdir(fleet.runtime, { mode: 0o700 });
    assert.match(await get('/say/alone:second-token'), /^one /);
    await fleet.daemon();
    await verifies();
    assert.deepEqual(await names('replicasets'), [set]);
    assert.match(await idunn('logs', 'web'), /alone:(?!second-token)/);
  });

  await step('down and revoke leave no pod, and remove leaves nothing', async () => {
    const running = async () => (await namespace.pods()).filter(({ status }) => status.phase === 'Running');
    await idunn('down', 'web');
    assert.deepEqual([await running(), await names('replicasets'), await names('secrets')], [[], [], []]);
    await web.commit('three');
    await idunn('up', 'web');
    const [, build = ''] =
      /"admitted":\s*\{[^}]*"build":\s*"([^"]+)"/.exec(await idunn('status', 'web', '--json')) ?? [];
    await web.serves('three');
    await idunn('release', 'revoke', build, '--reason', 'a test', '--stop');
    assert.deepEqual(await running(), []);
    await idunn('remove', 'web', '--confirm', 'web');
    for (const kind of ['replicasets', 'secrets', 'services', 'ingresses'])
      assert.deepEqual(await names(kind), [], kind);
  });
});
