import { isLoopback } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';

const TLS_MODES = ['DISABLED', 'PREFERRED', 'REQUIRED', 'VERIFY_CA', 'VERIFY_IDENTITY'] as const;

/** A server's address, with a user and a password. */
export interface MysqlAddress {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: string;
  readonly database?: string;
  /** The values of the client's `--ssl-mode`. */
  readonly tls?: (typeof TLS_MODES)[number];
  /** A file with the certificates of the server's authority. */
  readonly authority?: string;
  /** The Unix socket of a temporary server. It replaces host and port. */
  readonly socket?: string;
}

/**
 * Parses the administrator's URL. An unknown parameter is refused, because it may ask for TLS in another driver's
 * words.
 */
export function parseAdminUrl(text: string, secret: string): Outcome<MysqlAddress> {
  const url = URL.parse(text.trim());
  const form = `mysql://USER:PASSWORD@HOST:PORT, with at most ssl-ca=FILE and ssl-mode=${TLS_MODES.join('|')}`;
  const invalidUrl = refused(refusal('mysql-unfit', `The secret ${secret} is not a URL of the form ${form}.`));
  if (url === null || !['mysql:', 'mariadb:'].includes(url.protocol) || !url.username || !url.hostname)
    return invalidUrl;

  const { 'ssl-mode': mode, 'ssl-ca': authority, ...unknownParameters } = Object.fromEntries(url.searchParams);
  // `ssl-ca` without `ssl-mode` means VERIFY_CA.
  const tls = TLS_MODES.find((candidate) => candidate === (mode?.toUpperCase() ?? (authority && 'VERIFY_CA')));
  if (Object.keys(unknownParameters).length > 0 || (mode !== undefined && tls === undefined)) return invalidUrl;
  try {
    const user = decodeURIComponent(url.username);
    const password = decodeURIComponent(url.password);
    // To MySQL's clients, `localhost` means a socket.
    const host = url.hostname === 'localhost' ? '127.0.0.1' : url.hostname.replace(/^\[|\]$/g, '');
    const port = Number(url.port || 3_306);
    return ok({ host, port, user, password, ...(tls && { tls }), ...(authority && { authority }) });
  } catch {
    return invalidUrl;
  }
}

export const tlsModeOf = ({ tls, host }: MysqlAddress) => tls ?? (isLoopback(host) ? 'DISABLED' : 'PREFERRED');

export const placeOf = ({ host, port }: MysqlAddress): string => `${host.includes(':') ? `[${host}]` : host}:${port}`;

/** The URL that a program gets. */
export function programUrl(address: MysqlAddress): string {
  const { user, password, database = '', tls, authority } = address;
  const url = new URL(`mysql://${user}:${password}@${placeOf(address)}/${database}`);
  if (tls) url.searchParams.set('ssl-mode', tls);
  if (authority) url.searchParams.set('ssl-ca', authority);
  return url.href;
}
