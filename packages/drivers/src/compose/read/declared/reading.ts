// What the readers of all proxies share. Pure.
import { isIP } from 'node:net';
import { isHostName } from '@idunn/config';
import type { DeclaredProtection, DeclaredRoute, UnreadSetting } from '@idunn/release';
import { type ModelService, unescaped } from '../../model.ts';
import { tableOf } from '../grants/findings.ts';

/** A sentence never quotes a setting's value, because that may be a hash or a token. */
export interface ProxyReading {
  readonly routes: readonly DeclaredRoute[];
  readonly unread: readonly UnreadSetting[];
}

export type Label = readonly [key: string, value: string];

export const joined = (readings: readonly ProxyReading[]): ProxyReading => ({
  routes: readings.flatMap(({ routes }) => routes),
  unread: [...new Map(readings.flatMap(({ unread }) => unread).map((one) => [one.text, one])).values()],
});

/** A setting without which visitors would meet something else. The words name it in a consent. */
export const dropped = (words: readonly string[], text: string): UnreadSetting => ({
  name: words.map((word) => word.replaceAll(/[^\w.@/-]/g, '_').slice(0, 64)).join(':'),
  text,
});

export const labelsOf = ({ labels, deploy }: ModelService): readonly Label[] =>
  Object.entries({ ...tableOf(tableOf(deploy)['labels']), ...labels }).map(([key, value]) => [
    key.toLowerCase(),
    unescaped(String(value)),
  ]);

export const variableOf = ({ environment = {} }: ModelService, name: string): string =>
  unescaped(environment[name] ?? '').trim();

export function portIn(text: string | undefined): number | null {
  const port = /^\d+$/.test(text ?? '') ? Number(text) : 0;
  return port > 0 && port <= 65_535 ? port : null;
}

/** The TCP ports that the file names for a container, the lowest first. Its image may expose more. */
export function namedPorts({ ports = [], expose = [] }: ModelService): readonly number[] {
  const exposed = expose.flatMap((text) => portIn(text.replace(/\/tcp$/, '')) ?? []);
  const published = ports.flatMap(({ target, protocol = 'tcp' }) => (protocol === 'tcp' ? target : []));
  return [...new Set([...exposed, ...published])].toSorted((one, other) => one - other);
}

/** A name that can get a certificate over HTTP, or `null`. That excludes wildcards, patterns and addresses. */
export function domainIn(text: string): string | null {
  const name = text.toLowerCase().replace(/\.$/, '');
  return isHostName(name) && name.includes('.') && isIP(name) === 0 ? name : null;
}

/** A path as a binding's prefix: empty for `/`, and `null` if no prefix can stand for it. */
export function prefixIn(text: string): string | null {
  const path = text.replace(/\/$/, '');
  return text.startsWith('/') && /^(?:\/(?!\.\.?(?:\/|$))[\w.~-]+)*$/.test(path) && path.length <= 256 ? path : null;
}

/** Traefik, nginx and Caddy compare a prefix as text, so only one that ends in a slash means whole segments. */
export const matchOf = (written: string): Pick<DeclaredRoute, 'matchesText'> =>
  written === '' || written.endsWith('/') ? {} : { matchesText: true };

const RANGE_LIMIT = 256;

function isRange(text: string): boolean {
  const [, address = '', bits] = /^([\da-f.:]+)(?:\/(0|[1-9]\d*))?$/i.exec(text) ?? [];
  const family = isIP(address);
  return family !== 0 && Number(bits ?? 0) <= (family === 4 ? 32 : 128);
}

/** A list of addresses as a protection. If the list is unreadable, it is still a protection. */
export const addressList = (kind: string, ranges: readonly string[]): DeclaredProtection =>
  ranges.length > 0 && ranges.length <= RANGE_LIMIT && ranges.every(isRange) ? { kind, allow: [...ranges] } : { kind };
