import type { LaunchContract, LaunchValue, SecretGrant } from '@idunn/config';
import { DATABASES, type DatabaseProduct, parseServer, SERVER_STORE_KINDS, SERVERS } from '@idunn/kernel';
import { readSecret, type SecretSources } from '@idunn/system';

const REDIS_TITLE = 'Redis';

/** If a variable's name has words of several kinds, the first of these counts. */
const KNOWN_PRODUCTS: readonly DatabaseProduct[] = [...SERVER_STORE_KINDS, 'mongo', 'redis'];

/** Each title with the words that stand for it in the scheme of a URL, or in a variable's name. */
const KINDS: readonly (readonly [string, RegExp])[] = [
  ...KNOWN_PRODUCTS.map((kind) => [DATABASES[kind].title, DATABASES[kind].aliases] as const),
  ['SQL Server', /^(?:sqlserver|mssql)$/i],
  ['ClickHouse', /^clickhouse$/i],
  ['Neo4j', /^(?:neo4j|bolt)$/i],
  ['libSQL', /^(?:libsql|turso)$/i],
  ['', /^(?:db|database|datasource|ecto|oracle|cockroach(?:db)?|couchdb|cassandra|influx(?:db)?)$/i],
];

const SCHEME = /^(?:jdbc:|r2dbc:)?([a-z]\w*)(?:\+\w+)?:/i;
/** The forms of libpq, of ADO.NET and of Go's MySQL driver. */
const CONNECTION_STRING = /(?:^|[ ;])(?:host|server)=.*[ ;](?:dbname|database|initial catalog)=|@tcp\(/i;
const NAMES_ADDRESS = /(?:^PG|_)(?:UR[LI]|DSN|HOST(?:NAME)?|SERVER|ADDR(?:ESS)?|CONNECTION_STRING)$/i;
const FILE = /^(?:$|[./:]|file:|(?:jdbc:)?(?:sqlite|h2))/i;

/**
 * The title of the database that a setting points to. It is empty for a database that has no title here, and
 * `undefined` if the setting points to none. `value` is `null` if it is not known.
 */
function databaseTitle(name: string, value: string | null): string | undefined {
  const titleFor = (words: readonly string[]) => KINDS.find(([, names]) => words.some((word) => names.test(word)))?.[0];
  const byScheme = titleFor([SCHEME.exec(value ?? '')?.[1] ?? '']);
  if (byScheme !== undefined) return byScheme;
  const byName = titleFor(name.replace(/^PG(?=HOST)/, 'PG_').split(/[_-]/));
  if (CONNECTION_STRING.test(value ?? '')) return byName ?? '';
  return NAMES_ADDRESS.test(name.replaceAll('-', '_')) && !FILE.test(value ?? '?') ? byName : undefined;
}

type Settings = Pick<LaunchContract, 'environment' | 'secrets' | 'links'>;

const partsOf = (value: LaunchValue) => ('parts' in value ? value.parts : [value]);
const slotsOf = (value: LaunchValue): string[] => partsOf(value).flatMap((part) => ('slot' in part ? part.slot : []));

/**
 * The host placeholders that may stand for the program's own store. A program that has its store's password may call
 * that store's server by the name of a link.
 */
function storeHostSlots({ environment, links = [] }: Settings): string[] {
  const slots = Object.values(environment).flatMap(slotsOf);
  if (!slots.some((slot) => slot.startsWith('state-password:'))) return [];
  return links.flatMap(({ name, server }) => {
    const kind = parseServer(server)?.kind;
    return kind === undefined || SERVERS[kind].store === null ? [] : `dependency-host:${name}`;
  });
}

/**
 * A variable's text, with `?` for each placeholder. Returns `undefined` if the value names one of the program's own
 * stores.
 */
function textOf(value: LaunchValue, hosts: readonly string[]): string | undefined {
  if (slotsOf(value).some((slot) => slot.startsWith('state-') || hosts.includes(slot))) return undefined;
  return partsOf(value)
    .map((part) => ('literal' in part ? part.literal : '?'))
    .join('');
}

/**
 * The names and values that a secret gives the program. A secret's command is not run for this, so only the name of
 * such a secret counts.
 */
async function settingsInSecret(
  secret: SecretGrant,
  sources?: SecretSources,
): Promise<(readonly [string, string | null])[]> {
  const read =
    sources === undefined || 'command' in secret ? null : await readSecret(secret, sources).catch(() => null);
  const text = read?.ok === true ? read.value.toString().trim() : null;
  const names = secret.variables?.length ? secret.variables : [secret.name];
  return names.map((name) => [name, secret.around?.[name]?.before || text]);
}

/**
 * A note for each database that a program's variables or secrets point to, and that is none of its stores. A note has
 * the name of the setting, and never any part of its value. `snapshots` are the notes on the program's own Redis.
 */
export async function otherDatabases(
  launch: Settings,
  sources?: SecretSources,
  snapshots: readonly string[] = [],
): Promise<readonly string[]> {
  const { environment, secrets } = launch;
  const hosts = storeHostSlots(launch);
  const plainSettings = Object.entries(environment).map(([name, value]) => [name, textOf(value, hosts)] as const);
  const secretSettings = (await Promise.all(secrets.map((grant) => settingsInSecret(grant, sources)))).flat();
  const notes = [...new Map([...plainSettings, ...secretSettings])].flatMap(([name, value]) => {
    const kind = value === undefined ? undefined : databaseTitle(name, value);
    if (kind === undefined || (kind === REDIS_TITLE && snapshots.length > 0)) return [];
    return `${name} names a ${kind && `${kind} `}database that Idunn does not back up`;
  });
  return [...snapshots, ...notes];
}
