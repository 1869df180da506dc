import { isNginxPath, NGINX_PATH } from '../fleet/nginx.ts';
import { type ProxyRules, unlessIp } from './rules.ts';

const DRIVER_OF = { http: 'nginx', tcp: 'nginx-stream' } as const;

const unlessNginxPath = (path: string | undefined): string | false =>
  path !== undefined && !isNginxPath(path) && `it needs ${NGINX_PATH}`;

/** What nginx can carry. `unmet` maps each setting to the reason why nginx cannot honour it, or to `false`. */
export const nginxRules: ProxyRules = {
  unmet: ({ driver, protocol, listen, redirect, tls, limits, proxy_protocol }, isSet) => ({
    'route.protocol':
      driver !== DRIVER_OF[protocol] &&
      `it carries ${protocol === 'tcp' ? 'http' : 'tcp'}; "${DRIVER_OF[protocol]}" carries ${protocol}`,
    region: isSet('region') && 'it does not pass requests between machines',
    'route.configuration': isSet('route.configuration') && 'all routes share one file; see [nginx] in fleet.toml',
    'route.listen.host': unlessIp(listen.host),
    'route.redirect.host': unlessIp(redirect?.host),
    'route.tls': protocol === 'tcp' && tls !== undefined && 'it passes a stream on as it is',
    'route.tls.acme': tls?.acme === true && 'it needs the files of a certificate',
    'route.tls.more': (tls?.more.length ?? 0) > 0 && 'it serves one certificate for a route',
    'route.tls.certificate': unlessNginxPath(tls?.certificate),
    'route.tls.key': unlessNginxPath(tls?.key),
    'route.proxy_protocol': proxy_protocol && 'it does not send version 2 of the PROXY protocol',
    'route.limits.first_byte_ms': limits?.first_byte_ms !== undefined && 'route.idle_ms limits every silence',
    'route.limits.connections': limits?.connections !== undefined && 'it cannot make a request wait for a connection',
    ...Object.fromEntries(
      ['route.hold_ms', 'route.hold_requests', 'route.hold_bytes'].map((field) => [
        field,
        protocol === 'tcp' && isSet(field) && 'it holds no stream',
      ]),
    ),
  }),
  needsSecondPort: true,
  contract: ({ protocol }) => ({ driver: DRIVER_OF[protocol] }),
};
