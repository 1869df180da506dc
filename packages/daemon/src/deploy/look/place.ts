// Chooses where a browser can reach a copy, from where it reaches the caller.
import { type BindingWebsite, boundWebsites } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { getDomain } from 'tldts';
import { originOf, readDomain } from '../../access/page/domain-record.ts';
import { checkDns } from '../../apps/domains/dns.ts';
import type { LookDeps } from './begin.ts';
import type { LookPlace } from './entrance.ts';
import { isLocalOrigin } from './sites.ts';

export async function placeFor(deps: LookDeps, target: string, origin: string): Promise<Outcome<LookPlace>> {
  const { hostname, port } = new URL(origin);
  if (isLocalOrigin(origin)) return ok({ domain: null, port });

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
  const websites = boundWebsites(deps.context.fleet.last.fleet.bindings.get(target)?.binding ?? {});
  const domains = await wildcardDomains(deps, websites);
  if (domains.length === 0) {
    const way = 'Add a wildcard certificate in the tab Domains, or use the command, which needs none. ';
    return noAddress('the server has no wildcard certificate', way);
  }
  // Once the copy has ended, such a website would get the requests of a tab that is still open.
  const neighbours = websites.filter(({ listen }) => listen.port === dashboard.listen.port);
  const domain = domains.find((one) => !neighbours.some((website) => servesAllUnder(one, website)));
  if (domain === undefined) return noAddress(`the live ${target} answers every name under ${domains.join(' and ')}`);
  const facts = { listenHost: dashboard.listen.host };
  const dns = await checkDns(`copy.${domain}`, await deps.hosts.local.certificates.addresses(), facts);
  if (dns.verdict !== 'missing') return ok({ domain, port });
  return noAddress(`*.${domain} has no address in DNS`, `Point *.${domain} to this server, or use the command. `);
}

const servesAllUnder = (domain: string, { names }: BindingWebsite): boolean =>
  names.length === 0 || names.includes(`*.${domain}`);

/** A domain on which the live service has no name comes first, because a browser then shares no cookie with it. */
async function wildcardDomains({ api }: LookDeps, websites: readonly BindingWebsite[]): Promise<readonly string[]> {
  const { wildcards } = await api().certificates.listWildcards();
  const siteOf = (name: string): string => getDomain(name.replace(/^\*/, 'x'), { allowPrivateDomains: true }) ?? name;
  const live = new Set(websites.flatMap(({ names }) => names.map(siteOf)));
  return wildcards
    .flatMap(({ certificate: { name, valid } }) => (valid ? name : []))
    .toSorted((a, b) => Number(live.has(siteOf(a))) - Number(live.has(siteOf(b))))
    .map((name) => name.slice('*.'.length));
}
