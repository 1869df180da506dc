import { join } from 'node:path';
import { type Doubt } from '@idunn/init';

const TABLE = [
  '[acme]',
  'directory = "https://acme-v02.api.letsencrypt.org/directory"',
  'agree_to_terms = true',
  '# contact = "you@example.org"',
];

/** What a certificate needs besides the binding. Only a person can agree to an authority's terms. */
export function domainDoubts(domains: readonly string[], lacksAuthority: boolean, fleet: string): readonly Doubt[] {
  if (domains.length === 0) return [];
  const authority = {
    what: `${join(fleet, 'fleet.toml')} names no certificate authority yet`,
    remedy: ['Add this for Let’s Encrypt, if you agree to https://letsencrypt.org/repository/:', ...TABLE].join('\n'),
  };
  const records = {
    what: `the authority must reach this machine as ${domains.join(' and ')}`,
    remedy: 'Point an A record of each name here, and open ports 80 and 443.',
  };
  return lacksAuthority ? [authority, records] : [records];
}
