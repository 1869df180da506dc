// Derives the addresses on which a route listens, and decides whether two routes' addresses conflict.

import type { ListenAddress, RouteContract } from '@idunn/config';
import { FIRST_WEBSITE, websitesOf } from '@idunn/config/model/websites';

/** The protocol on an address. Routes can share an address only if they use the same one. */
export type PlaceKind = 'http' | 'https' | 'tcp' | 'tls' | 'redirect';

/** One address on which a route is served. */
export interface RouteAddress {
  /** The name of the website that is served there, or `FIRST_WEBSITE`. */
  readonly website: string;
  readonly kind: PlaceKind;
  readonly address: ListenAddress;
  readonly text: string;
  /** The host names that the route serves there. Empty means all names that no other route claims. */
  readonly names: readonly string[];
  /** The path prefixes that it serves under those names. Empty means all paths that no other route claims. */
  readonly prefixes: readonly string[];
}

export const addressText = ({ host, port }: ListenAddress): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;

/** The addresses on which a route's websites listen, including their redirects and the internal address. */
export function placesOf(contract: RouteContract | null): readonly RouteAddress[] {
  if (contract === null) return [];
  const { protocol, internal } = contract;
  return websitesOf(contract).flatMap(({ website = FIRST_WEBSITE, listen, tls, names, redirect, prefixes = [] }) => {
    const placeAt = (address: ListenAddress, kind: PlaceKind): RouteAddress => ({
      website,
      kind,
      address,
      text: addressText(address),
      names,
      prefixes,
    });
    const kind = protocol === 'http' ? (tls === null ? 'http' : 'https') : tls === null ? 'tcp' : 'tls';
    const places = [placeAt(listen, kind)];
    if (redirect !== null) places.push(placeAt(redirect, 'redirect'));
    if (internal && isAtFirstName(contract, listen, names)) places.push({ ...placeAt(internal, 'http'), names: [] });
    return places;
  });
}

/**
 * The internal address stands for the first website's first name. So it also serves the paths that further websites
 * have under that name, and their protection holds there too.
 */
const isAtFirstName = (first: RouteContract, listen: ListenAddress, names: readonly string[]): boolean =>
  addressText(listen) === addressText(first.listen) &&
  (first.names[0] === undefined ? names.length === 0 : names.includes(first.names[0]));

/** Whether two routes' addresses conflict. Redirects never do, because they lead to whichever name was requested. */
export function clashes(one: RouteAddress, other: RouteAddress): boolean {
  if (one.text !== other.text) return false;
  if (one.kind !== other.kind) return true;
  if (one.kind === 'redirect') return false;
  return overlap(one.names, other.names) && overlap(one.prefixes, other.prefixes);
}

/** An empty list is the catch-all, which only one route may have. */
function overlap(one: readonly string[], other: readonly string[]): boolean {
  if (one.length === 0 || other.length === 0) return one.length === other.length;
  return one.some((claim) => other.includes(claim));
}

/** Whether two different addresses cannot both be bound, because one is a wildcard that covers the other. */
export function excludes(one: ListenAddress, other: ListenAddress): boolean {
  const covers = (wide: string, host: string): boolean => wide === '::' || (wide === '0.0.0.0' && !host.includes(':'));
  if (one.port !== other.port || one.host === other.host) return false;
  return covers(one.host, other.host) || covers(other.host, one.host);
}

/** The address at which this machine reaches a listener that may be bound to a wildcard. */
export function reachable(host: string): string {
  if (host === '0.0.0.0') return '127.0.0.1';
  return host === '::' ? '::1' : host;
}

/** A host name that reaches a route with these names. `undefined` means that any name works. */
export const nameToAsk = (names: readonly string[]): string | undefined => names[0]?.replace('*', 'idunn-observe');

/** Normalizes a Host field or a TLS server name: lower case, without a port or a trailing dot. */
export const nameOf = (host: string | undefined): string =>
  (host ?? '').toLowerCase().replace(/:\d*$/, '').replace(/\.$/, '');
