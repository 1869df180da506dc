import { z } from 'zod';
import { refusedCell } from '../combinations/cells.ts';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import type { BindingShape } from './schema.ts';
import { boundWebsites, websiteTable } from './websites.ts';

const address = z.union([z.ipv4(), z.ipv6()]);

/** Refuses a firewall rule through which no client could connect. */
export function checkFirewall(
  document: Document,
  { route, region, compose }: Sections<BindingShape>,
): readonly ConfigFault[] {
  if (route?.firewall !== true) return [];
  const not = (path: readonly string[], why: string): readonly ConfigFault[] => [
    faultAt(document, path, 'invalid-value', `${path.join('.')}: ${why}`, document.place(['route', 'firewall'])),
  ];
  const cell = region === undefined ? null : refusedCell('firewall', ['region']);
  if (cell !== null) {
    const why = 'every machine takes its requests, but route.firewall would open the port only at its home';
    return not(['region'], why).map((fault) => ({ ...fault, remedy: cell.wayOut }));
  }
  const addresses = boundWebsites({ route, compose }).flatMap(({ key, listen, redirect }) => [
    { path: [...websiteTable(key), 'listen'], host: listen.host, mayBeLocal: key !== null },
    { path: [...websiteTable(key), 'redirect'], host: redirect?.host, mayBeLocal: key !== null },
  ]);
  const internal = { path: ['route', 'internal'], host: route.internal?.host, mayBeLocal: true };
  return [...addresses, internal].flatMap(({ path, host, mayBeLocal }) => {
    const isReached = mayBeLocal || !/^(?:127\.|::1$)/.test(host ?? '');
    if (host === undefined || (address.safeParse(host).success && isReached)) return [];
    return not(path, 'route.firewall needs as its host an IP address that others reach, such as "0.0.0.0"');
  });
}
