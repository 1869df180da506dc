// Placeholder values for variables that only the operator can supply, for trials and builds. They look realistic,
// because an app may validate their format.
import { BUILD_URL } from './postgres/logins.ts';

const ANY_TEXT = 'only-for-the-trial-0123456789abcdef';

/**
 * A trial gets loopback addresses, because it has its own network and observes the connections there. A build gets
 * `.invalid` hosts, so that it cannot reach this machine's servers.
 */
const STAND_INS: readonly (readonly [name: RegExp, inTrial: string, inBuild?: string])[] = [
  [/(?:REDIS|BROKER|CACHE|VALKEY).*UR[LI]$/, 'redis://127.0.0.1:6379/0', 'redis://only-for-the-build.invalid'],
  [/MONGO.*UR[LI]$/, 'mongodb://127.0.0.1:27017/trial', 'mongodb://only-for-the-build.invalid/none'],
  [
    /(?:DATABASE|POSTGRES|(?:^|_)(?:DB|DIRECT))\w*_UR[LI]|DB_UR[LI]$/,
    'postgres://trial:trial@127.0.0.1:5432/trial',
    BUILD_URL,
  ],
  [/(?:UR[LI]|ORIGINS?|ENDPOINT|ISSUER)$/, 'http://localhost', 'http://only-for-the-build.invalid'],
  [/(?:HOSTS?|DOMAIN|SERVER|HOSTNAME)$/, 'localhost'],
  [/(?:EMAIL|MAIL_FROM|SUPERUSER|ADDRESS)$/, 'trial@example.com'],
  [/REDIS_PORT$/, '6379'],
  [/(?:PORT|SECONDS|MINUTES|DAYS|SIZE|LIMIT|COUNT|TTL|TIMEOUT)$/, '25'],
  [/SECRET|KEY|TOKEN|PASSWORD|SALT/, ANY_TEXT, 'only-for-the-build-only-for-the-build'],
];

export function standInFor(name: string): { readonly inTrial: string; readonly inBuild: string } {
  const [, inTrial = ANY_TEXT, inBuild = '0'] = STAND_INS.find(([names]) => names.test(name)) ?? [];
  return { inTrial, inBuild };
}
