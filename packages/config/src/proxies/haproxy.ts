import { type ProxyRules, unlessIp } from './rules.ts';

export const haproxyRules: ProxyRules = {
  unmet: (route, said) => ({
    'route.configuration': said('route.configuration') && 'a fleet has one file; name haproxy.directory in fleet.toml',
    'route.listen.host': unlessIp(route.listen.host),
    'route.redirect.host': unlessIp(route.redirect?.host),
    'route.tls.acme': route.tls?.acme === true && 'Idunn cannot answer challenges there; name a certificate and key',
    'route.hold_bytes': said('route.hold_bytes') && !said('region') && 'it keeps one buffer for each held request',
    'route.limits.body_bytes':
      route.limits?.body_bytes !== undefined && !said('region') && 'it cannot limit a body that states no length',
    'route.proxy_protocol': route.proxy_protocol && said('region') && 'in a region the client’s address is lost',
  }),
  needsSecondPort: true,
  lacksH2cInRegion: true,
  contract: () => ({ driver: 'haproxy' }),
};
