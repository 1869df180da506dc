// Checks a binding's links to other services, and adds them to the plan.

import { parseServer, SERVERS } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';
import { isStaticBinding } from '../binding/static.ts';
import { boundWebsites } from '../binding/websites.ts';
import { cellFaults, refusedCell } from '../combinations/cells.ts';
import { PLACES, placesOfBinding } from '../combinations/places.ts';
import { launchHas } from '../combinations/runtimes.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { containerOf } from '../model/drivers.ts';
import {
  hasOwnNetwork,
  isLoopback,
  linkNameOf,
  NO_PORT,
  type OpenDependency,
  type PlannedDependency,
  reachedAt,
} from '../model/graph.ts';
import { networkOpening, type Opened, portOpening, publishedPortsIn, sharedNetworksIn } from '../model/openings.ts';
import type { Plan, ProgramLink, SecretGrant } from '../model/plan.ts';
import { isRelayed, withProviders } from '../project/links.ts';
import { boundGrants } from '../project/outline.ts';
import { traitsOf } from '../traits.ts';
import { type Documents, hasSlot } from './dependency-slots.ts';

/**
 * Turns a binding's links into dependencies. A link asks for no schema, so every release of the linked service
 * satisfies it. A link to the service itself is optional, because a service cannot wait for itself.
 */
export const linksOf = ({ link = {}, target }: Binding): readonly OpenDependency[] =>
  Object.entries(link).map(([name, { service, port = NO_PORT, wait = true }]) => ({
    kind: wait && service !== target ? 'bootstrap' : 'optional',
    capability: name,
    schema: 'link',
    candidates: [service],
    link: { port },
  }));

/** The networks that the grants of both bindings share. */
export const commonNetworks = (one: Binding, other: Binding | undefined): readonly string[] =>
  sharedNetworksIn(boundGrants(one)).filter((name) => sharedNetworksIn(boundGrants(other)).includes(name));

/** Adds to a link the provider's openings that it needs. `used` are the grants that the dependent's release uses. */
export function withOpenings(
  need: PlannedDependency,
  { binding, provider }: { readonly binding: Binding; readonly provider: Binding | undefined },
  used: readonly string[] | undefined,
): PlannedDependency {
  const { port, published_port: published } = binding.link?.[need.capability] ?? {};
  const networks = port === undefined ? commonNetworks(binding, provider) : [];
  const through = [
    ...networks.filter((name) => sharedNetworksIn(used).includes(name)).map(networkOpening),
    ...(published === undefined ? [] : [portOpening(published)]),
  ];
  return through.length === 0 ? need : { ...need, link: { port: port ?? NO_PORT, through } };
}

export const openedBy = (binding: Binding): Opened => ({
  grants: boundGrants(binding),
  websites: boundWebsites(binding).slice(1),
});

/** Where a program on the provider's machine reaches one of its published ports. */
export function publishedAddress(binding: Binding, port: number): PlannedDependency['address'] | null {
  const listen = publishedPortsIn(openedBy(binding)).find((one) => one.port === port);
  return listen === undefined ? null : reachedAt({ listen });
}

/**
 * Whether a provider accepts a link. A service of another tenant needs a credential in the provider's binding (I11).
 */
export const admitsLink = ({ tenant, credential = [] }: Binding, from: Binding, name: string): boolean =>
  tenant === from.tenant || credential.some((one) => one.capability === name && one.targets.includes(from.target));

/** Checks the links against the other bindings. Whether their services have ever run does not matter. */
export function checkLinks(fleet: Fleet, { recipe: asked, binding: bound }: Documents): readonly ConfigFault[] {
  const { binding, document } = bound;
  return Object.entries(binding.link ?? {}).flatMap(([name, { service, port, published_port: published }]) => {
    const at = ['link', name];
    const not = (field: string, code: ConfigFault['code'], why: string, remedy: string): ConfigFault[] => [
      { ...faultAt(document, [...at, field], code, `link.${name}: ${why}`), remedy },
    ];
    const cell = refusedCell('links', placesOfBinding(binding));
    if (cell !== null)
      return cellFaults(cell, document, at, 'feature-not-yet-supported', `links: not with ${PLACES[cell.place]}`);

    const theirs = service === binding.target ? binding : fleet.bindings.get(service)?.binding;
    if (theirs === undefined) {
      const later = binding.region ? ' If another machine runs it, its binding comes here within a minute.' : '';
      const remedy = `Correct the name, or add the binding of ${service}.${later}`;
      return not('service', 'provider-missing', `the fleet has no valid binding for ${service}`, remedy);
    }
    if (isStaticBinding(theirs)) {
      const why = `${service} is a static site, which cannot be linked to`;
      return not('service', 'invalid-value', why, 'Take the link out, and call it by its domain.');
    }
    if ((theirs.region === undefined) !== (binding.region === undefined)) {
      const why = `only one of ${binding.target} and ${service} is in the region, and could move away from the other`;
      return not('service', 'invalid-value', why, 'Give both bindings [region], or call it by its domain.');
    }
    const isOverNetwork = port === undefined && commonNetworks(binding, theirs).length > 0;
    if (theirs.region !== undefined && theirs.route === undefined && theirs !== binding && !isOverNetwork) {
      const why = `the other machines of the region reach ${service} only through a route`;
      return not('service', 'invalid-value', why, `Add a [route] to the binding of ${service}.`);
    }
    if (!admitsLink(theirs, binding, name)) {
      const remedy = `Give both the same tenant, or add a [[credential]] for "${binding.target}" to ${service}.`;
      return not('service', 'not-admitted', `${service} has another tenant`, remedy);
    }
    if (published !== undefined && publishedAddress(theirs, published) === null) {
      const remedy = `Add it to ports in the compose file of ${service}, and run idunn up ${service}.`;
      return not('published_port', 'invalid-value', `${service} does not publish port ${published}`, remedy);
    }
    const isServedEverywhere = publishedPortsIn({ ...openedBy(theirs), grants: [] }).some(
      (one) => one.port === published,
    );
    if (published !== undefined && theirs.region !== undefined && !isServedEverywhere && theirs !== binding) {
      const why = `port ${published} of ${service} is open only on its own machine, and the region may move either`;
      return not(
        'published_port',
        'invalid-value',
        why,
        `Link to a website of ${service}, or share a network with it.`,
      );
    }
    const [network] = port === undefined && theirs.node !== binding.node ? commonNetworks(binding, theirs) : [];
    if (network !== undefined) {
      const why = `${service} runs on another machine, and the network ${network} does not reach there`;
      const remedy = `Move or restore both to one machine, ${service} first. Or link to a published port of it.`;
      return not('service', 'invalid-value', why, remedy);
    }
    if (port === undefined && theirs === binding) {
      return not('service', 'invalid-value', 'a service cannot wait for itself', 'Give it a port, or take it out.');
    }
    if (asked?.recipe.dependency.some(({ capability }) => capability === name)) {
      return not('service', 'invalid-value', 'the recipe has a [[dependency]] of that name', 'Keep one of the two.');
    }
    // Inside a container, a link cannot use the program's own port, because the program may listen on all addresses.
    if (port === undefined || port !== asked?.recipe.service?.port) return [];
    if (binding.workload.driver !== 'container' || theirs === binding) return [];
    const other = port < 55_000 ? port + 10_000 : port - 10_000;
    const remedy = `Set port = ${other} in the link, and let the app call ${name}:${other}. Leave ${service} as is.`;
    return not('port', 'invalid-value', `${binding.target} itself listens on port ${port} in its container`, remedy);
  });
}

/**
 * The port at which the program reaches a dependency through a link, or `undefined` if it gets no link. A container
 * cannot reach the machine's loopback, so a dependency there becomes a link if the launch uses its host placeholder. No
 * link is made if that address may already lead to the database server's relay (P5), or to the app itself.
 */
function linkPort(dependency: PlannedDependency, { launch, state }: Plan): number | undefined {
  const { link, address, capability } = dependency;
  if (link !== undefined) return link.port;
  if (launchHas(launch, 'relays-links')) return isRelayed(dependency) ? address?.port : undefined;
  const { network = 'host', port } = containerOf(launch) ?? {};
  if (!address || !isLoopback(address.host)) return undefined;
  // Only a link leads out of a preview's network.
  if (launch.isolated) return address.port;
  if (['host', 'none'].includes(network)) return undefined;
  const usesHostSlot = hasSlot(launch, `dependency-host:${capability}`);
  return usesHostSlot && address.port !== port && !traitsOf(state).isFencedByLogin ? address.port : undefined;
}

/** Adds the links to the plan's launch, together with the passwords that a container's relay needs to log in. */
export function withLinks(
  plan: Plan,
  fleet: Fleet,
  credentialOf: (one: PlannedDependency) => SecretGrant | null,
): Plan {
  const secrets = new Map(plan.launch.secrets.map((one) => [one.name, one]));
  const logsIn = hasOwnNetwork(plan.launch) || launchHas(plan.launch, 'relays-links');
  const links = (plan.graph?.dependencies ?? []).flatMap((dependency): ProgramLink[] => {
    const [{ capability, provider, address }, port] = [dependency, linkPort(dependency, plan)];
    if (port === undefined || address === undefined) return [];
    const { route, source } = fleet.bindings.get(provider ?? '')?.binding ?? {};
    const server = source?.server;
    const isRouted = route !== undefined && dependency.link?.through === undefined;
    const http = isRouted && httpOf(route.internal ? { ...route, names: [], tls: undefined } : route);

    const kind = parseServer(server)?.kind;
    const grant = kind !== undefined && SERVERS[kind].store === null ? credentialOf(dependency) : null;
    if (grant !== null && logsIn && !secrets.has(grant.name)) secrets.set(grant.name, grant);
    const name = linkNameOf(capability);
    return [
      { name, port, address, ...(http && { http }), ...(server && { server }), ...(grant && { secret: grant.name }) },
    ];
  });
  const launch = { ...plan.launch, links, secrets: [...secrets.values()] };
  return withProviders(links.length === 0 ? plan : { ...plan, launch });
}

function httpOf({
  protocol,
  names,
  tls,
  prefixes,
  strip_prefix: strips,
}: NonNullable<Binding['route']>): ProgramLink['http'] {
  const prefix = (strips === true && prefixes?.[0]) || '';
  if (protocol !== 'http' || (names.length === 0 && tls === undefined && prefix === '')) return undefined;
  return { domain: names[0]?.replace('*', 'idunn') ?? 'localhost', prefix, tls: tls !== undefined };
}
