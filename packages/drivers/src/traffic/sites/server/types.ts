import { extname } from 'node:path';
import { contentType } from 'mime-types';

/** The specified types of files without an extension, by their path under `.well-known/`. */
const WELL_KNOWN: Readonly<Record<string, readonly string[]>> = {
  'application/json': [
    'apple-app-site-association',
    'matrix',
    'nodeinfo',
    'oauth-authorization-server',
    'oauth-protected-resource',
    'openid-configuration',
    'passkey-endpoints',
    'web-identity',
    'webauthn',
    'lnurlp',
  ],
  'application/jrd+json': ['webfinger'],
  'application/linkset+json': ['api-catalog'],
  'application/trafficadvice+json': ['traffic-advice'],
  'application/xrd+xml': ['host-meta'],
  'text/plain; charset=utf-8': [
    'acme-challenge',
    'apple-developer-merchantid-domain-association',
    'atproto-did',
    'discord',
  ],
};

const BY_NAME = new Map(Object.entries(WELL_KNOWN).flatMap(([type, names]) => names.map((name) => [name, type])));

/** The `Content-Type` of a file of the site. */
export function typeOf(path: string): string {
  const [first = '', second = ''] = path.split('/', 2);
  // Apple also looks for its association file in the site's root.
  const name = first === '.well-known' ? second : path === 'apple-app-site-association' ? path : '';
  return contentType(extname(path)) || (BY_NAME.get(name) ?? 'application/octet-stream');
}
