import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { test } from 'node:test';
import { eventually } from './lib/admin.ts';
import { succeeds } from './lib/commands.ts';
import { enterCluster } from './lib/enter.ts';
import { clusterFleet } from './lib/fleet.ts';
import { REGISTRY } from './lib/layout.ts';
import type { TestService } from './lib/namespace.ts';
import { addSample } from './lib/sample.ts';

const skip = await enterCluster();

test('a candidate that cannot run says why, and the Service never selects it', { skip }, async (t) => {
  const fleet = await clusterFleet(t);
  const { namespace } = fleet;
  // The kubelet cannot look for a text, so Idunn keeps probing.
  const web = await addSample(fleet, { recipe: 'body = "web-"' });
  await fleet.daemon();
  await succeeds(fleet, 'up', 'web');
  const service = await namespace.api<TestService>('GET', 'services/web');

  async function fails(...patterns: readonly RegExp[]): Promise<void> {
    const { code, out, err } = await fleet.idunn('up', 'web');
    assert.notEqual(code, 0);
    for (const pattern of patterns) assert.match(out + err, pattern);
    assert.deepEqual(await namespace.api('GET', 'services/web'), service);
    for (const kind of ['replicasets', 'secrets']) assert.equal((await namespace.list(kind)).length, 1);
  }

  await t.test('it crashes', async () => {
    await web.commit('crash');
    await fails(/candidate-failed/, /exited with code/, /crash cannot start/);
  });

  await t.test('its Ingress is somebody else’s', async () => {
    const names = 'names = ["web.test"]\n';
    await namespace.api('POST', 'ingresses', { metadata: { name: 'web' }, spec: { rules: [{ host: 'web.test' }] } });
    await web.bind((text) => text.replace('[route]\n', `$&${names}`));
    await fails(/cluster-request-refused: The Ingress web exists/);
    await web.bind((text) => text.replace(names, ''));
  });

  await t.test('no node has room', async () => {
    const limits = `[limits]\nmemory_bytes = ${2 ** 44}\n[deadlines]\nwarming_ms = 10_000\n`;
    await web.commit('large');
    await web.bind((text) => text + limits);
    await fails(/Make room.*warming_ms/, /Insufficient memory/);
    await web.bind((text) => text.replace(limits, ''));
  });

  await t.test('the quota allows no pod', async () => {
    const deadline = '[deadlines]\nwarming_ms = 10_000\n';
    await web.bind((text) => text + deadline);
    await namespace.api('POST', 'resourcequotas', { metadata: { name: 'few' }, spec: { hard: { pods: '1' } } });
    await fails(/warming_ms/, /quota: few/);
    await namespace.api('DELETE', 'resourcequotas/few');
    await web.bind((text) => text.replace(deadline, ''));
  });

  await t.test('the nodes cannot pull its image', async () => {
    // The same registry, under an address that only the daemon reaches.
    const { hostname, port } = new URL(`http://${REGISTRY}`);
    const relay = createServer((client) => pipeline(client, connect(Number(port), hostname), client, () => {}));
    await once(relay.listen(0, '127.0.0.1').unref(), 'listening');
    const near = `127.0.0.1:${(relay.address() as AddressInfo).port}`;
    const file = join(fleet.directory, 'fleet.toml');
    const text = await readFile(file, 'utf8');
    await writeFile(
      file,
      text.replace(`images = "${REGISTRY}`, `images = "${near}`).replace('plain_http = [', `$&"${near}", `),
    );
    await web.commit('far');
    await fails(/candidate-failed/, /ErrImagePull|ImagePullBackOff/);
    await writeFile(file, text);
  });

  await t.test('doctor names a missing right, and prints the Role', async () => {
    assert.match((await fleet.idunn('doctor')).out, /Idunn has its rights/);
    const { rules } = await namespace.api<{ rules: { resources: string[] }[] }>('GET', 'roles/idunn');
    await namespace.api('PATCH', 'roles/idunn', {
      rules: rules.filter(({ resources }) => resources[0] !== 'pods/log'),
    });
    const { out } = await eventually(
      () => fleet.idunn('doctor'),
      (ran) => ran.out.includes('may not use pods/log'),
    );
    assert.match(out, /kind: Role/);
  });
});
