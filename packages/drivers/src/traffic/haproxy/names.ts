import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { RouteMember } from '@idunn/authority';
import type { HaproxySettings, RouteTls } from '@idunn/config';

/** One fleet's part of a HAProxy. Several fleets may share one HAProxy. */
export interface HaproxyContext extends HaproxySettings {
  readonly fleet: string;
}

export const shortDigest = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);

export const fileOf = ({ directory, fleet }: HaproxyContext, ending: string): string =>
  join(directory, `idunn-${fleet}.${ending}`);

/** A link to the certificate. HAProxy looks for the key under the same name with `.key`. */
export const linkOf = (context: HaproxyContext, pair: RouteTls['certificates'][number]): string =>
  fileOf(context, `${shortDigest([pair.certificate, pair.key])}.pem`);

export const backendOf = ({ fleet }: HaproxyContext, route: string): string => `idunn:${fleet}:${route}`;

/** The prefix of the fleet's variables and Lua actions. A variable's name may not contain a hyphen. */
export const stemOf = ({ fleet }: HaproxyContext): string => `idunn_${shortDigest(fleet)}`;

/** The prefix of one route's variables. */
export const variablesOf = ({ fleet }: HaproxyContext, route: string): string =>
  `proc.idunn_${shortDigest([fleet, route])}`;

/** Each activation has its own server, named after it. So HAProxy itself reports which activation it serves. */
export const serverOf = ({ activation, incarnation }: RouteMember): string =>
  `${activation}:${incarnation.replace('@', ':')}`;

/** Returns `null` for a server that Idunn did not name. */
export function launchOf(server: string): Omit<RouteMember, 'backend'> | null {
  const [, activation, target, hex] = /^([^:]+):([^:]+):sha256:([0-9a-f]{64})$/.exec(server) ?? [];
  if (activation === undefined) return null;
  return { incarnation: `${target}@sha256:${hex}` as RouteMember['incarnation'], activation };
}

/** The response header that names the server that answered an observation. */
export const MEMBER_HEADER = 'idunn-member';
