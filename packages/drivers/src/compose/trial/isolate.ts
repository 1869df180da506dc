// C2: rewrites a prepared model so that its containers reach nothing real. Pure.
import { preStartHooks } from '../images/further.ts';
import { type ComposeModel, escaped, type ModelMount, unescaped } from '../model.ts';
import type { ProjectPlacement } from '../names.ts';
import { labelsOf } from '../run/rewrite.ts';
import { isDeclaredOneOff } from '../run/services.ts';
import { below, deviceOf, type Resource } from '../run/storage.ts';
import { isolateService, picked } from './isolate-service.ts';
import { withDependencies } from './services.ts';

/** What a copy gets instead of a path of the machine. */
export type StandIn =
  /** A file or a directory. It may be the path itself, if nothing can be reached through it. */
  | { readonly kind: 'path'; readonly path: string; readonly isWritable: boolean }
  /** An overlay shows a directory's files and takes the writes. A socket or a pipe in it leads nowhere. */
  | { readonly kind: 'overlay'; readonly volume: string; readonly options: string };

export interface CopyIsolation {
  readonly fleet: string;
  readonly placement: ProjectPlacement;
  /** The binding has `rehearsal.network = true`. */
  readonly hasNetwork: boolean;
  /** The stand-in for each path that `hostPathsOf` returns. */
  readonly standIns: ReadonlyMap<string, StandIn>;
}

/** The network settings of a copy. `internal` is not enough: a container could still reach the bridge's address. */
export const NO_WAY_OUT = {
  internal: true,
  driver_opts: { 'com.docker.network.bridge.inhibit_ipv4': 'true' },
};

const isInsideCopy = (path: string, { data, privateDirectory }: ProjectPlacement): boolean =>
  [data, privateDirectory].some((root) => below(root, path) !== null);

function pathOf({ type, source = '' }: ModelMount, { volumes = {} }: ComposeModel): string | null {
  if (type === 'bind') return unescaped(source);
  return type === 'volume' ? deviceOf(volumes[source] ?? {}) : null;
}

/** The paths outside the copy that the model mounts, each with whether a container may write there. */
export function hostPathsOf(model: ComposeModel, placement: ProjectPlacement): ReadonlyMap<string, boolean> {
  const paths = new Map<string, boolean>();
  const add = (path: string | null, isWritable: boolean): void => {
    if (path !== null && !isInsideCopy(path, placement)) paths.set(path, isWritable || paths.get(path) === true);
  };
  for (const { volumes = [] } of Object.values(model.services)) {
    for (const mount of volumes) add(pathOf(mount, model), mount.read_only !== true);
  }
  for (const { file } of [...Object.values(model.secrets ?? {}), ...Object.values(model.configs ?? {})]) {
    add(file === undefined ? null : unescaped(file), false);
  }
  return paths;
}

export function isolateModel(model: ComposeModel, isolation: CopyIsolation): ComposeModel {
  const { fleet, placement, hasNetwork } = isolation;
  const labels = labelsOf(fleet, placement);
  const namedResource = (key: string): Resource => ({ name: `${placement.name}_${key}`, labels });
  const volumes: Record<string, Resource> = {};
  const isolateMount = (mount: ModelMount): ModelMount[] => {
    const { isolated, options } = mountOnCopy(mount, model, isolation);
    if (isolated?.type === 'volume' && isolated.source !== undefined) {
      volumes[isolated.source] = { ...namedResource(isolated.source), ...(options && { driver_opts: options }) };
    }
    return isolated === null ? [] : [isolated];
  };

  const networkOwner = sharedNetworkOwner(model);
  const ownerAndDependencies = withDependencies(model, networkOwner === null ? [] : [networkOwner]);
  const services = Object.entries(model.services).map(([name, service]) => {
    const hostNetwork = ownerAndDependencies.has(name) ? null : networkOwner;
    const mounts = service.volumes?.flatMap(isolateMount);
    const isolated = isolateService(service, { labels, hasNetwork, hostNetwork });
    // A hook's container gets the mounts and networks of the isolated service.
    const hooks = preStartHooks(service).map((hook) => picked(hook, (key) => key !== 'privileged'));
    return [
      name,
      { ...isolated, ...(mounts && { volumes: mounts }), ...(hooks.length > 0 && { pre_start: hooks }) },
    ] as const;
  });

  const joined = new Set(services.flatMap(([, { networks = {} }]) => Object.keys(networks)));
  const networks = [...joined].map((key) => {
    const isOpen = hasNetwork && model.networks?.[key]?.['internal'] !== true;
    return [key, { ...namedResource(key), driver: 'bridge', enable_ipv6: false, ...(!isOpen && NO_WAY_OUT) }] as const;
  });
  return {
    name: placement.name,
    services: Object.fromEntries(services),
    networks: Object.fromEntries(networks),
    volumes,
    ...(model.secrets && { secrets: filesOnCopy(model.secrets, isolation) }),
    ...(model.configs && { configs: filesOnCopy(model.configs, isolation) }),
  };
}

/**
 * Services on the machine's network find each other at `localhost`, so on a copy they share the network of one service.
 * Returns the one among them with the fewest dependencies, or `null` if there is none.
 */
function sharedNetworkOwner(model: ComposeModel): string | null {
  const onHost = Object.keys(model.services).filter(
    (name) => model.services[name]?.network_mode === 'host' && !isDeclaredOneOff(model, name),
  );
  const dependencyCount = (name: string): number => withDependencies(model, [name]).size;
  return onHost.toSorted((one, other) => dependencyCount(one) - dependencyCount(other))[0] ?? null;
}

function standInFor(path: string, { standIns }: CopyIsolation): StandIn {
  const standIn = standIns.get(path);
  if (standIn === undefined) throw new TypeError(`the copy has no stand-in for ${path}`);
  return standIn;
}

/**
 * Rewrites one mount for the copy. `isolated` is `null` if the mount is dropped. `options` are the driver options of
 * the mount's volume. A volume without options starts empty, which is how an external or remote volume is replaced.
 */
function mountOnCopy(
  mount: ModelMount,
  model: ComposeModel,
  isolation: CopyIsolation,
): { readonly isolated: ModelMount | null; readonly options?: Record<string, string> } {
  const path = pathOf(mount, model);
  if (path === null) return { isolated: ['volume', 'tmpfs', 'image'].includes(mount.type) ? mount : null };
  const bound = (device: string) => ({ type: 'none', o: 'bind', device: escaped(device) });
  if (isInsideCopy(path, isolation.placement)) return { isolated: mount, options: bound(path) };
  const standIn = standInFor(path, isolation);
  const { target, read_only: isReadOnly = false } = mount;
  if (standIn.kind === 'path') {
    const source = escaped(standIn.path);
    return { isolated: { type: 'bind', source, target, read_only: isReadOnly || !standIn.isWritable } };
  }
  const volume = mount.type === 'volume' ? mount['volume'] : { nocopy: true };
  return {
    isolated: { type: 'volume', source: standIn.volume, target, read_only: isReadOnly, volume },
    options: { type: 'overlay', device: 'overlay', o: escaped(standIn.options) },
  };
}

/** Points the files of secrets or configs at their stand-ins. Compose mounts these files read-only. */
function filesOnCopy(files: NonNullable<ComposeModel['secrets']>, isolation: CopyIsolation): typeof files {
  const isolated = Object.entries(files).map(([name, definition]) => {
    const path = definition.file === undefined ? null : unescaped(definition.file);
    if (path === null || isInsideCopy(path, isolation.placement)) return [name, definition] as const;
    const standIn = standInFor(path, isolation);
    return [name, { ...definition, file: standIn.kind === 'path' ? escaped(standIn.path) : '/dev/null' }] as const;
  });
  return Object.fromEntries(isolated);
}
