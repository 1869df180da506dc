// Builds the fleet from fleet.toml and the bindings, and finds the conflicts between those files.

import { dirname, resolve } from 'node:path';
import type { z } from 'zod';
import { machineOfFiles, placedIn } from '../binding/in-cluster.ts';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault, ConfigLocation } from '../document/fault.ts';
import { OWN_NODE } from '../model/graph.ts';
import { withServerLogins } from '../servers/logins.ts';
import type { CatalogueTables } from './catalogues.ts';
import type { Checkers } from './checkers.ts';
import { checkSharedNames, routeClaims } from './claims.ts';
import { type ClusterSettings, clustersOf } from './clusters.ts';
import type { containersTable } from './containers.ts';
import type { Directories } from './directories.ts';
import type { HaproxySettings } from './haproxy.ts';
import type { MachinesSettings } from './machines.ts';
import type { NginxSettings } from './nginx.ts';
import type { NomadSettings } from './nomad.ts';
import { type OffsiteSettings, offsiteSettings } from './offsite.ts';
import type { PageSettings } from './page.ts';
import type { FleetDocument } from './parse.ts';
import { type RegionSettings, regionSettings } from './region.ts';
import type { RegistrySettings } from './registry.ts';
import type { NotifierFile } from './schema.ts';
import type { TelemetrySettings } from './telemetry.ts';
import type { TenantSocket } from './tenants.ts';

/** The certificate authority of a fleet. The fleet's operator has agreed to its terms. */
export interface AcmeAuthority {
  readonly directory: string;
  readonly contact: string | null;
  readonly caFile: string | null;
}

/** A fleet as the daemon uses it: every directory resolved, every binding valid. */
export interface Fleet {
  readonly id: string;
  /** The fleet directory, absolute. */
  readonly root: string;
  readonly directories: Directories;
  /** Endpoint ports for bindings that name none. */
  readonly ports: { readonly from: number; readonly to: number };
  readonly daemon: { readonly queueDepth: number; readonly parallel?: number; readonly latenessMs?: number };
  /** Set if a deployment is printed as stages even without a terminal. */
  readonly printsStages?: true;
  /** The notifiers that receive incidents. */
  readonly notify: readonly NotifierFile[];
  readonly telemetry?: TelemetrySettings;
  /**
   * The account that reads repositories for a root daemon, if one is set, and the accounts whose local repositories may
   * be read.
   */
  readonly source: { readonly reader: string | null; readonly originOwners: readonly string[] };
  /** If omitted, the container engine's socket is at one of its usual paths. */
  readonly containers?: Readonly<z.infer<typeof containersTable>>;
  readonly acme?: AcmeAuthority;
  /** The operator's own lego, with further options. */
  readonly lego?: readonly string[];
  /** The ladder that the page shows. The paths are absolute. */
  readonly ladder?: { readonly file: string; readonly places: string | null };
  /** If omitted, there is only the default catalogue. */
  readonly catalogues?: CatalogueTables;
  readonly checkers?: Checkers;
  readonly haproxy?: HaproxySettings;
  readonly registry?: RegistrySettings;
  /** Omitted if the machine is not in a region. */
  readonly region?: RegionSettings;
  /** If omitted, backups stay on this machine. */
  readonly offsite?: OffsiteSettings;
  /** If omitted, the default paths apply. */
  readonly nginx?: NginxSettings;
  /** Profile name to its targets. An app with parts is a profile too, unless the fleet file has one of its name. */
  readonly profiles: Readonly<Record<string, readonly string[]>>;
  /** By app, the bindings that are `part_of` it. Omitted if there are none. */
  readonly parts?: ReadonlyMap<string, readonly Binding[]>;
  readonly nomad?: NomadSettings;
  /** If omitted, the daemon listens on no TCP port. */
  readonly page?: PageSettings;
  /** If omitted, only the operator has a socket. */
  readonly sockets?: readonly TenantSocket[];
  /** If omitted, no agent can attach. */
  readonly machines?: MachinesSettings;
  /** The Kubernetes clusters, by the name that a binding's `node` gives. */
  readonly clusters?: ReadonlyMap<string, ClusterSettings>;
  /** Set when planning for a remote machine. `root` and `directories` do not exist on that machine. */
  readonly isElsewhere?: true;
  /** Set if `bindings` has only one machine's: each service of the whole fleet with its steward's directory. */
  readonly allStewards?: readonly (readonly [target: string, directory: string])[];
  /** The valid bindings, by target. */
  readonly bindings: ReadonlyMap<string, BindingDocument>;
}

/**
 * Assembles the fleet from its files, and also returns the faults between files. Whatever a fault concerns is omitted
 * from the fleet. `unread` lists the invalid binding files, without extension. Their targets are unknown, not absent
 * (I10).
 */
export function assembleFleet(
  root: string,
  { fleet, document }: FleetDocument,
  directories: Directories,
  bindings: readonly BindingDocument[],
  unread: readonly string[],
): { readonly fleet: Fleet; readonly faults: readonly ConfigFault[] } {
  const clusters = fleet.cluster && clustersOf(root, fleet.cluster);
  const { byTarget, faults } = bindTogether(bindings.map((bound) => placedIn(clusters, bound)));

  const profiles = Object.fromEntries(
    Object.entries(fleet.profiles).map(([name, profile]) => [name, Array.isArray(profile) ? profile : profile.targets]),
  );
  const declared = new Set([...bindings.map((binding) => binding.binding.target), ...unread]);
  for (const [name, targets] of Object.entries(profiles)) {
    const inTable = !Array.isArray(fleet.profiles[name]);
    targets.forEach((target, index) => {
      if (declared.has(target)) return;
      const path = inTable ? ['profiles', name, 'targets', index] : ['profiles', name, index];
      faults.push(
        faultAt(document, path, 'undefined-reference', `no binding of the fleet has the service "${target}"`),
      );
    });
  }

  const parts = partsByApp(byTarget);
  for (const [app, appParts] of parts) {
    if (!Object.hasOwn(profiles, app)) profiles[app] = [app, ...appParts.map(({ target }) => target)];
  }

  const { id, ports, daemon, notify, source, acme, region, ladder } = fleet;
  const places = ladder?.places === undefined ? null : resolve(root, ladder.places);
  return {
    fleet: {
      id,
      root,
      directories,
      ports,
      daemon: {
        queueDepth: daemon.queue_depth,
        ...(daemon.parallel === undefined ? {} : { parallel: daemon.parallel }),
        ...(daemon.lateness_ms === undefined ? {} : { latenessMs: daemon.lateness_ms }),
      },
      ...(fleet.progress === 'stages' && { printsStages: true }),
      notify,
      ...(fleet.telemetry === undefined ? {} : { telemetry: fleet.telemetry }),
      source: { reader: source.reader ?? null, originOwners: source.origin_owners },
      ...(fleet.containers === undefined ? {} : { containers: fleet.containers }),
      ...(acme === undefined
        ? {}
        : { acme: { directory: acme.directory, contact: acme.contact ?? null, caFile: acme.ca_file ?? null } }),
      ...(acme?.lego === undefined ? {} : { lego: acme.lego }),
      ...(ladder === undefined ? {} : { ladder: { file: resolve(root, ladder.file), places } }),
      ...(fleet.catalogue === undefined ? {} : { catalogues: fleet.catalogue }),
      ...(fleet.checker === undefined ? {} : { checkers: fleet.checker }),
      ...(fleet.haproxy === undefined ? {} : { haproxy: fleet.haproxy }),
      ...(region === undefined ? {} : { region: regionSettings(region) }),
      ...(fleet.offsite === undefined ? {} : { offsite: offsiteSettings(fleet.offsite) }),
      ...(fleet.registry === undefined ? {} : { registry: fleet.registry }),
      ...(fleet.nginx === undefined ? {} : { nginx: fleet.nginx }),
      ...(fleet.page === undefined ? {} : { page: fleet.page }),
      ...(fleet.socket === undefined ? {} : { sockets: fleet.socket }),
      ...(fleet.machines === undefined ? {} : { machines: fleet.machines }),
      ...(clusters && { clusters }),
      profiles,
      ...(parts.size > 0 && { parts }),
      bindings: withServerLogins(byTarget),
      ...(fleet.nomad === undefined ? {} : { nomad: fleet.nomad }),
    },
    faults,
  };
}

/** Returns the fleet with the `edited` bindings replaced. They are added last, so a conflict is blamed on them. */
export function fleetWith(fleet: Fleet, edited: readonly BindingDocument[]): { fleet: Fleet; faults: ConfigFault[] } {
  const replaced = new Set(edited.map(({ binding }) => binding.target));
  const others = [...fleet.bindings.values()].filter(({ binding }) => !replaced.has(binding.target));
  const { byTarget, faults } = bindTogether([...others, ...edited]);
  return { fleet: { ...fleet, parts: partsByApp(byTarget), bindings: withServerLogins(byTarget) }, faults };
}

/**
 * Groups the parts by their app. A part cannot have parts. If its app has no valid binding, it is an ordinary service.
 */
function partsByApp(bound: ReadonlyMap<string, BindingDocument>): ReadonlyMap<string, readonly Binding[]> {
  const isApp = (name = ''): boolean => bound.has(name) && bound.get(name)?.binding.part_of === undefined;
  const parts = [...bound.values()].map(({ binding }) => binding).filter(({ part_of: app }) => isApp(app));
  return Map.groupBy(parts, ({ part_of: app = '' }) => app);
}

/**
 * The fleet with only one machine's bindings. Paths, ports and users can conflict only within a machine. The paths in
 * a cluster's bindings are those of the daemon's machine.
 */
export function fleetOn(fleet: Fleet, node: string): Fleet {
  const machine = fleet.clusters?.has(node) === true ? OWN_NODE : node;
  const isOnMachine = ({ binding }: BindingDocument): boolean => machineOfFiles(binding) === machine;
  if ([...fleet.bindings.values()].every(isOnMachine)) return fleet;
  const bindings = new Map([...fleet.bindings].filter(([, bound]) => isOnMachine(bound)));
  return { ...fleet, bindings, allStewards: stewardsOf(fleet) };
}

const stewardsOf = ({ allStewards, bindings }: Fleet): NonNullable<Fleet['allStewards']> =>
  allStewards ??
  [...bindings.values()].flatMap(({ binding: { target, steward } }) =>
    steward === undefined ? [] : [[target, dirname(steward.store)] as const],
  );

/**
 * The stewards' directories on the machine being planned for, by service. The daemon reads every freeze, so they are
 * all on its machine, wherever their services run.
 */
export const stewardDirectories = (fleet: Fleet): NonNullable<Fleet['allStewards']> =>
  fleet.isElsewhere === true ? [] : stewardsOf(fleet);

/** The daemon's directories on the machine being planned for, by name. An agent protects its own directories. */
export const ownDirectories = ({ directories, root, isElsewhere }: Fleet): readonly (readonly [string, string])[] =>
  isElsewhere === true ? [] : [...Object.entries(directories), ['fleet', root]];

/** Indexes the bindings by target. A binding that conflicts with an earlier one is omitted, with a fault. */
export function bindTogether(bindings: readonly BindingDocument[]): {
  readonly byTarget: ReadonlyMap<string, BindingDocument>;
  readonly faults: ConfigFault[];
} {
  const faults: ConfigFault[] = [];
  const byTarget = new Map<string, BindingDocument>();
  // Finding a location parses its file again, so it is done only for a fault.
  const claimLocations = new Map<string, () => ConfigLocation>();
  const kindByAddress = new Map<string, { readonly kind: string; readonly place: () => ConfigLocation }>();
  const claim = (binding: BindingDocument, path: readonly string[], key: string, message: string): boolean => {
    const earlier = claimLocations.get(key);
    if (earlier === undefined) {
      claimLocations.set(key, () => binding.document.place(path));
      return true;
    }
    faults.push(faultAt(binding.document, path, 'duplicate-name', message, earlier()));
    return false;
  };

  // A conflict is blamed on the later binding. Sort previews last, so that they never invalidate another service.
  const isPreview = ({ binding }: BindingDocument): number => Number(binding.preview_of !== undefined);
  for (const binding of [...bindings].toSorted((one, other) => isPreview(one) - isPreview(other))) {
    const { target, node } = binding.binding;
    if (!claim(binding, ['target'], `target ${target}`, `service "${target}" is bound twice`)) continue;
    const name = routeName(binding);
    const hasUniqueName =
      name === null ||
      claim(binding, ['route', 'name'], `route ${name}`, `route "${name}" is bound twice in the fleet`);

    const hasFreeAddresses = routeClaims(binding.binding).every(({ path, key, kind, message }) => {
      const address = `${node} ${key.address}`;
      const earlierUse = kindByAddress.get(address);
      if (earlierUse !== undefined && earlierUse.kind !== kind) {
        const shared = `${key.address} is for ${earlierUse.kind} already; an address is shared by routes of one kind`;
        faults.push(faultAt(binding.document, path, 'invalid-value', shared, earlierUse.place()));
        return false;
      }
      kindByAddress.set(address, earlierUse ?? { kind, place: () => binding.document.place(path) });
      return key.name === null || claim(binding, path, `listen ${address} ${key.name}`, message);
    });

    const disagreement = hasUniqueName && hasFreeAddresses ? checkSharedNames(binding, byTarget.values()) : null;
    if (disagreement !== null) faults.push(disagreement);
    else if (hasUniqueName && hasFreeAddresses) byTarget.set(target, binding);
  }
  return { byTarget, faults };
}

/** The route's name, which defaults to the target's. `null` if there is no route. */
export function routeName({ binding }: BindingDocument): string | null {
  return binding.route === undefined ? null : (binding.route.name ?? binding.target);
}
