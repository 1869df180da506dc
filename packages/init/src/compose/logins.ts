// Turns the variables that led to a database or Redis of a compose file into the placeholders of Idunn's server.
import { SERVER_STORE_KINDS, SERVERS, type ServerProduct } from '@idunn/kernel';
import { LOGIN_PARTS, type LoginPart, loginSlot } from '../postgres/logins.ts';
import { serverSlot } from '../servers/variables.ts';
import { comparable, type HostMention, mentionsOf } from './roles.ts';
import type { ComposeService } from './service.ts';

export interface ComposeLogin {
  /** The new value of each variable. `null` means that the variable is removed. */
  readonly values: ReadonlyMap<string, string | null>;
  /** The parts of the login that the program receives through those variables. */
  readonly told: ReadonlySet<LoginPart>;
  /** The databases that the client's variables named before the translation. */
  readonly databases: ReadonlySet<string>;
  readonly users: ReadonlySet<string>;
}

/**
 * How a variable's name ends for each part of a login. These patterns can be looser than those of `loginPartOf`,
 * because here the name must also be related to a variable that leads to the server.
 */
const ENDINGS: Readonly<Record<LoginPart, string>> = {
  url: 'UR[LI]|DSN|CONNECTION_?STRING',
  host: 'HOST_?(?:NAME)?|SERVER|ADDR(?:ESS)?',
  port: 'PORT',
  user: 'USER_?(?:NAME|ID)?|UID|User Id|LOGIN',
  password: 'PASS(?:WORD|WD)?|PWD|AUTH',
  database: '(?:DATABASE|DB)_?(?:NAME)?|NAME',
};
const partNamed = (ending: string): LoginPart | undefined =>
  (Object.keys(ENDINGS) as LoginPart[]).find((part) => new RegExp(`^(?:${ENDINGS[part]})$`, 'i').test(ending));
/** Splits a variable's name into a prefix, the part of a login, and an optional `_FILE`. */
const NAME = new RegExp(`^(.*?[_.]|PG|DB)?(${Object.values(ENDINGS).join('|')})(_+FILE)?$`, 'i');

/** Returns the placeholder that replaces the value `old`, and records that the program gets this part of the login. */
type Slot = (part: LoginPart, old?: string) => string;

/**
 * Rewrites the variables that lead to `server` with placeholders. With `isExpected`, an empty variable counts too if
 * its name refers to such a server.
 */
export function loginAt(
  server: ComposeService,
  kind: ServerProduct,
  { environment, isContainer }: Pick<ComposeService, 'environment'> & { readonly isContainer: boolean },
  isExpected: boolean,
): ComposeLogin {
  const isDatabase = SERVERS[kind].store !== null;
  const [values, told] = [new Map<string, string | null>(), new Set<LoginPart>()];
  const [databases, users] = [new Set<string>(), new Set<string>()];

  const slot: Slot = (part, old = '') => {
    for (const one of part === 'url' ? [part, ...LOGIN_PARTS] : [part]) told.add(one);
    if (isDatabase && old !== '') (part === 'database' ? databases : part === 'user' ? users : null)?.add(old);
    // For Redis, the database and an empty user stay as they were.
    const keepsOldValue = !isDatabase && (part === 'database' || (part === 'user' && old === ''));
    return keepsOldValue ? old : serverSlot(kind, server.name, part);
  };

  const mentions = mentionsOf(server, environment);
  for (const mention of mentions) {
    const value = withSlots(mention, isDatabase, slot);
    if (value !== undefined) values.set(mention.variable, value);
  }

  const rest = mentions.length > 0 || isExpected ? [...environment].filter(([name]) => !values.has(name)) : [];
  for (const { name, file, part, text } of partsByName(new Map(rest), mentions, server, kind)) {
    if (file !== '') values.set(name + file, null);
    values.set(name, slot(part, text));
  }

  // A container that is not told the port will use the usual one. The server has that port only under its link's name,
  // so the host must be the link's.
  for (const [name, value] of isContainer && !told.has('port') ? values : [])
    values.set(name, value?.replace(loginSlot('host'), `{dependency-host:${server.name}}`) ?? null);
  return { values, told, databases, users };
}

/** Rewrites a host, a URL or a list of `key=value` pairs with placeholders. Returns `undefined` for any other text. */
function withSlots({ port, before, after }: HostMention, isDatabase: boolean, slot: Slot): string | undefined {
  const address = (): string => `${slot('host')}:${slot('port')}`;
  const parameters = (text: string): string =>
    text.replaceAll(/(?<=^|[?&;\s])(\w+(?: id)?)=([^&;\s]*)/gi, (all, key: string, old: string) => {
      const part = partNamed(key);
      return part === undefined || part === 'host' ? all : `${key}=${slot(part, old)}`;
    });

  const [, scheme = '', oldUser, tcpCall] = /^([\w+:-]+:\/\/)?(?:([^:]*).*@)?(tcp\()?$/s.exec(before) ?? [];
  if (before + after === '') return port ? address() : slot('host');
  if (scheme === '' && tcpCall === undefined) {
    if (!/^(?:[\w :]+=[^;\s]*[;\s]+)*[\w :]+=$/.test(before)) return undefined;
    return `${parameters(before)}${port ? address() : slot('host')}${parameters(after)}`;
  }

  const [, name, rest = ''] = /^\)?(?:\/([^?;]*))?(.*)/s.exec(after) ?? [];
  const user = !isDatabase ? '' : scheme.startsWith('jdbc') ? null : slot('user', oldUser);
  const login = user === null || scheme === 'tcp://' ? '' : `${user}:${slot('password')}@`;
  const path = !isDatabase && name === undefined ? '' : `/${slot('database', name)}`;
  const url = `${scheme}${login}${tcpCall ? `tcp(${address()})` : address()}${path}${parameters(rest)}`;
  return rest === '' && SERVER_STORE_KINDS.some((kind) => scheme === `${kind}://`) ? slot('url') : url;
}

/** The variables whose names show a part of the server's login. `file` is an ending such as `_FILE`, or empty. */
function partsByName(
  rest: ComposeService['environment'],
  mentions: readonly HostMention[],
  server: ComposeService,
  kind: ServerProduct,
) {
  const { store, port, variablePrefixes } = SERVERS[kind];
  const family = store === null ? variablePrefixes : `${variablePrefixes}|DB|DATABASE|DATASOURCE|SQL`;
  const ofFamily = new RegExp(`(?:^|[_.])(?:${family})(?:[_.]+(?:HOST_|ROOT_)?)?$`, 'i');
  const prefixes = mentions.map(({ variable }) => NAME.exec(variable)?.[1]);
  const serverValues = new Set(['root', 'postgres', String(port), ...[...server.environment.values()].map(comparable)]);

  return [...rest].flatMap(([name, value]) => {
    const [, usual = '', end = '', file = ''] = NAME.exec(name) ?? [];
    const near = prefixes.find((one) => one && name.startsWith(one) && partNamed((usual + end).slice(one.length)));
    const [prefix, ending] = near ? [near, (usual + end).slice(near.length)] : [usual, end];
    const [part, text] = [partNamed(ending), comparable(value)];
    if (part === undefined || (store === null && part === 'database')) return [];

    const isUnset = value.text === '' || file !== '';
    const isOfFamily = ofFamily.test(prefix + (/^DB_|^DATABASE_/i.exec(ending) ?? ''));
    const isForeign = /MONGO|INFLUX|CLICKHOUSE|TEST/i.test(name) || (store !== null && /REDIS/i.test(name));
    // A URL or host counts only if it is unset and no other variable names the server. Any other part counts if it has
    // the prefix of a variable that names the server, or if its name and value fit this server.
    const belongs =
      part === 'url' || part === 'host'
        ? isOfFamily && isUnset && mentions.length === 0
        : (prefix !== '' && prefixes.includes(prefix)) ||
          (isOfFamily && (isUnset || serverValues.has(text) || store === null));
    if (!belongs || (isForeign && !prefixes.includes(prefix))) return [];
    if (part === 'host') prefixes.push(prefix);
    return { name: name.slice(0, name.length - file.length), file, part, text };
  });
}
