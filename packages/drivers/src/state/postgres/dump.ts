import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type DumpRun, dump, type LoadRun, load } from '@idunn/ladder/postgres';
import type { Programs } from './programs.ts';

/** The parameters of a URL that libpq also reads from a variable. It would refuse those of other client libraries. */
const PARAMETERS = /^(?:host|port|user|password|options|channel_binding|ssl(?:mode|rootcert|cert|key|negotiation))$/;
/** The system's certificate authorities on Debian and on RHEL. libpq does not look there. */
const AUTHORITIES = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt'];

/** The variables that lead PostgreSQL's programs to a URL. They hold its password. */
export function libpqVariables(url: string): Record<string, string> {
  const { hostname, port, username, password, pathname, searchParams } = new URL(url);
  const parts = { host: hostname.replace(/^\[|\]$/g, ''), port, user: username, password, database: pathname.slice(1) };
  const mode = searchParams.get('sslmode');
  const settings = [
    ...Object.entries(parts).map(([name, value]) => [name, decodeURIComponent(value)]),
    ['sslrootcert', mode === 'verify-full' ? AUTHORITIES.find((file) => existsSync(file)) : ''],
    ...[...searchParams].filter(([name]) => PARAMETERS.test(name)),
    ['sslmode', mode === 'no-verify' ? 'require' : ''],
  ];
  return Object.fromEntries(
    settings.flatMap(([name = '', value]) => (value ? [[`PG${name.replace('_', '').toUpperCase()}`, value]] : [])),
  );
}

/** Runs `pg_dump -Fc` without compression, which an archive adds later. Throws with the program's error output. */
export const dumpDatabase = ({ directory }: Programs, url: string, run: Omit<DumpRun, 'variables'>): Promise<void> =>
  dump(join(directory, 'pg_dump'), {
    ...run,
    argv: ['--compress=0', '--no-sync', ...(run.argv ?? [])],
    variables: libpqVariables(url),
  });

/** Runs `pg_restore`, without the dump's owners and privileges. Throws with the program's error output. */
export const loadDump = ({ directory }: Programs, url: string, run: Omit<LoadRun, 'variables'>): Promise<void> =>
  load(join(directory, 'pg_restore'), { ...run, variables: libpqVariables(url) });
