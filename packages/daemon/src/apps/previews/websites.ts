// Gives each further website of production an address in a preview or a staging. Pure.

import { type Binding, type BindingWebsite, boundWebsites } from '@idunn/config';
import { digestJson } from '@idunn/kernel';

/**
 * For each website, the one whose host or port it uses in a copy: an earlier one with which it shares an address in
 * production, or else itself. So `/api` stays a path of the website that calls it.
 */
export function hostsOfCopy(production: Binding): ReadonlyMap<BindingWebsite, BindingWebsite> {
  const hosts = new Map<BindingWebsite, BindingWebsite>();
  for (const website of boundWebsites(production)) {
    const isFreeAt = (host: BindingWebsite): boolean =>
      [...hosts].every(([other, itsHost]) => itsHost !== host || !sharePath(website, other));
    const shared = [...hosts].find(([other, host]) => shareAddress(website, other) && isFreeAt(host));
    hosts.set(website, shared?.[1] ?? website);
  }
  return hosts;
}

const shareAddress = (one: BindingWebsite, other: BindingWebsite): boolean =>
  one.listen.port === other.listen.port &&
  (one.names.length + other.names.length === 0 || one.names.some((name) => other.names.includes(name)));

const sharePath = ({ prefixes = [''] }: BindingWebsite, other: BindingWebsite): boolean =>
  prefixes.some((prefix) => (other.prefixes ?? ['']).includes(prefix));

/**
 * The `[compose.websites]` of a copy. `placeOf` gives the keys that say where a website serves. Each
 * website keeps its allowed addresses. It keeps its password or login, unless `gateOf` gives another.
 */
export function copiedWebsites(
  production: Binding,
  placeOf: (host: BindingWebsite) => object,
  gateOf: (website: BindingWebsite) => object = ({ password, login }) => ({ password, login }),
): Readonly<Record<string, object>> {
  const entries = [...hostsOfCopy(production)].flatMap(([website, host]) => {
    const { key, to, health, prefixes, match_as_text, strip_prefix, add_prefix, allow } = website;
    const paths = { prefixes, match_as_text, strip_prefix, add_prefix };
    const copy = { to, health, ...paths, ...gateOf(website), allow, ...placeOf(host) };
    return key === null ? [] : [[key, copy] as const];
  });
  return Object.fromEntries(entries);
}

/**
 * The host of a website in a preview whose own host is `host`. Only the first label differs, so one wildcard
 * certificate covers all. That label has at most 48 characters before, and 63 after.
 */
export function previewHostOf(host: string, { key }: Pick<BindingWebsite, 'key'>): string {
  if (key === null) return host;
  const slug = key
    .toLowerCase()
    .replaceAll(/[^a-z0-9]/g, '')
    .slice(0, 9);
  const suffix = /^[a-z0-9](?:[a-z0-9-]{0,12}[a-z0-9])?$/.test(key) ? key : `${slug}-${digestJson(key).slice(-4)}`;
  return host.replace('.', `-${suffix}.`);
}

/** Every host of a preview, beginning with its own. */
export const previewHosts = (production: Binding, host: string): readonly string[] => [
  ...new Set([host, ...[...hostsOfCopy(production).values()].map((website) => previewHostOf(host, website))]),
];
