// The DNS providers for wildcard certificates, and the checks on the credentials that go to lego, the ACME client.

import type { WildcardList } from '@idunn/client';
import { type Refusal, refusal } from '@idunn/kernel';

type Variables = Readonly<Record<string, string>>;

const provider = (code: string, title: string, labels: Variables): WildcardList['providers'][number] => ({
  code,
  title,
  credentials: Object.entries(labels).map(([name, label]) => ({ name, label })),
});

/** The providers that the page offers, with lego's codes and variables. No variable is a path, a URL or a program. */
export const DNS_PROVIDERS: WildcardList['providers'] = [
  provider('cloudflare', 'Cloudflare', { CF_DNS_API_TOKEN: 'API token' }),
  provider('alidns', 'Alibaba Cloud', {
    ALICLOUD_ACCESS_KEY: 'Access key ID',
    ALICLOUD_SECRET_KEY: 'Access key secret',
  }),
  provider('route53', 'Amazon Route 53', {
    AWS_ACCESS_KEY_ID: 'Access key ID',
    AWS_SECRET_ACCESS_KEY: 'Secret access key',
  }),
  provider('bunny', 'Bunny', { BUNNY_API_KEY: 'API key' }),
  provider('desec', 'deSEC', { DESEC_TOKEN: 'Token' }),
  provider('digitalocean', 'DigitalOcean', { DO_AUTH_TOKEN: 'API token' }),
  provider('dnsimple', 'DNSimple', { DNSIMPLE_OAUTH_TOKEN: 'Account token' }),
  provider('duckdns', 'Duck DNS', { DUCKDNS_TOKEN: 'Token' }),
  provider('gandiv5', 'Gandi', { GANDIV5_PERSONAL_ACCESS_TOKEN: 'Personal access token' }),
  provider('godaddy', 'GoDaddy', { GODADDY_API_KEY: 'API key', GODADDY_API_SECRET: 'API secret' }),
  provider('hetzner', 'Hetzner', { HETZNER_API_TOKEN: 'API token' }),
  provider('hostinger', 'Hostinger', { HOSTINGER_API_TOKEN: 'API token' }),
  provider('infomaniak', 'Infomaniak', { INFOMANIAK_ACCESS_TOKEN: 'Access token' }),
  provider('ionos', 'IONOS', { IONOS_API_KEY: 'API key, as PREFIX.SECRET' }),
  provider('linode', 'Linode', { LINODE_TOKEN: 'API token' }),
  provider('namedotcom', 'Name.com', { NAMECOM_USERNAME: 'User name', NAMECOM_API_TOKEN: 'API token' }),
  provider('namecheap', 'Namecheap', { NAMECHEAP_API_USER: 'API user', NAMECHEAP_API_KEY: 'API key' }),
  provider('netcup', 'netcup', {
    NETCUP_CUSTOMER_NUMBER: 'Customer number',
    NETCUP_API_KEY: 'API key',
    NETCUP_API_PASSWORD: 'API password',
  }),
  provider('netlify', 'Netlify', { NETLIFY_TOKEN: 'Token' }),
  provider('ovh', 'OVH (Europe)', {
    OVH_APPLICATION_KEY: 'Application key',
    OVH_APPLICATION_SECRET: 'Application secret',
    OVH_CONSUMER_KEY: 'Consumer key',
  }),
  provider('porkbun', 'Porkbun', { PORKBUN_API_KEY: 'API key', PORKBUN_SECRET_API_KEY: 'Secret API key' }),
  provider('scaleway', 'Scaleway', { SCW_SECRET_KEY: 'Secret key' }),
  provider('spaceship', 'Spaceship', { SPACESHIP_API_KEY: 'API key', SPACESHIP_API_SECRET: 'API secret' }),
  provider('vultr', 'Vultr', { VULTR_API_KEY: 'API key' }),
];

/** What lego requires beside the credentials. */
export const PROVIDER_SETTINGS: ReadonlyMap<string, Variables> = new Map<string, Variables>([
  ['route53', { AWS_REGION: 'us-east-1' }],
  ['ovh', { OVH_ENDPOINT: 'ovh-eu' }],
]);

/**
 * Whether these are exactly the credentials of a provider that the page offers. With fewer, lego might use the
 * machine's own identity in its cloud.
 */
export function isOfferedLogin(code: unknown, credentials: unknown): boolean {
  const expected = DNS_PROVIDERS.find((one) => one.code === code)?.credentials;
  const names = Object.keys(credentials ?? {});
  return expected?.length === names.length && expected.every(({ name }) => names.includes(name));
}

/** These variables make lego or the loader read a file, run a program or take another way into the network. */
const REACHES_MACHINE = /^(?:LEGO|LD|GLIBC|SSL|EXEC)_|_(?:FILE|PATH|DIR|PROXY)$|^[^_]*$/;

/** Refuses a provider or credentials that nobody may pass to lego, not even from the command line. */
export function whyNotForLego(code: string, credentials: Variables): Refusal | null {
  const remedy =
    'Give a provider and the values of its credentials, as https://go-acme.github.io/lego/dns/ names them.';
  if (code === 'exec' || code === 'manual') {
    return refusal('request-invalid', `The provider ${code} needs a program or a person at each renewal.`, { remedy });
  }
  const name = Object.keys(credentials).find((one) => REACHES_MACHINE.test(one));
  return name === undefined ? null : refusal('request-invalid', `Idunn does not pass ${name} to lego.`, { remedy });
}
