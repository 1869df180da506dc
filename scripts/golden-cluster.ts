// Deploys to the test cluster with the bundled command of this commit, and keeps the objects and the fleet's backup as
// golden files. packages/daemon/golden/README.md says how to run it.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { eventually } from '../tests/cluster/lib/admin.ts';
import { succeeds } from '../tests/cluster/lib/commands.ts';
import { enterCluster } from '../tests/cluster/lib/enter.ts';
import { clusterFleet } from '../tests/cluster/lib/fleet.ts';
import { isReady } from '../tests/cluster/lib/namespace.ts';
import { addSample } from '../tests/cluster/lib/sample.ts';
import { goldenFolder } from './lib/golden.ts';

const KINDS = ['pods', 'replicasets', 'statefulsets', 'services', 'endpointslices', 'ingresses', 'secrets'];

const lacking = await enterCluster();
if (lacking) throw new Error(lacking);
await using ends = new AsyncDisposableStack();
const scope = { passed: true, after: (end: () => Promise<void>) => ends.defer(end), diagnostic: console.error };
const fleet = await clusterFleet(scope, 'ingress_class = "edge"');
const web = await addSample(fleet, {
  replicas: 2,
  service: 'required_environment = ["TOKEN"]',
  route: 'names = ["shop.example.org"]',
  recipe: '[[process]]\nid = "worker"\nargs = ["perl", "{artifact:app}/serve.pl", "9000"]',
  binding: '[environment]\nTOKEN = { secret = "TOKEN" }',
});
await fleet.daemon();
const setToken = [fleet.command, '--fleet', fleet.directory, 'secret', 'set', 'web', 'TOKEN'];
execFileSync(process.execPath, setToken, { input: 'open sesame' });
await succeeds(fleet, 'up', 'web');
await web.serves('one');
await eventually(fleet.namespace.pods, (pods) => pods.filter(isReady).length === 3);

const objects: Record<string, unknown> = {};
for (const kind of KINDS) objects[kind] = await fleet.namespace.list(`${kind}?labelSelector=idunn/fleet=${fleet.id}`);
const folder = goldenFolder('daemon');
writeFileSync(join(folder, 'cluster-objects.json.gz'), gzipSync(JSON.stringify(objects)));
await succeeds(fleet, 'backup', '--fleet', '--to', join(folder, 'cluster-fleet-backup.tar.gz'));
