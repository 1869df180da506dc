import assert from 'node:assert/strict';
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { TargetStatus } from '@idunn/client';
import type { Fleet } from '../e2e/lib/fleet.ts';
import { NO_PODMAN } from '../e2e/lib/podman.ts';
import { eventually } from './lib/admin.ts';
import { enterCluster } from './lib/enter.ts';
import { addPodman, clusterFleet } from './lib/fleet.ts';
import { addSample } from './lib/sample.ts';

const skip = await enterCluster();

async function says(fleet: Fleet, command: string, pattern: RegExp): Promise<void> {
  const { out, err } = await fleet.idunn(...command.split(' '));
  assert.match(out + err, pattern);
}

test('no edit of [cluster.prod] starts a running service a second time', { skip }, async (t) => {
  const fleet = await clusterFleet(t);
  const web = await addSample(fleet);
  const file = join(fleet.directory, 'fleet.toml');
  const written = await readFile(file, 'utf8');
  const edit = (from: string | RegExp, to: string): Promise<void> => writeFile(file, written.replace(from, to));
  const status = async (): Promise<TargetStatus | undefined> => {
    const answer = await fleet.client.status('web');
    return answer.ok ? answer.value.targets[0] : undefined;
  };
  const healthy = async (): Promise<string | undefined> =>
    (await eventually(status, (one) => one?.health === 'healthy' && one.pods?.ready === 1))?.admitted?.activation;
  const pid = await fleet.daemon();
  await web.deploy('two');
  const activation = await healthy();
  await says(fleet, 'hold engage web --reason test', /Kubernetes goes on restarting/);
  await says(fleet, 'hold clear web', /clear/);
  await says(fleet, 'machine add prod', /prod is a cluster/);

  await edit(/namespace = .*/, 'namespace = "other"');
  await says(fleet, 'up web', /another namespace than test-\w+, which has web/);
  assert.equal(await healthy(), activation);

  await edit('prod.kubeconfig', 'renewed.kubeconfig');
  await eventually(status, (one) => Boolean(one?.machine?.cluster?.problem));
  await says(fleet, 'status web', /unknown[^]*renewed\.kubeconfig.*Run idunn doctor/);
  await says(fleet, 'remove web --confirm web', /cannot reach the cluster prod/);
  // With another uid on record, the renewed kubeconfig looks like that of another cluster.
  const known = join(fleet.work, 'state/cluster-namespaces/prod');
  await writeFile(known, 'another');
  await copyFile(fleet.namespace.kubeconfig, join(fleet.directory, 'renewed.kubeconfig'));
  await eventually(status, (one) => /another cluster/.test(one?.machine?.cluster?.problem ?? ''));
  await says(fleet, 'doctor', /another cluster[^]*cluster-namespaces/);
  await rm(known);
  assert.equal(await healthy(), activation);

  await edit(/\[cluster\.prod\][^]*/, '');
  await says(fleet, 'status web', /unknown[^]*no longer has the cluster prod.*\[cluster\] table back/);
  process.kill(pid, 'SIGKILL');
  await eventually(status, (one) => one === undefined);
  await fleet.daemon();
  await says(fleet, 'doctor', /cluster prod .*may still run web/);
  await says(fleet, 'up web', /Put \[cluster\.prod\] back/);
  await writeFile(file, written);
  assert.equal(await healthy(), activation);

  // The engine hears the new connection: it replaces a deleted set.
  await fleet.namespace.api('DELETE', 'replicasets');
  await eventually(healthy, (now) => now !== activation);

  await edit(/\[cluster\.prod\][^]*/, '');
  await says(fleet, 'machine remove prod --destroyed --confirm prod', /Idunn takes down web/);
  await eventually(status, (one) => one?.admitted === null);
});

test('a repository without a Dockerfile gets a remedy that works', { skip: skip || NO_PODMAN }, async (t) => {
  const fleet = await clusterFleet(t);
  await addPodman(t, fleet);
  await mkdir(join(fleet.repository, 'shop'));
  await fleet.commit({
    'shop/package.json': '{ "name": "shop", "scripts": { "start": "node server.js" } }',
    'shop/server.js': "require('node:http').createServer((_, answer) => answer.end()).listen(process.env.PORT);",
  });
  const init = `init --repository ${fleet.repository}/shop`;
  await says(fleet, init, /shop\.toml/);
  await fleet.commit({});
  const binding = join(fleet.directory, 'bindings/shop.toml');
  await writeFile(binding, `node = "prod"\nreplicas = 2\n${await readFile(binding, 'utf8')}`);
  await fleet.daemon();
  await says(fleet, 'plan shop', /Commit a Dockerfile\. Then run idunn init --overwrite, and commit the new recipe/);
  await fleet.commit({ 'shop/Dockerfile': 'FROM node:26\nCOPY . /app\nCMD ["node", "/app/server.js"]\n' });
  await says(fleet, `${init} --overwrite`, /Dockerfile/);
  await fleet.commit({});
  await says(fleet, 'plan shop', /cluster +prod, namespace[^]*replicas +2/);
});
