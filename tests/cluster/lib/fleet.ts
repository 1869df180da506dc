import { appendFile, copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Fleet, makeFleet, type Scope } from '../../e2e/lib/fleet.ts';
import { type Podman, startPodman } from '../../e2e/lib/podman.ts';
import { REGISTRY } from './layout.ts';
import { makeNamespace, type TestNamespace } from './namespace.ts';

export interface ClusterFleet extends Fleet {
  readonly namespace: TestNamespace;
}

/** A fleet whose cluster `prod` is a new namespace. `lines` are added to `[cluster.prod]`. It starts no daemon. */
export async function clusterFleet(scope: Scope, lines = ''): Promise<ClusterFleet> {
  const fleet = await makeFleet(scope);
  const namespace = await makeNamespace(scope);
  // A proof ends the newest part first, and the daemon must not outlive the namespace.
  scope.after(() => fleet.end());
  await copyFile(namespace.kubeconfig, join(fleet.directory, 'prod.kubeconfig'));
  await appendFile(
    join(fleet.directory, 'fleet.toml'),
    `
[registry]
plain_http = ["${REGISTRY}"]

[cluster.prod]
kubeconfig = "prod.kubeconfig"
namespace = "${namespace.name}"
images = "${REGISTRY}/${namespace.name}"
${lines}
`,
  );
  return Object.assign(fleet, { namespace });
}

/** Gives the fleet a Podman, for builds and rehearsals. The cluster's registry stands for docker.io. */
export async function addPodman(scope: Scope, fleet: Fleet): Promise<Podman> {
  const podman = await startPodman(scope, REGISTRY);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${podman.socket}"\n`);
  return podman;
}
