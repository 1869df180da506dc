// Edits the text of a binding when domains are added or removed.

import { isDeepStrictEqual } from 'node:util';
import type { ChangeDomainsRequest } from '@idunn/client';
import {
  type Binding,
  type BindingDocument,
  canServeInternal,
  isClusterBinding,
  isLoopback,
  type ListenAddress,
  parseBinding,
  reachedAt,
} from '@idunn/config';
import { tableText, tomlOf, withSetting } from '@idunn/config/toml';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { domainOf, twinOf } from './name.ts';

/** Each name of a service, with the name that it redirects to, or `null`. */
export type DomainMap = ReadonlyMap<string, string | null>;

export const domainsIn = ({ route }: Binding): DomainMap =>
  new Map(route?.names.map((name) => [name, route.name_redirects?.[name] ?? null]));

/** The names after a request, and those that it adds. A redirect is removed with the name that it leads to. */
export function requestedDomains(
  binding: Binding,
  live: readonly string[],
  { add = [], remove = [], redirect = false }: ChangeDomainsRequest,
): Outcome<{ readonly domains: DomainMap; readonly added: readonly string[] }> {
  const domains = new Map(domainsIn(binding));
  const known = [...new Set([...domains.keys(), ...live])];
  for (const typed of remove) {
    // A known name is not validated, because a binding may have one that `domainOf` refuses, such as a wildcard.
    const name = known.includes(typed) ? ok(typed) : domainOf(typed);
    if (!name.ok) return name;
    if (!known.includes(name.value)) {
      const remedy = known.length === 0 ? 'It has none, so nothing is left to do.' : `Name one of ${known.join(', ')}.`;
      return refused(refusal('request-invalid', `${name.value} is not a domain of ${binding.target}.`, { remedy }));
    }
    for (const pair of domains) if (pair.includes(name.value)) domains.delete(pair[0]);
  }

  const added = new Set<string>();
  for (const typed of add) {
    const name = domainOf(typed);
    if (!name.ok) return name;
    if (added.has(name.value)) continue;
    for (const domain of redirect ? [name.value, twinOf(name.value)] : [name.value]) {
      domains.set(domain, domain === name.value ? null : name.value);
      added.add(domain);
    }
  }

  // The first name is the service's address for its status, its health check and its links, so it must not redirect.
  const sorted = [...domains].toSorted(([, one], [, other]) => Number(one !== null) - Number(other !== null));
  return ok({ domains: new Map(sorted), added: [...added] });
}

/** The service that would lose requests for the name. Services may share a name under different path prefixes. */
export const holderOf = (name: string, { route }: Binding, others: readonly Binding[]): string | undefined =>
  others.find(
    ({ route: theirs }) =>
      theirs?.names.includes(name) === true &&
      (theirs.prefixes ?? ['']).some((prefix) => (route?.prefixes ?? ['']).includes(prefix)),
  )?.target;

/** The services that may call this one, by a link or through a capability. */
export const callersOf = ({ target, capabilities }: Binding, others: readonly Binding[]): readonly string[] =>
  others
    .filter(
      ({ link = {}, uses = [] }) =>
        Object.values(link).some(({ service }) => service === target) || uses.some((one) => capabilities.includes(one)),
    )
    .map((one) => one.target);

/**
 * The HTTPS and redirect addresses for a service's first domain. They are copied from another service on the machine if
 * possible, because services share a port only if they spell its address alike.
 */
function publicAddresses({ node }: Binding, others: readonly Binding[]): Record<string, ListenAddress | undefined> {
  const routes = others.flatMap((other) => (other.node === node && other.route?.tls ? [other.route] : []));
  const shared = routes.find(({ listen }) => listen.port === 443) ?? routes.find(({ tls }) => tls?.acme);
  if (shared !== undefined) return { listen: shared.listen, redirect: shared.redirect };
  return { listen: { host: '0.0.0.0', port: 443 }, redirect: { host: '0.0.0.0', port: 80 } };
}

/**
 * Returns the binding's text with these domains. The first domain moves the route to HTTPS. If a service calls the old
 * port, that port stays open as `internal`, only at the address that links use. Removing the last domain moves the
 * route back to `internal`, or else to `localPort` on loopback, because a route without names answers for every name. A
 * route in a cluster never moves, because only names make a Service public.
 */
export function withDomains(
  { binding, document }: BindingDocument,
  domains: DomainMap,
  others: readonly Binding[],
  localPort: number,
): string {
  const { route } = binding;
  const before = domainsIn(binding);
  if (isDeepStrictEqual(before, domains)) return document.text;

  const redirects = [...domains].filter(([, to]) => to !== null);
  const [isFirst, isLast] = [before.size === 0 && route?.tls === undefined, domains.size === 0];
  const listen = route?.internal ?? { host: '127.0.0.1', port: localPort };
  const local = { listen, internal: undefined, ...(isLoopback(listen.host) && { firewall: undefined }) };

  const https = publicAddresses(binding, others);
  const canKeepPort =
    route && canServeInternal(route) && Object.values(https).every((one) => one?.port !== route.listen.port);
  const isShared = others.some(
    (one) =>
      one.node === binding.node &&
      [one.route?.listen, one.route?.internal].some((at) => isDeepStrictEqual(at, route?.listen)),
  );
  const internal = isShared ? route?.listen : reachedAt(route);
  const oldPort = canKeepPort && callersOf(binding, [binding, ...others]).length > 0 && { internal };

  const settings = {
    ...(!isClusterBinding(binding) && (isFirst ? { ...https, ...oldPort } : isLast && local)),
    names: isLast ? undefined : [...domains.keys()],
    name_redirects: redirects.length === 0 ? undefined : Object.fromEntries(redirects),
    ...(isLast && { redirect: undefined, tls: undefined }),
  };
  const text = Object.entries(settings).reduce(
    (edited, [key, value]) => withSetting(edited, 'route', key, value === undefined ? null : tomlOf(value)),
    document.text,
  );
  if (!isFirst) return text;

  // Prefer a `[route.tls]` header, which `idunn init` reads. It does not parse if `route` is an inline table.
  const asTable = `${text.trimEnd()}\n${tableText('route.tls', { acme: true })}`;
  return parseBinding(asTable, document.file).ok ? asTable : withSetting(text, 'route', 'tls', '{ acme = true }');
}
