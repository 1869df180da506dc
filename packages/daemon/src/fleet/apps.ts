// What the bindings say about an app and its parts.
import type { TargetStatus } from '@idunn/client';
import { parseServer, SERVERS } from '@idunn/kernel';
import { type Binding, type Fleet, isFromGit, serverStoreOf } from '@idunn/release';
import { hasNoRepository } from '../project-binding/stage.ts';

type Bound = Pick<Fleet, 'bindings' | 'parts'>;

function appOf({ bindings, parts }: Bound, target: string): Binding | null {
  const app = bindings.get(target)?.binding.part_of;
  return app !== undefined && parts?.has(app) === true ? (bindings.get(app)?.binding ?? null) : null;
}

export function appStatus(fleet: Bound, target: string): Pick<TargetStatus, 'partOf' | 'parts'> {
  const app = appOf(fleet, target);
  if (app !== null) return { partOf: app.target };
  const own = fleet.bindings.get(target)?.binding.source;
  const parts = fleet.parts?.get(target)?.map(({ target: part, source }) => {
    const server = parseServer(source.server)?.kind;
    const isSame = own && isFromGit(own) && isFromGit(source) && own.origin === source.origin && own.ref === source.ref;
    return { target: part, ...(server && { server }), ...(isSame && { sharesSource: true as const }) };
  });
  return parts === undefined ? {} : { parts };
}

export function sourceStatus({ bindings }: Bound, target: string): Pick<TargetStatus, 'hasNoRepository'> {
  const binding = bindings.get(target)?.binding;
  return binding !== undefined && hasNoRepository(binding) ? { hasNoRepository: true } : {};
}

export function previewStatus(
  { bindings }: Bound,
  target: string,
): Pick<TargetStatus, 'previewOf' | 'stagingOf' | 'allowsPreviews'> {
  const { preview_of: previewOf, staging_of: stagingOf, previews } = bindings.get(target)?.binding ?? {};
  return {
    ...(previewOf && { previewOf }),
    ...(stagingOf && { stagingOf }),
    ...(previews && { allowsPreviews: true }),
  };
}

/** How a server's data is backed up: as the `store` of each app that has one in it, or as a `snapshot` of the whole. */
export function backupOfServer(binding: Binding | undefined): 'store' | 'snapshot' | null {
  const server = parseServer(binding?.source.server);
  return server === null ? null : SERVERS[server.kind].store === null ? 'snapshot' : 'store';
}

/** The server of Idunn's own that holds a service's store. A login alone makes no store, and gets no backup. */
export const serverOfStore = (binding: Binding | undefined): string | undefined =>
  binding?.secret[serverStoreOf(binding.state)?.secret ?? '']?.server;

/** The services that have a store in this server. */
export const storesIn = ({ bindings }: Bound, server: string): string[] =>
  [...bindings].flatMap(([target, { binding }]) => (serverOfStore(binding) === server ? target : []));

/** The others whose store a service may write to: in its app, or in a server where it has a login and no store. */
export function storesInReach({ bindings }: Bound, own: Binding): string[] {
  const app = own.part_of ?? own.target;
  const logins = Object.values(own.secret).flatMap(({ server }) => (server === serverOfStore(own) ? [] : [server]));
  const owners = [...bindings].flatMap(([target, { binding }]) => {
    const server = target === own.target ? undefined : serverOfStore(binding);
    return server && ((binding.part_of ?? target) === app || logins.includes(server)) ? target : [];
  });
  // An app whose binding has a fault may have a store too.
  return bindings.has(app) ? owners : [app, ...owners];
}

/** The app whose backups take this server's snapshots. That of an app without data has backups of its own. */
export function snapshotTaker(fleet: Bound, target: string): Binding | null {
  const app = backupOfServer(fleet.bindings.get(target)?.binding) === 'snapshot' ? appOf(fleet, target) : null;
  return app?.state === undefined ? null : app;
}

/** An app's parts whose data is in none of its stores. */
export const partsWithData = ({ parts }: Bound, app: string): readonly Binding[] =>
  parts?.get(app)?.filter((part) => part.state !== undefined && backupOfServer(part) !== 'store') ?? [];

export const snapshotParts = (fleet: Bound, app: string): string[] =>
  partsWithData(fleet, app).flatMap((part) => (backupOfServer(part) === 'snapshot' ? part.target : []));

/** The server that has all the data of an app without a state. Its backups are the app's. */
export function onlyDataIn(fleet: Bound, app: string): string | null {
  const [only = null, ...others] = snapshotParts(fleet, app);
  return fleet.bindings.get(app)?.binding.state === undefined && others.length === 0 ? only : null;
}
