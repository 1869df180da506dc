import { join } from 'node:path';
import { removeActivations } from '@idunn/drivers';
import {
  Cluster,
  type ClusterContext,
  checkRouteName,
  clusterLogReader,
  createPodMigrations,
  createServiceRoutes,
  createSetDriver,
  deleteAll,
  LABEL,
  loginsForPods,
  POD_DIRECTORY,
  PodShares,
  podTaskPorts,
  SetNotes,
} from '@idunn/drivers/kubernetes';
import type { LocalHost } from '../host.ts';
import { workloadOptions } from '../open-host.ts';
import { openSetChannel } from './channel.ts';
import { checkCluster } from './checks.ts';
import { artifactInImage, ClusterImages, withClusterImages } from './images.ts';
import type { ClusterHost, ClusterHostOptions } from './port.ts';
import { withDatabases } from './postgres.ts';
import { requireSameNamespace } from './same-namespace.ts';

/**
 * Builds the host of a cluster. The cluster provides programs, routes and logs. The local host provides builds, keys,
 * leases, backups and rehearsals.
 */
export function assembleClusterHost(given: ClusterHostOptions, local: LocalHost): ClusterHost {
  const { host, name, settings } = given;
  const { fleet, directories, clock, timers, ids } = host;
  const log = (text: string): void => host.log('cluster', text);
  const recognize = (uid: string): Promise<void> =>
    requireSameNamespace(join(directories.state, 'cluster-namespaces', name), uid, given.isInUse);
  const cluster = new Cluster({ name, fleet, settings: settings(), recognize, clock, timers, log });
  const images = new ClusterImages({
    host,
    cluster: name,
    repository: () => settings().images,
    releases: local.release,
  });
  const options: ClusterContext['options'] = {
    ...workloadOptions(host),
    ...(local.logins && { logins: loginsForPods(local.logins) }),
    machine: name,
    roots: { runtime: join(directories.runtime, 'k'), logs: directories.logs },
    remoteDirectory: POD_DIRECTORY,
    artifactFile: (_release, artifact, path) => artifactInImage(artifact, path),
  };
  const notes = new SetNotes(options);
  const context: ClusterContext = { cluster, options, notes, imageOf: (...asked) => images.ensure(...asked) };
  const driver = createSetDriver(context);
  const channel = openSetChannel(context, driver, host);
  const redact = (activation: string, text: string): Promise<string> => driver.redact(activation, text);
  const shares = new PodShares(context, (files, signal) =>
    images.push({ name: 'idunn-router', base: null, files, known: {}, signal, say: log }),
  );
  const route = createServiceRoutes({ cluster, ingress: settings, redact, ids, shares });
  const migrations = createPodMigrations(context, driver.podLogs, join(directories.state, 'migration-pods', name));
  return withDatabases<ClusterHost>(context, local, {
    link: cluster,
    release: withClusterImages(images, directories.releases, local.release),
    ...podTaskPorts(context, driver, local.lease),
    channel,
    route,
    logs: clusterLogReader(context, driver),
    keys: local.keys,
    backups: local.backups,
    ...(local.migration && { migration: local.migration.runningBy(migrations) }),
    ...(local.looks && { looks: local.looks }),
    ...(local.restore && { restore: local.restore }),
    ...(local.contracts && { contracts: local.contracts }),
    upkeep: {
      ...local.upkeep,
      redact: (_target, activation, text) => redact(activation, text),
      attended: async (target) => channel.attended(target),
      // No process of the activation runs on this machine, so the audit checks only the release's files.
      audit: (target, { activation: _activation, ...files }, signal) => local.upkeep.audit(target, files, signal),
      async removeFiles(target, files) {
        const deleted = await deleteAll(cluster, { [LABEL.target]: target });
        if (!deleted.ok) return deleted;
        for (const { metadata } of cluster.cached('services').of(target)) {
          const removed = await route.remove(metadata.name);
          if (!removed.ok) return removed;
        }
        await removeActivations(driver, options.roots.runtime, target, files.activations);
        const erased = await local.upkeep.removeFiles(target, files);
        await images.collect();
        return erased;
      },
    },
    checks: async () => Promise.all([checkCluster(name, settings(), timers), images.check()]),
    checkRoute: (contract) => checkRouteName(cluster, contract),
    close() {
      channel.closeAll();
      shares.close();
      driver.close();
      cluster.close();
    },
  });
}
