// Edits the text of a binding when domains are added or removed.

import { isDeepStrictEqual } from 'node:util';
import {
  type Binding,
  type BindingDocument,
  type BindingWebsite,
  boundWebsites,
  canServeInternal,
  isClusterBinding,
  isLoopback,
  type ListenAddress,
  parseBinding,
  reachedAt,
  websiteTable,
} from '@idunn/config';
import { tableText, tomlOf, withSetting } from '@idunn/config/toml';
import { hasAddress, prefixesOf } from './address.ts';
import { twinOf } from './name.ts';

/** Each name of a website, with the name that it redirects to, or `null`. */
export type DomainMap = ReadonlyMap<string, string | null>;

export const domainsIn = (website?: Pick<BindingWebsite, 'names' | 'name_redirects'>): DomainMap =>
  new Map(website?.names.map((name) => [name, website.name_redirects?.[name] ?? null]));

/** Adds a name. With `redirect`, its counterpart with or without `www.` redirects to it. */
export function withName(domains: DomainMap, name: string, redirect: boolean): DomainMap {
  const all = new Map(domains).set(name, null);
  if (redirect) all.set(twinOf(name), name);
  // The first name is the website's address for its status, its health check and its links, so it must not redirect.
  return new Map([...all].toSorted(([, one], [, other]) => Number(one !== null) - Number(other !== null)));
}

/** Removes a name, and the names that redirect to it. */
export const withoutName = (domains: DomainMap, name: string): DomainMap =>
  new Map([...domains].filter((pair) => !pair.includes(name)));

/** The service that would lose requests for a website's name. Services may share a name under different prefixes. */
export const holderOf = (name: string, website: BindingWebsite, others: readonly Binding[]): string | undefined =>
  others.find((other) =>
    boundWebsites(other).some((theirs) => prefixesOf(website).some((prefix) => hasAddress(theirs, { name, prefix }))),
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
export function publicAddresses(
  binding: Binding,
  others: readonly Binding[],
): { listen: ListenAddress; redirect: ListenAddress | undefined } {
  const routes = [binding, ...others]
    .flatMap((one) => (one.node === binding.node ? boundWebsites(one) : []))
    .filter(({ tls }) => tls !== undefined);
  const shared = routes.find(({ listen }) => listen.port === 443) ?? routes.find(({ tls }) => tls?.acme);
  if (shared !== undefined) return { listen: shared.listen, redirect: shared.redirect };
  return { listen: { host: '0.0.0.0', port: 443 }, redirect: { host: '0.0.0.0', port: 80 } };
}

/**
 * Returns the binding's text with these domains for the website `key`. The first domain moves the website to HTTPS. If
 * a service calls the route's old port, that port stays open as `internal`, only at the address that links use.
 * Removing the last domain moves the website back to `internal`, or else to `localPort` on loopback, because a website
 * without names answers for every name. A route in a cluster never moves, because only names make a Service public.
 */
export function withDomains(
  { binding, document }: BindingDocument,
  domains: DomainMap,
  others: readonly Binding[],
  localPort: number,
  { key = null, movesPaths = true }: { key?: string | null; movesPaths?: boolean } = {},
): string {
  const website = boundWebsites(binding).find((one) => one.key === key);
  const before = domainsIn(website);
  if (isDeepStrictEqual(before, domains)) return document.text;

  const redirects = [...domains].filter(([, to]) => to !== null);
  const [isFirst, isLast] = [before.size === 0 && website?.tls === undefined, domains.size === 0];
  const https = publicAddresses(binding, others);
  const local = { listen: { host: '127.0.0.1', port: localPort } };
  const moved = isFirst ? https : isLast && local;
  const settings = {
    ...(!isClusterBinding(binding) &&
      moved && { ...moved, ...(key === null && routeSettings(binding, others, isFirst ? https : null)) }),
    names: isLast ? undefined : [...domains.keys()],
    name_redirects: redirects.length === 0 ? undefined : Object.fromEntries(redirects),
    ...(isLast && { redirect: undefined, tls: undefined }),
  };
  const tls = { acme: true };
  const served = [...domains.keys()].filter((name) => domains.get(name) === null);
  const pathSettings = {
    ...pickListeners(settings),
    names: isLast ? undefined : served,
    name_redirects: undefined,
    ...(isFirst ? { tls } : isLast && { tls: undefined }),
  };
  const paths = website && movesPaths ? pathsOf(binding, website) : [];
  const text = paths.reduce(
    (edited, one) => withSettings(edited, one.key, pathSettings),
    withSettings(document.text, key, settings),
  );
  if (!isFirst) return text;

  // Prefer a `[route.tls]` header, which `idunn init` reads. It does not parse if `route` is an inline table.
  const asTable = `${text.trimEnd()}\n${tableText('route.tls', tls)}`;
  return key === null && parseBinding(asTable, document.file).ok ? asTable : withSettings(text, key, { tls });
}

const pickListeners = (settings: object): object =>
  Object.fromEntries(Object.entries(settings).filter(([name]) => name === 'listen' || name === 'redirect'));

const servedNames = (website: BindingWebsite): string =>
  website.names
    .filter((name) => website.name_redirects?.[name] === undefined)
    .toSorted()
    .join();

/**
 * The websites that are paths of this one, under just the same names. They follow its address. Otherwise a new address
 * would lack `/api`, or would reach `/admin` without its password.
 */
const pathsOf = (binding: Binding, website: BindingWebsite): readonly BindingWebsite[] =>
  boundWebsites(binding).filter(
    (one) =>
      website.prefixes === undefined &&
      one.prefixes !== undefined &&
      isDeepStrictEqual(one.listen, website.listen) &&
      servedNames(one) === servedNames(website),
  );

/** Moves a website to another address to listen on, together with its paths. */
export function withListen({ binding, document }: BindingDocument, key: string | null, listen: ListenAddress): string {
  const moved = boundWebsites(binding).flatMap((one) => (one.key === key ? [one, ...pathsOf(binding, one)] : []));
  return moved.reduce((text, one) => withSettings(text, one.key, { listen }), document.text);
}

const withSettings = (text: string, key: string | null, settings: object): string =>
  Object.entries(settings).reduce(
    (edited, [name, value]) => withSetting(edited, websiteTable(key), name, value === undefined ? null : tomlOf(value)),
    text,
  );

/** The keys that only `[route]` changes when it moves to `https`, or back from there if that is `null`. */
function routeSettings(
  binding: Binding,
  others: readonly Binding[],
  https: ReturnType<typeof publicAddresses> | null,
): object {
  const { route } = binding;
  if (https === null) {
    const listen = route?.internal;
    return {
      ...(listen && { listen }),
      internal: undefined,
      ...((!listen || isLoopback(listen.host)) && { firewall: undefined }),
    };
  }
  const canKeepPort =
    route && canServeInternal(route) && Object.values(https).every((one) => one?.port !== route.listen.port);
  const isShared = others.some(
    (one) =>
      one.node === binding.node &&
      [one.route?.listen, one.route?.internal].some((at) => isDeepStrictEqual(at, route?.listen)),
  );
  const internal = isShared ? route?.listen : reachedAt(route);
  return canKeepPort && callersOf(binding, [binding, ...others]).length > 0 ? { internal } : {};
}
