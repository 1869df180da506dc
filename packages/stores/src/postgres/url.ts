import type { Session } from './port.ts';

/** The libpq parameters that a program's URL keeps. */
const SHARED = ['host', 'sslmode', 'sslrootcert', 'sslnegotiation', 'channel_binding', 'options', 'connect_timeout'];
/** The parameters for Idunn's own client certificate. They are removed from the URLs that programs get. */
const PRIVATE = ['sslcert', 'sslkey'];

/** What a provider's page or an env file puts around a URL. */
const WRAPPING = /^(?:psql\s+|(?:export\s+)?\w+\s*=\s*)?(['"]?)(?:jdbc:)?(.*)\1$/;
const SCHEME = /^postgres(?:ql)?(?:\+\w+)?:\/\//i;
const ADDRESS = String.raw`(?<host>\[[\da-fA-F:.]+\]|[\w.%-]*)(?::(?<port>\d+))?`;
const REST = String.raw`(?:/(?<dbname>[^?@]*))?(?:\?(?<query>\w+=.*)?)?`;
/** Splits a URL into its parts. The password may have characters that should have been percent-encoded. */
const PARTS = new RegExp(`^(?:(?<user>[^:/?]*)(?::(?<password>.*?))?@)??${ADDRESS}${REST}$`);

const POOLER = /^(?:\{role\}(?<suffix>.*)@)?\[?(?<host>.*?)\]?:(?<port>\d+)$/;

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** A URL's parts and parameters by their libpq names, such as `host`, `dbname` and `sslmode`. */
export type ConnectionSettings = Readonly<Record<string, string>>;

/** Reads a URL as people paste it. Returns `null` unless it names a user and at most one host. */
export function parseUrl(pasted: string): ConnectionSettings | null {
  const bare = WRAPPING.exec(pasted.trim())?.[2] ?? '';
  const { query = '', ...parts } = (SCHEME.test(bare) && PARTS.exec(bare.replace(SCHEME, ''))?.groups) || {};
  const pairs = [...Object.entries(parts), ...query.split('&').map((pair) => pair.split(/=(.*)/))];
  const given: ConnectionSettings = Object.fromEntries(
    pairs.flatMap(([name, value]) => (value ? [[name, decoded(value)]] : [])),
  );
  const { user, host = 'localhost', port = '5432', ssl } = given;
  if (user === undefined || !/^\d+$/.test(port) || Number(port) > 65_535) return null;
  return {
    dbname: user,
    ...(ssl === 'true' && { sslmode: 'require' }),
    ...given,
    host: host.replace(/^\[|\]$/g, ''),
    port,
  };
}

/** A URL that both libpq and `new URL` read. It omits the parameters of other clients, such as Prisma's `schema`. */
export function formatUrl(settings: ConnectionSettings): string {
  const { host = '', port, password } = settings;
  const part = (name: string): string => encodeURIComponent(settings[name] ?? '');
  const isSocket = host.startsWith('/');
  const query = [...SHARED, ...PRIVATE]
    .filter((name) => (name === 'host' ? isSocket : name in settings))
    .map((name) => `${name}=${part(name)}`)
    .join('&');
  const address = host.includes(':') ? `[${host}]` : host;
  const login = password === undefined ? part('user') : `${part('user')}:${part('password')}`;
  return `postgresql://${login}@${isSocket ? 'localhost' : address}:${port}/${part('dbname')}${query && `?${query}`}`;
}

/**
 * Whether the user name may have a suffix. Supabase's pooler finds the project in the user name, `ROLE.PROJECT`, and
 * the server sees only the role.
 */
const mayHaveSuffix = ({ user = '' }: ConnectionSettings): boolean => /[.@]/.test(user);

/** Stores the part of the user name after the role as `userSuffix`, so that the URLs of other roles get it too. */
export async function withUserSuffix(admin: ConnectionSettings, session: Session): Promise<ConnectionSettings> {
  const { user = '' } = admin;
  const [row] = mayHaveSuffix(admin) ? await session.query<{ role: string }>('SELECT session_user AS role') : [];
  return row && user.startsWith(row.role) ? { ...admin, userSuffix: user.slice(row.role.length) } : admin;
}

/**
 * The URL for another role on the server. With `pooler`, in the form `[{role}SUFFIX@]HOST:PORT`, the URL leads to that
 * connection pooler instead.
 */
export function loginUrl(
  admin: ConnectionSettings,
  login: { readonly user: string; readonly password: string; readonly dbname: string },
  pooler?: string,
): string {
  const shared = Object.entries(admin).filter(([name]) => !PRIVATE.includes(name));
  const { suffix = admin['userSuffix'] ?? '', ...address } = POOLER.exec(pooler ?? '')?.groups ?? {};
  return formatUrl({ ...Object.fromEntries(shared), ...address, ...login, user: login.user + suffix });
}

/** The server's address, for messages. */
export const addressOf = ({ host, port }: ConnectionSettings): string => `${host}:${port}`;

/** The URL's `sslmode`, or libpq's default. */
export const sslModeOf = ({ sslmode, sslrootcert }: ConnectionSettings): string =>
  sslmode ?? (sslrootcert === 'system' ? 'verify-full' : 'prefer');
