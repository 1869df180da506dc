// Where a preview serves, and why it may not serve there.
import { urlOf } from '@idunn/authority';
import { type Binding, boundWebsites, type Fleet, type ListenAddress, type PreviewSettings } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { getDomain } from 'tldts';
import type { FollowedRecord } from './record.ts';
import { hostsOfCopy, previewHostOf } from './websites.ts';

/** The default port of local previews. It lies above the ports that `idunn init` chooses. */
const LOCAL_PORT = 8_800;
export const WEEK_MS = 7 * 86_400_000;
/**
 * In a week, Let's Encrypt issues 50 certificates for one registered domain, and 5 for one name. The rest is left for
 * renewals and other machines. See https://letsencrypt.org/docs/rate-limits/.
 */
const ORDERS_LIMIT = { domain: 40, host: 4 };

export interface PreviewAddress {
  readonly listen: ListenAddress;
  readonly redirect?: ListenAddress | undefined;
  readonly tls?: { readonly acme: true } | { readonly certificate: string; readonly key: string };
}

/**
 * Where a service's previews listen. They share the port of its HTTPS route, unless the settings name another. Under
 * `.localhost` they need no certificate, because browsers trust that domain.
 */
export function addressOf(app: Binding, { domain, listen, certificate, key }: PreviewSettings): PreviewAddress {
  const routed = app.route?.driver === 'router' ? boundWebsites(app).find(({ names }) => names.length > 0) : undefined;
  if (certificate === undefined && /(?:^|\.)localhost$/.test(domain))
    return { listen: listen ?? (routed && !routed.tls ? routed.listen : { host: '127.0.0.1', port: LOCAL_PORT }) };
  const tls = certificate !== undefined && key !== undefined ? { certificate, key } : ({ acme: true } as const);
  if (routed?.tls && (listen === undefined || listen.port === routed.listen.port))
    return { listen: routed.listen, redirect: routed.redirect, tls };
  const at = listen ?? { host: '0.0.0.0', port: 443 };
  return { listen: at, redirect: at.port === 443 ? { host: at.host, port: 80 } : undefined, tls };
}

const urlAt = ({ listen, tls }: PreviewAddress, host: string, prefixes: readonly string[] | undefined): string =>
  urlOf({ listen, names: [host], protocol: 'http', tls: tls ?? null, prefixes } as never);

export const previewUrl = (app: Binding, address: PreviewAddress, host: string): string =>
  urlAt(address, host, app.route?.prefixes);

/** The URL of each further website in a preview, by the website's name. */
export const previewWebsites = (app: Binding, address: PreviewAddress, host: string): { name: string; url: string }[] =>
  [...hostsOfCopy(app)]
    .slice(1)
    .map(([{ name, prefixes }, at]) => ({ name, url: urlAt(address, previewHostOf(host, at), prefixes) }));

/** Refuses a port that has a route without names. That route would answer for any preview that is not live. */
export function whyCaughtByOther({ bindings }: Pick<Fleet, 'bindings'>, { listen }: PreviewAddress): Refusal | null {
  const other = [...bindings.values()].find(({ binding }) =>
    boundWebsites(binding).some((one) => one.listen.port === listen.port && one.names.length === 0),
  );
  if (other === undefined) return null;
  const { target } = other.binding;
  const reason = `${target} answers for every name on port ${listen.port}, so a preview's visitors could reach it.`;
  const remedy = `Give ${target} a domain, or name another port in [previews], such as listen = { port = 8443 }.`;
  return refusal('preview-name-taken', reason, { remedy });
}

/** The registrable domain. A page can read and set cookies for all of it, and browsers treat it as one site. */
const siteOf = (name: string): string => getDomain(name.replace(/^\*\./, 'x.'), { allowPrivateDomains: true }) ?? name;

/** Refuses previews on production's site. A branch's scripts could read its cookies, and no proxy can prevent that. */
export function whySameSite({ bindings }: Pick<Fleet, 'bindings'>, settings: PreviewSettings): Refusal | null {
  const site = siteOf(`x.${settings.domain}`);
  const names = [...bindings.values()].flatMap(({ binding }) =>
    binding.preview_of ? [] : boundWebsites(binding).flatMap((website) => website.names),
  );
  const name = settings.same_site ? undefined : names.find((one) => siteOf(one) === site);
  if (name === undefined) return null;
  const reason = `${settings.domain} and ${name} are one site to a browser, so a branch could get cookies of ${name}.`;
  return refusal('preview-domain-shared', reason);
}

/** Refuses if the fleet has no certificate authority, or if another order would come near Let's Encrypt's limits. */
export function whyNoCertificate(
  { acme }: Pick<Fleet, 'acme'>,
  host: string,
  orders: FollowedRecord['orders'],
  nowMs: number,
): Refusal | null {
  const wildcard = 'add a wildcard certificate in the app’s tab Domains';
  if (acme === undefined) {
    const remedy = `Run idunn domain add with --agree-to-terms once, or ${wildcard}.`;
    return refusal('acme-not-configured', 'A preview needs a certificate, and the fleet has no authority.', { remedy });
  }

  if (!/(?:^|\.)letsencrypt\.org$/.test(URL.parse(acme.directory)?.hostname ?? '')) return null;
  const recent = orders.filter((one) => nowMs - one.atMs < WEEK_MS && siteOf(one.host) === siteOf(host));
  const forHost = recent.filter((one) => one.host === host);
  const counted = forHost.length >= ORDERS_LIMIT.host ? forHost : recent.length >= ORDERS_LIMIT.domain ? recent : [];
  if (counted.length === 0) return null;
  const until = new Date(Math.min(...counted.map(({ atMs }) => atMs)) + WEEK_MS).toISOString();
  const name = counted === forHost ? host : siteOf(host);
  const reason = `Previews have had ${counted.length} certificates for ${name} this week.`;
  return refusal('preview-limit', `${reason} Let’s Encrypt would soon refuse more.`, {
    remedy: `Wait until ${until}, or ${wildcard}.`,
  });
}
