import { releaseUp, servedSite, urlOf } from '@idunn/authority';
import type { DomainList } from '@idunn/client';
import {
  type AnyPlan,
  type Binding,
  type BindingDocument,
  type BindingWebsite,
  boundWebsites,
  compileRoute,
  isClusterBinding,
  isLoopback,
  type ListenAddress,
  type RouteContract,
  runtimeHas,
  websitesOf,
} from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';
import { readRecord } from '../../core/records.ts';
import { checkDns, type DnsCheck, machineAddresses, provesAddress, recordFor, serverAddressOf } from './dns.ts';
import { listWebsites, possibleWebsites, protectionOf, stateOf } from './list-websites.ts';

export type DomainDeps = ApiParts['domains'] & { readonly parts: ApiParts; readonly signal: AbortSignal };

export async function readBound({ context }: DomainDeps, target: string): Promise<Outcome<BindingDocument>> {
  const reading = await context.fleet.readFor(target);
  if (!reading.ok) return reading;
  const bound = reading.value.fleet.bindings.get(target);
  return bound === undefined ? refused(refusal('target-not-bound', `No binding names ${target}.`)) : ok(bound);
}

/** The live plan of a service or a static site, and the first transaction in its queue. */
export async function readLive(
  { context: { store } }: DomainDeps,
  target: string,
): Promise<{ plan: AnyPlan | undefined; atWork: string | undefined }> {
  const record = await readRecord(store, 'target', target);
  const serving = record && (releaseUp(record) ?? servedSite(record));
  return { plan: (serving && (await readRecord(store, 'plan', serving.plan)))?.plan, atWork: record?.queue[0] };
}

export async function dnsChecker(
  { hosts }: DomainDeps,
  binding: Binding,
): Promise<{ record: string; check: (name: string, hasCertificate?: boolean) => Promise<DnsCheck> }> {
  const addresses = await machineAddresses(hosts, binding);
  const websites = boundWebsites(binding);
  // A route on loopback has a proxy in front, which may listen on any address.
  const hostOf = (website?: BindingWebsite) => website?.listen.host.replace(/^(?:127\..*|::1|localhost)$/, '::');
  const websiteOf = (name: string) => websites.find(({ names }) => names.includes(name)) ?? websites[0];
  return {
    record: recordFor(addresses, hostOf(websites.find(({ tls }) => tls !== undefined))),
    check: (name, hasCertificate) => checkDns(name, addresses, { listenHost: hostOf(websiteOf(name)), hasCertificate }),
  };
}

/** Warns if other machines can reach the port that stays open for links. */
export function openPortNotes(route?: { readonly internal?: ListenAddress | undefined } | null): string[] {
  if (!route?.internal || isLoopback(route.internal.host)) return [];
  return [
    `Port ${route.internal.port} on ${route.internal.host} stays open for linked services, without HTTPS. ` +
      'A password or a login applies there too. Keep everybody else out with a firewall.',
  ];
}

/** Each name of each website. Websites may share a name, so the key has both. */
const namesIn = (route: RouteContract | null | undefined) =>
  new Map(
    websitesOf(route).flatMap((site) =>
      site.names.map(
        (name) =>
          [`${site.website ?? ''} ${name}`, { name, site, redirectsTo: site.nameRedirects?.[name] ?? null }] as const,
      ),
    ),
  );

export async function listDomains(deps: DomainDeps, target: string): Promise<Outcome<DomainList>> {
  const bound = await readBound(deps, target);
  if (!bound.ok) return bound;
  const { binding } = bound.value;
  const { plan } = await readLive(deps, target);
  const [saved, live] = [compileRoute(bound.value, undefined), plan?.route];
  const [{ certificates, directory }, { record, check }] = await Promise.all([
    deps.parts.certificates.list(target),
    dnsChecker(deps, binding),
  ]);
  const [savedNames, liveNames] = [namesIn(saved), namesIn(live)];
  // `saved` comes first to set the order of the names, and last so that its website replaces the live one.
  const domains = [...new Map([...savedNames, ...liveNames, ...savedNames])].map(
    async ([id, { name, site, redirectsTo }]) => {
      const certificate = certificates.find((candidate) => candidate.name === name) ?? null;
      return {
        name,
        url: urlOf(
          { ...site, protocol: (saved ?? live)?.protocol ?? 'http', names: [name] },
          isClusterBinding(binding),
        ),
        ...(site.website !== undefined && { website: site.website }),
        ...(site.prefixes && { prefixes: [...site.prefixes] }),
        redirectsTo,
        state: stateOf(savedNames.get(id)?.redirectsTo, liveNames.get(id)?.redirectsTo),
        dns: await check(name, provesAddress(certificate)),
        certificate,
      };
    },
  );
  const server = await serverAddressOf(deps.hosts, binding);
  const closed = ((await deps.parts.firewall?.(target)) ?? []).filter(({ state }) => state === 'closed');
  return ok({
    schema: 'idunn.domains/v1',
    target,
    domains: await Promise.all(domains),
    ...protectionOf(saved, live),
    ...(runtimeHas(binding.workload, 'several-websites') && {
      websites: listWebsites(bound.value, plan),
      containers: possibleWebsites(plan),
    }),
    hasAuthority: directory !== null,
    dnsRecord: record,
    ...(server && { server }),
    warnings: [...openPortNotes(live ?? saved), ...closed.map(({ detail, remedy }) => `${detail}. ${remedy}`)],
  });
}
