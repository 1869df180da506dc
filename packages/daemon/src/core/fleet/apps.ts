// What the bindings say about an app and its parts.
import type { TargetStatus } from '@idunn/client';
import { type Binding, type Fleet, isFromGit, serverStoreOf } from '@idunn/config';
import { parseServer, SERVERS } from '@idunn/kernel';
import { hasNoRepository } from '../../apps/project-binding/stage.ts';

type Bound = Pick<Fleet, 'bindings' | 'parts'>;

/** The binding of the app that `target` is a part of, or `null` if it is not a part. */
function appOf({ bindings, parts }: Bound, target: string): Binding | null {
  const app = bindings.get(target)?.binding.part_of;
  return app !== undefined && parts?.has(app) === true ? (bindings.get(app)?.binding ?? null) : null;
}

/** Caches `sharedIn` for each reading of the bindings, because every message of the live status needs it. */
const sharedByReading = new WeakMap<Bound, ReadonlySet<string>>();

/** The services that another app links to, uses or logs in to, or that give it a secret. */
function sharedIn(fleet: Bound): ReadonlySet<string> {
  const cached = sharedByReading.get(fleet);
  if (cached !== undefined) return cached;
  const ownerOf = (target: string): string => appOf(fleet, target)?.target ?? target;
  const shared = new Set<string>();
  const parts = [...(fleet.parts?.values() ?? [])].flat();
  for (const [target, { binding }] of fleet.bindings) {
    const isOutside = (other: string): boolean => ownerOf(other) !== ownerOf(target);
    const links = Object.values(binding.link ?? {}).map(({ service }) => service);
    const logins = Object.values(binding.secret).flatMap(({ server }) => server ?? []);
    const providers = (binding.uses ?? []).flatMap((capability) =>
      parts.flatMap((part) => (part.capabilities.includes(capability) ? part.target : [])),
    );
    for (const used of [...links, ...logins, ...providers].filter(isOutside)) shared.add(used);
    if (binding.credential?.some(({ targets }) => targets.some(isOutside))) shared.add(target);
  }
  sharedByReading.set(fleet, shared);
  return shared;
}

/**
 * The parts that a person's role for this app also covers. Shared parts are left out, because whoever controls one
 * would control another app's data.
 */
export const coveredParts = (fleet: Bound, app: string): readonly string[] =>
  fleet.parts?.get(app)?.flatMap(({ target }) => (sharedIn(fleet).has(target) ? [] : target)) ?? [];

export function serverStatus(fleet: Bound, target: string): Pick<TargetStatus, 'server'> {
  const binding = fleet.bindings.get(target)?.binding;
  const kind = parseServer(binding?.source.server)?.kind;
  if (kind === undefined) return {};
  const owners = storesIn(fleet, target);
  const owner = owners.find((one) => one === binding?.part_of) ?? owners[0];
  return { server: { kind, backedUpWith: snapshotTaker(fleet, target)?.target ?? owner ?? null } };
}

export function appStatus(fleet: Bound, target: string): Pick<TargetStatus, 'partOf' | 'parts' | 'isShared'> {
  const app = appOf(fleet, target);
  if (app !== null) return { partOf: app.target, ...(sharedIn(fleet).has(target) && { isShared: true }) };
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
): Pick<TargetStatus, 'previewOf' | 'stagingOf' | 'promotesTo' | 'guardsProduction' | 'allowsPreviews'> {
  const binding = bindings.get(target)?.binding;
  const { preview_of: previewOf, staging_of: stagingOf, promotes_to: promotesTo, previews } = binding ?? {};
  return {
    ...(previewOf && { previewOf }),
    ...(stagingOf && { stagingOf }),
    ...(promotesTo && { promotesTo }),
    ...(stagingOf &&
      binding?.part_of === undefined &&
      binding?.guard_production !== false && { guardsProduction: true }),
    ...(previews && { allowsPreviews: true }),
  };
}

/** How a server's data is backed up: as the `store` of each app that has one in it, or as a `snapshot` of the whole. */
export function backupOfServer(binding: Binding | undefined): 'store' | 'snapshot' | null {
  const server = parseServer(binding?.source.server);
  return server === null ? null : SERVERS[server.kind].store === null ? 'snapshot' : 'store';
}

/**
 * The server of this fleet that holds a service's store. A mere login to a server is not a store, and gets no backup.
 */
export const serverOfStore = (binding: Binding | undefined): string | undefined =>
  binding?.secret[serverStoreOf(binding.state)?.secret ?? '']?.server;

/** The services that have a store in this server. */
export const storesIn = ({ bindings }: Bound, server: string): string[] =>
  [...bindings].flatMap(([target, { binding }]) => (serverOfStore(binding) === server ? target : []));

/**
 * The other services whose stores this service may write to: those of its own app, and those in a server where it has a
 * login but no store.
 */
export function storesInReach({ bindings }: Bound, self: Binding): string[] {
  const app = self.part_of ?? self.target;
  const logins = Object.values(self.secret).flatMap(({ server }) => (server === serverOfStore(self) ? [] : [server]));
  const owners = [...bindings].flatMap(([target, { binding }]) => {
    const server = target === self.target ? undefined : serverOfStore(binding);
    return server && ((binding.part_of ?? target) === app || logins.includes(server)) ? target : [];
  });
  // If the app's binding has a fault, it is missing here. Assume that the app has a store.
  return bindings.has(app) ? owners : [app, ...owners];
}

/** The app whose backups take this server's snapshots. The server of an app without data has backups of its own. */
export function snapshotTaker(fleet: Bound, target: string): Binding | null {
  const app = backupOfServer(fleet.bindings.get(target)?.binding) === 'snapshot' ? appOf(fleet, target) : null;
  return app?.state === undefined ? null : app;
}

/** An app's parts whose data is in none of its stores. */
export const partsWithData = ({ parts }: Bound, app: string): readonly Binding[] =>
  parts?.get(app)?.filter((part) => part.state !== undefined && backupOfServer(part) !== 'store') ?? [];

export const snapshotParts = (fleet: Bound, app: string): string[] =>
  partsWithData(fleet, app).flatMap((part) => (backupOfServer(part) === 'snapshot' ? part.target : []));

/**
 * For an app without a state of its own, the one server that holds all its data, or else `null`. That server's backups
 * count as the app's.
 */
export function onlyDataIn(fleet: Bound, app: string): string | null {
  const [only = null, ...others] = snapshotParts(fleet, app);
  return fleet.bindings.get(app)?.binding.state === undefined && others.length === 0 ? only : null;
}
