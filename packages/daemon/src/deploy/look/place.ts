// Chooses where a browser can reach a copy, from where it reaches the caller.
import { boundWebsites } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { getDomain } from 'tldts';
import { originOf, readDomain } from '../../access/page/domain-record.ts';
import { checkDns } from '../../apps/domains/dns.ts';
import type { LookDeps } from './begin.ts';
import type { LookPlace } from './entrance.ts';
import { isLoopback } from './sites.ts';

export async function placeFor(deps: LookDeps, target: string, origin: string): Promise<Outcome<LookPlace>> {
  const { protocol, hostname, port } = new URL(origin);
  if (protocol === 'http:' && isLoopback(hostname)) return ok({ domain: null, port });

  const byCommand = `On your own computer, run idunn --host ssh://USER@SERVER up ${target} --look.`;
  const noAddress = (because: string, way = ''): Outcome<never> =>
    refused(
      refusal('look-unavailable', `The copy needs a host name of its own, and ${because}.`, {
        remedy: way + byCommand,
      }),
    );
  const dashboard = await readDomain(deps.context.store);
  if (dashboard === null || originOf(dashboard) !== new URL(origin).origin)
    return noAddress(`Idunn can serve none beside ${hostname}`);
  const [domain] = await wildcardDomains(deps, target);
  if (domain === undefined) {
    const way = 'Add a wildcard certificate in the tab Domains, or use the command, which needs none. ';
    return noAddress('the server has no wildcard certificate', way);
  }
  const facts = { listenHost: dashboard.listen.host };
  const dns = await checkDns(`copy.${domain}`, await deps.hosts.local.certificates.addresses(), facts);
  if (dns.verdict !== 'missing') return ok({ domain, port });
  return noAddress(`*.${domain} has no address in DNS`, `Point *.${domain} to this server, or use the command. `);
}

/** A domain on which the live service has no name comes first, because a browser then shares no cookie with it. */
async function wildcardDomains({ api, context }: LookDeps, target: string): Promise<readonly string[]> {
  const { wildcards } = await api().certificates.listWildcards();
  const binding = context.fleet.last.fleet.bindings.get(target)?.binding;
  const siteOf = (name: string): string => getDomain(name.replace(/^\*/, 'x'), { allowPrivateDomains: true }) ?? name;
  const live = new Set(boundWebsites(binding ?? {}).flatMap(({ names }) => names.map(siteOf)));
  return wildcards
    .flatMap(({ certificate: { name, valid } }) => (valid ? name : []))
    .toSorted((a, b) => Number(live.has(siteOf(a))) - Number(live.has(siteOf(b))))
    .map((name) => name.slice('*.'.length));
}
