import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type DumpRun, dump } from '@idunn/kernel/postgres';
import type { Programs } from './programs.ts';
import { parseUrl, sslModeOf } from './url.ts';

/** The parameters of a URL that libpq also reads from a variable. It would refuse those of other client libraries. */
const PARAMETERS = /^(?:host|port|user|password|options|channel_binding|ssl(?:mode|rootcert|cert|key|negotiation))$/;
/** The system's certificate authorities on Debian and on RHEL. libpq does not look there. */
const AUTHORITIES = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt'];

/** The variables that lead PostgreSQL's programs to a URL. They hold its password. */
export function libpqVariables(url: string): Record<string, string> {
  const { dbname = '', ...settings } = parseUrl(url) ?? {};
  const { sslrootcert = 'system' } = settings;
  const usesSystem = sslrootcert === 'system' && sslModeOf(settings).startsWith('verify-');
  const authorities = usesSystem && AUTHORITIES.find((file) => existsSync(file));
  const known = Object.entries(settings).filter(([name]) => PARAMETERS.test(name));
  return {
    ...Object.fromEntries(known.map(([name, value]) => [`PG${name.replace('_', '').toUpperCase()}`, value])),
    PGDATABASE: dbname,
    // Anybody can get a certificate from a public authority, so there only the name proves something.
    ...(authorities && { PGSSLROOTCERT: authorities, PGSSLMODE: 'verify-full' }),
  };
}

/** Runs `pg_dump -Fc` without compression, which an archive adds later. Throws with the program's error output. */
export const dumpDatabase = ({ directory }: Programs, url: string, run: Omit<DumpRun, 'variables'>): Promise<void> =>
  dump(join(directory, 'pg_dump'), {
    ...run,
    argv: ['--compress=0', '--no-sync', ...(run.argv ?? [])],
    variables: libpqVariables(url),
  });
