// Today's driver adopts what scripts/golden-cluster.ts had each release create.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { podContractOf } from '@idunn/config';
import {
  Cluster,
  createServiceRoutes,
  createSetDriver,
  type KubeObject,
  podTaskPorts,
  SetNotes,
} from '@idunn/drivers/kubernetes';
import { goldenDirectory } from '@idunn/drivers/testing';
import { randomIds, systemClock, systemTimers } from '@idunn/kernel';
import { given, until } from '@idunn/kernel/testing';
import { goldenFile } from '../../testing/golden.ts';
import { openGoldenFleet } from '../../testing/golden-fleet.ts';

const edges = { clock: systemClock(), timers: systemTimers };
const unused = (): never => assert.fail('nothing is started');

/** An API server that lists the golden objects by their labels, and notes each other call. Returns a kubeconfig. */
async function serveObjects(t: TestContext, release: string, writes: string[]): Promise<string> {
  const text = gunzipSync(readFileSync(goldenFile(release, 'cluster-objects.json.gz'))).toString();
  const objects: Record<string, readonly KubeObject[]> = JSON.parse(text);
  const server = createServer(({ method, url = '' }, response) => {
    const { pathname, searchParams: query } = new URL(url, 'http://server');
    if (method !== 'GET') writes.push(`${method} ${pathname}`);
    if (query.has('watch')) return response.flushHeaders();
    const selector = (query.get('labelSelector') ?? '').split(',').map((pair) => pair.split('='));
    const items = objects[pathname.replace(/.*\//, '')]?.filter(({ metadata }) =>
      selector.every(([label = '', value]) => metadata.labels?.[label] === value),
    );
    response.end(JSON.stringify({ metadata: { resourceVersion: '1', uid: 'namespace' }, items }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const kubeconfig = join(goldenDirectory(t), 'kubeconfig');
  writeFileSync(
    kubeconfig,
    `current-context: c
contexts: [{ name: c, context: { cluster: c, user: c } }]
clusters: [{ name: c, cluster: { server: "http://127.0.0.1:${port}", insecure-skip-tls-verify: true } }]
users: [{ name: c, user: { token: t } }]`,
  );
  return kubeconfig;
}

/** The releases whose folder has the files of `scripts/golden-cluster.ts`. */
const RELEASES = ['5ad3813b', 'a39c0851'];

for (const release of RELEASES) {
  test(`a cluster’s objects of ${release} are adopted as they are, after the daemon’s reboot`, async (t) => {
    const { id: fleet, ...opened } = await openGoldenFleet(t, goldenFile(release, 'cluster-fleet-backup.tar.gz'));
    const { plan, replica } = await opened.admitted('web');
    const { activation } = replica.document;
    const writes: string[] = [];
    const kubeconfig = await serveObjects(t, release, writes);
    const settings = { kubeconfig, namespace: podContractOf(plan.launch)?.namespace ?? assert.fail() };
    const cluster = new Cluster({ name: 'prod', fleet, settings, ...edges, log: (text) => t.diagnostic(text) });
    t.after(() => cluster.close());
    await until('the objects are listed', () => cluster.isAttached);
    const options = {
      ...edges,
      fleet,
      machine: 'prod',
      roots: { runtime: goldenDirectory(t), logs: goldenDirectory(t) },
      secretStore: opened.secretStore,
      authorityKey: opened.key.signingKey,
      signerKeyFor: unused,
      observerEndpoint: unused,
      artifactFile: unused,
    };
    const context = { cluster, options, notes: new SetNotes(options), imageOf: unused };
    const driver = createSetDriver(context);
    t.after(() => driver.close());

    const handle = given(await driver.find('web', activation));
    assert.deepEqual(handle, replica.handle);
    assert.deepEqual(given(await driver.observe(handle, replica.release)), replica.observed);
    assert.deepEqual(given(await driver.activation(activation)), replica.document);
    assert.equal(context.notes.of(activation)?.namespace, settings.namespace);
    assert.partialDeepStrictEqual(given(await driver.pods('web', activation)), {
      wanted: 2,
      pods: [{ ready: true }, { ready: true }],
    });
    const { workload } = podTaskPorts(context, driver, {} as never);
    assert.partialDeepStrictEqual(given(await workload.companions('web', activation, ['worker'])), [
      { name: 'worker', state: 'running' },
    ]);

    const routes = createServiceRoutes({ cluster, ingress: unused, redact: unused, ids: randomIds });
    const route = plan.route?.name ?? assert.fail();
    const { names, members } = given(await routes.read(route));
    assert.deepEqual([names, members.map((member) => member.activation)], [['shop.example.org'], [activation]]);
    assert.equal(given(await routes.observe(route, null)).incarnation, replica.incarnation);
    assert.deepEqual(writes, []);
  });
}
