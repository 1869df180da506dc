import type { ChangeDomainsRequest, DomainList } from '@idunn/client';

/**
 * The requests that give a staging its domains. A further website with a domain of its own in production gets one
 * beside `domain`, so that one wildcard certificate covers all. A website that has only a port stays private.
 */
export function stagingDomains(domain: string, production: DomainList['domains']): ChangeDomainsRequest[] {
  const host = URL.parse(domain.includes('://') ? domain : `https://${domain}`)?.hostname ?? domain;
  const served = production.filter(({ redirectsTo, state }) => redirectsTo === null && state !== 'leaving');
  const further = [...Map.groupBy(served, ({ website }) => website)].flatMap(([website, [first]]) => {
    if (website === undefined || first === undefined) return [];
    // A path stays under the website whose name it shares.
    const owner = served.find(({ name }) => name === first.name)?.website;
    return { add: [(owner === undefined ? host : hostBeside(host, owner)) + (first.prefixes?.[0] ?? '')], to: website };
  });
  return [{ add: [domain] }, ...further];
}

/** A sibling of a domain with only two labels would belong to somebody else, so that one gets a subdomain. */
function hostBeside(host: string, website: string): string {
  const label = website.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-');
  return host.split('.').length > 2 ? host.replace('.', `-${label}.`) : `${label}.${host}`;
}
