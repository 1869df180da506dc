import type { NetworkProfile } from '@idunn/config';

export interface Destination {
  readonly host: string;
  readonly port: number;
}

export const placeOf = ({ host, port }: Destination): string => `${host}:${port}`;

/** Parses the `host:port` of a CONNECT request. Returns `null` for anything else. */
export function connectDestination(authority: string): Destination | null {
  const match = /^([A-Za-z0-9.-]{1,255}):([0-9]{1,5})$/.exec(authority);
  return match === null ? null : { host: (match[1] ?? '').toLowerCase(), port: Number(match[2]) };
}

/** Parses a request target in absolute form. Returns `null` unless it is plain http without credentials. */
export function requestDestination(target: string): (Destination & { readonly path: string }) | null {
  if (!URL.canParse(target)) return null;
  const url = new URL(target);
  if (url.protocol !== 'http:' || url.username !== '' || url.password !== '') return null;
  const port = url.port === '' ? 80 : Number(url.port);
  return { host: url.hostname, port, path: `${url.pathname}${url.search}` };
}

/** Allows only exact matches with the profile: no suffix, no other port, and no IP address in place of a name (I11). */
export const isAdmitted = ({ hosts }: NetworkProfile, { host, port }: Destination): boolean =>
  hosts.some((admitted) => admitted.host === host && admitted.port === port);
