import { onDuty, servedSite, urlOf } from '@idunn/authority';
import type { DomainList } from '@idunn/client';
import {
  type AnyPlan,
  type Binding,
  type BindingDocument,
  compileRoute,
  isClusterBinding,
  isLoopback,
  type ListenAddress,
} from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';
import { readRecord } from '../../core/records.ts';
import { checkDns, type DnsCheck, machineAddresses, provesAddress, recordFor, serverAddressOf } from './dns.ts';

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
  const serving = record && (onDuty(record) ?? servedSite(record));
  return { plan: (serving && (await readRecord(store, 'plan', serving.plan)))?.plan, atWork: record?.queue[0] };
}

export async function dnsChecker(
  { hosts }: DomainDeps,
  binding: Binding,
): Promise<{ record: string; check: (name: string, hasCertificate?: boolean) => Promise<DnsCheck> }> {
  const addresses = await machineAddresses(hosts, binding);
  // A route on loopback has a proxy in front, which may listen on any address.
  const listenHost = binding.route?.listen.host.replace(/^(?:127\..*|::1|localhost)$/, '::');
  return {
    record: recordFor(addresses, binding.route?.tls && listenHost),
    check: (name, hasCertificate) => checkDns(name, addresses, { listenHost, hasCertificate }),
  };
}

/** Warns if other machines can reach the port that stays open for links. */
export function openPortNotes(route?: { readonly internal?: ListenAddress | undefined } | null): string[] {
  if (!route?.internal || isLoopback(route.internal.host)) return [];
  return [
    `Port ${route.internal.port} on ${route.internal.host} stays open for linked services, without HTTPS. ` +
      'A password applies there too. Keep everybody else out with a firewall.',
  ];
}

const stateOf = (saved: unknown, live: unknown): DomainList['domains'][number]['state'] =>
  saved === undefined ? 'leaving' : saved === live ? 'live' : 'pending';

export async function listDomains(deps: DomainDeps, target: string): Promise<Outcome<DomainList>> {
  const bound = await readBound(deps, target);
  if (!bound.ok) return bound;
  const { binding } = bound.value;
  const [saved, live] = [compileRoute(bound.value, undefined), (await readLive(deps, target)).plan?.route];
  const [{ certificates, directory }, { record, check }] = await Promise.all([
    deps.parts.certificates.list(target),
    dnsChecker(deps, binding),
  ]);
  // `saved` comes first to set the order of the names, and last so that its route replaces the live one.
  const routes = new Map(
    [saved, live, saved].flatMap((route) => route?.names.map((name) => [name, route] as const) ?? []),
  );
  const domains = [...routes].map(async ([name, route]) => {
    // Returns `undefined` if the route lacks the name, and `null` if it serves the name without a redirect.
    const redirectIn = (contract: typeof live) =>
      contract?.names.includes(name) ? (contract.nameRedirects?.[name] ?? null) : undefined;
    const certificate = certificates.find((candidate) => candidate.name === name) ?? null;
    return {
      name,
      url: urlOf({ ...route, names: [name] }, isClusterBinding(binding)),
      redirectsTo: redirectIn(route) ?? null,
      state: stateOf(redirectIn(saved), redirectIn(live)),
      dns: await check(name, provesAddress(certificate)),
      certificate,
    };
  });
  const server = await serverAddressOf(deps.hosts, binding);
  const closed = ((await deps.parts.firewall?.(target)) ?? []).filter(({ state }) => state === 'closed');
  const user = (saved?.password ?? live?.password)?.user;
  return ok({
    schema: 'idunn.domains/v1',
    target,
    domains: await Promise.all(domains),
    password: user === undefined ? null : { user, state: stateOf(saved?.password?.hash, live?.password?.hash) },
    hasAuthority: directory !== null,
    dnsRecord: record,
    ...(server && { server }),
    warnings: [...openPortNotes(live ?? saved), ...closed.map(({ detail, remedy }) => `${detail}. ${remedy}`)],
  });
}
