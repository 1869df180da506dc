import { isIPv4 } from 'node:net';
import { type ListenAddress, type RouteContract, websitesOf } from '@idunn/config';

/**
 * An accept in one table does not override a drop in another. So an allow also sets this bit of the packet's mark, and
 * the operator's firewall accepts it with one rule.
 */
export const ALLOW_MARK = 0x0100_0000;
const MARK = '0x01000000';
export const ACCEPT_RULE = `meta mark & ${MARK} == ${MARK} accept`;
/** This priority puts Idunn's chain before the mangle (-150) and filter (0) chains. */
export const ALLOW_PRIORITY = -160;

/** The allowed endpoints, by route. */
export type Allows = Readonly<Record<string, readonly ListenAddress[]>>;

export const tableOf = (fleet: string): string => `idunn-${fleet}`;

/** The addresses of all of a route's websites, each once. */
export function endpointsOf(route: RouteContract): readonly ListenAddress[] {
  if (route.firewall !== true) return [];
  const all = [...websitesOf(route).flatMap(({ listen, redirect }) => [listen, redirect ?? []]), route.internal ?? []];
  return [...new Map(all.flat().map((address) => [`${address.host} ${address.port}`, address])).values()];
}

/** Commands that replace the table in one transaction. With no allows, they only delete the table. */
export function replaceTable(fleet: string, allows: Allows): readonly string[] {
  const table = `inet ${tableOf(fleet)}`;
  const rules = Object.entries(allows).flatMap(([route, endpoints]) =>
    endpoints.map(
      ({ host, port }) =>
        `add rule ${table} allow ${hostMatch(host)}tcp dport ${port} meta mark set meta mark | ${MARK} accept ` +
        `comment "${route}";`,
    ),
  );
  // Add the table first, because deleting a missing table would fail the transaction.
  const deleted = [`add table ${table};`, `delete table ${table};`];
  if (rules.length === 0) return deleted;
  const chain = `add chain ${table} allow { type filter hook input priority ${ALLOW_PRIORITY}; policy accept; };`;
  return [...deleted, `add table ${table};`, chain, ...rules];
}

function hostMatch(host: string): string {
  if (host === '::') return '';
  if (host === '0.0.0.0') return 'meta nfproto ipv4 ';
  return `${isIPv4(host) ? 'ip' : 'ip6'} daddr ${host} `;
}
