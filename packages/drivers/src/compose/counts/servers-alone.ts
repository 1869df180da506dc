// Starts a project's servers alone on the copy, and counts them before the new version's programs run.
import { join } from 'node:path';
import type { DataRoot, RootLook } from '@idunn/stores/counts';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import { outlineOf, type ServiceOutline } from '../run/outline.ts';
import { below } from '../run/storage.ts';
import type { ServerEngine } from './containers.ts';
import { countOnCopy, type LiveServer } from './servers.ts';

/** Starts these services on the copy, with what they need. Returns whether they run. */
export type StartServices = (services: readonly string[]) => Promise<boolean>;

const SERVER_PORTS: Readonly<Record<ServerEngine, number>> = { postgres: 5_432, mysql: 3_306, mongodb: 27_017 };

/** A server's files, by their path in the data directory. */
interface ServerFiles {
  readonly path: string;
  readonly engine: ServerEngine;
}

/** `ports` are those that its image exposes. */
type ServiceFacts = Pick<ServiceOutline, 'name' | 'isServer' | 'isWebsite' | 'mounts'> & {
  readonly ports: readonly number[];
};

/**
 * The services that run a server on these files. An app may mount them too, or have its server in its own container.
 * It must not start, because it would migrate the data before the count.
 */
export function serversOn(files: readonly ServerFiles[], services: readonly ServiceFacts[]): readonly string[] {
  const serves = ({ mounts, ports }: ServiceFacts, { path, engine }: ServerFiles): boolean =>
    ports.includes(SERVER_PORTS[engine]) && mounts.some((mount) => below(mount, path) !== null);
  return services
    .filter((service) => service.isServer && !service.isWebsite && files.some((one) => serves(service, one)))
    .map(({ name }) => name);
}

/** `mayStart` chooses among the services that run a server. */
export async function countServersAlone(
  { context, project, signal }: Readonly<{ context: ComposeContext; project: RunnableProject; signal: AbortSignal }>,
  roots: readonly (DataRoot & { readonly look: RootLook })[],
  start: StartServices,
  mayStart: (service: ServiceOutline) => boolean = () => true,
): Promise<readonly LiveServer[]> {
  const files = roots.flatMap(({ path: root, look }) =>
    look.engines.flatMap(({ path, engine }) => (engine === 'other' ? [] : { path: join(root, path), engine })),
  );
  const facts = outlineOf(project)
    .filter(mayStart)
    .map((one) => ({ ...one, ports: project.images[one.name]?.ports ?? [] }));
  const services = serversOn(files, facts);
  if (services.length === 0 || !(await start(services))) return [];
  const servers = await Promise.all(
    services.map((service) => countOnCopy(context, project.placement, { service, extent: 'all-rows' }, signal)),
  );
  // These servers have the new version's settings. One without tables may have begun anew beside the old files (I10).
  return servers.flatMap((server) => (server?.readings?.length ? server : []));
}
