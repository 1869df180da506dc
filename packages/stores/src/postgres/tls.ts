import { readFile } from 'node:fs/promises';
import type { ConnectionOptions } from 'node:tls';
import type { Client } from 'pg';
import { type ConnectionSettings, sslModeOf } from './url.ts';

/**
 * The ways to connect, in the order in which libpq tries them for `sslmode`; `false` is without TLS. The client library
 * reads `require` as `verify-full`, and so rejects most hosted servers.
 */
export async function tlsAttempts(settings: ConnectionSettings): Promise<readonly (ConnectionOptions | false)[]> {
  const { host, sslrootcert, sslcert, sslkey } = settings;
  const sslmode = sslModeOf(settings);
  if (sslmode === 'disable' || host?.startsWith('/')) return [false];
  const ca = sslrootcert === undefined || sslrootcert === 'system' ? null : await readFile(sslrootcert);
  const tls: ConnectionOptions = {
    ...(ca && { ca }),
    ...(sslcert && { cert: await readFile(sslcert) }),
    ...(sslkey && { key: await readFile(sslkey) }),
    rejectUnauthorized: sslrootcert !== undefined || sslmode.startsWith('verify-'),
    // Skip the host name check only for an authority from a file. Anybody can get a certificate from a public
    // authority, so with those only the name proves something.
    ...(ca && sslmode !== 'verify-full' && { checkServerIdentity: () => undefined }),
  };
  if (sslmode === 'allow') return [false, tls];
  if (sslmode === 'prefer') return [tls, false];
  if (['require', 'verify-ca', 'verify-full'].includes(sslmode)) return [tls];
  throw new Error('sslmode must be disable, allow, prefer, require, verify-ca or verify-full');
}

/** Enforces `channel_binding=require`. The client library would go on without it, and even send the password. */
export function requireChannelBinding({ connection, ssl }: Client): void {
  const refuse = (): void => {
    const error = new Error('the URL requires channel binding, and the server does not offer it');
    connection.stream.destroy();
    connection.emit('error', error);
  };
  for (const weaker of ['CleartextPassword', 'MD5Password', 'Ok']) connection.once(`authentication${weaker}`, refuse);
  connection.once('authenticationSASL', ({ mechanisms }: { mechanisms: readonly string[] }) => {
    if (!ssl || !mechanisms.includes('SCRAM-SHA-256-PLUS')) refuse();
  });
  connection.once('authenticationSASLFinal', () => connection.off('authenticationOk', refuse));
}
