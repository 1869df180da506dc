// Counts the servers of a project that is down or asleep. No live server can be asked, so they start on the copy first.
import { join } from 'node:path';
import type { DataRoot, RootLook } from '@idunn/stores/counts';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import { outlineOf } from '../run/outline.ts';
import { below } from '../run/storage.ts';
import { countOnCopy, type LiveServer } from './servers.ts';

/** Starts these services on the copy, with what they need. Returns whether they run. */
export type StartServices = (services: readonly string[]) => Promise<boolean>;

export async function countStoppedServers(
  { context, project, signal }: Readonly<{ context: ComposeContext; project: RunnableProject; signal: AbortSignal }>,
  roots: readonly (DataRoot & { readonly look: RootLook })[],
  start: StartServices,
): Promise<readonly LiveServer[]> {
  const files = roots.flatMap(({ path: root, look }) =>
    look.engines.flatMap(({ path, engine }) => (engine === 'other' ? [] : join(root, path))),
  );
  // An app that has its server in its own container would migrate the data before the count.
  const services = outlineOf(project)
    .filter(({ isServer, isWebsite }) => isServer && !isWebsite)
    .filter(({ mounts }) => mounts.some((mount) => files.some((path) => below(mount, path) !== null)))
    .map(({ name }) => name);
  if (services.length === 0 || !(await start(services))) return [];
  const servers = await Promise.all(
    services.map((service) => countOnCopy(context, project.placement, { service }, signal)),
  );
  return servers.flatMap((server) => server ?? []);
}
