// A preview runs code that nobody reviewed. Its plan must not lead to anything outside that preview.
import type { Binding } from '../binding/schema.ts';
import { isStaticBinding } from '../binding/static.ts';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { fieldName, type Path } from '../document/path.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { containerOf } from '../model/drivers.ts';
import { OWN_NODE, reachedAt } from '../model/graph.ts';
import type { LaunchContract, SecretGrant } from '../model/plan.ts';
import { declarationOf, isSamePreview, relationsIn } from './declaration.ts';
import type { Documents } from './dependency-slots.ts';
import { mayBeRoot } from './managers/container.ts';

/** A field's path, whether the field breaks the preview's isolation, and the reason to report if it does. */
type Rule = readonly [path: Path, isBroken: boolean, why: string];

/** Refuses what a preview's binding or recipe could reach outside the preview. */
export function checkIsolation(fleet: Fleet, documents: Documents): readonly ConfigFault[] {
  const bound = documents.binding;
  const { binding } = bound;
  if (binding.preview_of === undefined) return [];
  const { workload, route } = binding;

  const samePreviewRule = (path: Path, name: string): Rule => {
    const otherBinding = fleet.bindings.get(name)?.binding;
    return [
      path,
      otherBinding === undefined || !isSamePreview(binding, otherBinding),
      `${name} is not a part of this preview`,
    ];
  };
  const calleeRules = (path: Path, name: string): Rule[] => [
    samePreviewRule(path, name),
    [path, sharesPort(fleet, name), `other services can share the port of ${name}, so its route needs route.internal`],
  ];

  const bindingRules: readonly Rule[] = [
    [['node'], binding.node !== OWN_NODE, 'a preview runs on the daemon’s own machine'],
    [['region'], binding.region !== undefined, 'a preview stays on one machine'],
    [['route', 'driver'], route !== undefined && route.driver !== 'router', 'a preview needs the built-in router'],
    [['workload', 'driver'], ['systemd', 'nomad'].includes(workload.driver), 'this driver cannot isolate a preview'],
    [['workload', 'user'], workload.user === undefined && !isStaticBinding(binding), 'a preview needs its own user'],
    [['workload', 'mount'], workload.mount.length > 0, 'a preview gets no files of the machine'],
    [['workload', 'devices'], workload.devices.length > 0, 'a preview gets no devices'],
    [['workload', 'grants'], Boolean(workload.grants?.length), 'a preview gets no capabilities'],
    [['workload', 'container_root'], mayBeRoot(binding), 'a preview never runs as the machine’s root'],
    [['external_capability'], binding.external_capability.length > 0, 'a preview has no network'],
    ...Object.entries(binding.link ?? {}).flatMap(([name, { service }]) => calleeRules(['link', name], service)),
    ...Object.entries(binding.secret).flatMap(([name, { server }]) =>
      server ? calleeRules(['secret', name], server) : [],
    ),
  ];

  const { relations, document, table } = relationsIn(documents);
  const { dependencies, after, before, conflicts } = declarationOf(fleet, relations, binding);
  const relationRules: readonly Rule[] = [
    ...relations.dependency.flatMap(({ capability, provider }, index) => {
      const { candidates = [] } = dependencies.find((dependency) => dependency.capability === capability) ?? {};
      return (provider ? [provider] : candidates).flatMap((name) => calleeRules([...table, 'dependency', index], name));
    }),
    ...[...after, ...before].map((name) => samePreviewRule([...table, 'ordering'], name)),
    ...conflicts.map((name) => samePreviewRule([...table, 'conflicts'], name)),
  ];
  return [...faultsOf(bound, bindingRules), ...faultsOf({ document }, relationRules)];
}

/** Whether a service shares its port. A caller could then reach another service there by its domain or path. */
function sharesPort({ bindings }: Fleet, name: string): boolean {
  const route = bindings.get(name)?.binding.route;
  if (route === undefined) return false;
  if (route.internal === undefined && (route.names.length > 0 || route.prefixes !== undefined)) return true;
  const port = reachedAt(route)?.port;
  const others = [...bindings].flatMap(([target, { binding }]) => (target === name ? [] : (binding.route ?? [])));
  return others.some(({ listen, internal }) => listen.port === port || internal?.port === port);
}

/**
 * Refuses to give a preview's programs or build steps the logins to the repository and the registry. The binding has
 * production's logins, which only Idunn may use.
 */
export function checkSourceSecrets(bound: Documents['binding'], given: readonly SecretGrant[]): readonly ConfigFault[] {
  const { preview_of: production, source, registry } = bound.binding;
  if (production === undefined) return [];
  const logins = [...[source, ...source.submodule].flatMap((one) => [one.deploy_key, one.token]), registry?.token];
  const why = 'it opens the repository or the registry, so no program or build step of a preview may get it';
  return faultsOf(
    bound,
    given.map(({ name }): Rule => [['secret', name], logins.some((one) => one?.secret === name), why]),
  );
}

function faultsOf({ document }: { readonly document: Document }, rules: readonly Rule[]): ConfigFault[] {
  const remedy = 'Take it out. A preview may use only its own files and its own parts.';
  return rules.flatMap(([path, isBroken, why]) =>
    isBroken ? { ...faultAt(document, path, 'not-admitted', `${fieldName(path)}: ${why}`), remedy } : [],
  );
}

/** Isolates a preview's launch. It has its own loopback, so the router and the probes connect by a Unix socket. */
export function withIsolation(launch: LaunchContract, { preview_of: production }: Binding): LaunchContract {
  if (production === undefined) return launch;
  const { endpoint } = launch;
  const container = containerOf(launch);
  return {
    ...launch,
    isolated: { relaysPort: endpoint !== null && endpoint.socket !== true },
    endpoint: endpoint && { ...endpoint, host: '127.0.0.1', socket: true },
    ...(container && { manager: { ...container, network: 'none' } }),
  };
}
