// Turns the variables that led to a database or Redis of a compose file into the slots of Idunn's server.
import { SERVERS, type ServerProduct } from '@idunn/kernel';
import { type LoginPart, loginSlot } from '../postgres/logins.ts';
import { comparable, type HostMention, mentionsOf } from './roles.ts';
import type { ComposeService } from './service.ts';

export interface ComposeLogin {
  /** The new value of each variable. `null`: it is left out. */
  readonly values: ReadonlyMap<string, string | null>;
  /** What the program learns through them. */
  readonly told: ReadonlySet<LoginPart>;
  /** The databases that its variables named. */
  readonly databases: ReadonlySet<string>;
  readonly users: ReadonlySet<string>;
}

const ENDINGS: Readonly<Record<LoginPart, string>> = {
  url: 'UR[LI]|DSN|CONNECTION_?STRING',
  host: 'HOST_?(?:NAME)?|SERVER|ADDR(?:ESS)?',
  port: 'PORT',
  user: 'USER_?(?:NAME|ID)?|UID|User Id|LOGIN',
  password: 'PASS(?:WORD|WD)?|PWD|AUTH',
  database: '(?:DATABASE|DB)_?(?:NAME)?|NAME',
};
const partAt = (ending: string): LoginPart | undefined =>
  (Object.keys(ENDINGS) as LoginPart[]).find((part) => new RegExp(`^(?:${ENDINGS[part]})$`, 'i').test(ending));
/** A name as its beginning and the part of a login that it ends with. */
const NAME = new RegExp(`^(.*?[_.]|PG|DB)?(${Object.values(ENDINGS).join('|')})(_+FILE)?$`, 'i');
const FAMILY = { postgres: 'POSTGRES(?:QL)?|PG', mysql: 'MYSQL|MARIADB' };

export const slotOf = (part: LoginPart, kind: ServerProduct, link: string): string =>
  SERVERS[kind].store === null ? `{dependency-${part === 'password' ? 'secret' : part}:${link}}` : loginSlot(part);

/** With `isExpected`, a variable without a value also leads there, if its name says so. */
export function loginAt(
  server: ComposeService,
  kind: ServerProduct,
  { environment, isContainer }: Pick<ComposeService, 'environment'> & { readonly isContainer: boolean },
  isExpected: boolean,
): ComposeLogin {
  const { store } = SERVERS[kind];
  const family = store === null ? 'REDIS|VALKEY' : `${FAMILY[store]}|DB|DATABASE|DATASOURCE|SQL`;
  const [values, told] = [new Map<string, string | null>(), new Set<LoginPart>()];
  const [databases, users] = [new Set<string>(), new Set<string>()];
  const slot = (part: LoginPart, old = ''): string => {
    told.add(part);
    if (old !== '' && store !== null) (part === 'database' ? databases : part === 'user' ? users : null)?.add(old);
    if (store !== null) return loginSlot(part);
    if (part === 'url') return `redis://:${slot('password')}@${slot('host')}:${slot('port')}`;
    if (part === 'user' || part === 'database') return part === 'user' ? old && 'default' : old;
    return slotOf(part, kind, server.name);
  };
  const parameters = (text: string): string =>
    text.replaceAll(/(?<=^|[?&;\s])(\w+(?: id)?)=([^&;\s]*)/gi, (all, key: string, old: string) => {
      const part = partAt(key);
      return part === undefined || part === 'host' ? all : `${key}=${slot(part, old)}`;
    });
  const rewritten = ({ port, before, after }: HostMention): string | undefined => {
    const place = (): string => `${slot('host')}:${slot('port')}`;
    const [, scheme = '', old, call] = /^([\w+:-]+:\/\/)?(?:([^:]*).*@)?(tcp\()?$/s.exec(before) ?? [];
    if (before + after === '') return port ? place() : slot('host');
    if (scheme === '' && call === undefined) {
      // Other than pairs of key and value, a text around the name is left as it is.
      if (!/^(?:[\w :]+=[^;\s]*[;\s]+)*[\w :]+=$/.test(before)) return undefined;
      return `${parameters(before)}${port ? place() : slot('host')}${parameters(after)}`;
    }
    const [, name, rest = ''] = /^\)?(?:\/([^?;]*))?(.*)/s.exec(after) ?? [];
    const user = store === null ? '' : scheme.startsWith('jdbc') ? null : slot('user', old);
    const login = user === null || scheme === 'tcp://' ? '' : `${user}:${slot('password')}@`;
    const path = store === null && name === undefined ? '' : `/${slot('database', name)}`;
    const url = `${scheme}${login}${call ? `tcp(${place()})` : place()}${path}${parameters(rest)}`;
    return rest === '' && /^(?:postgres|mysql):\/\/$/.test(scheme) ? slot('url') : url;
  };
  const mentions = mentionsOf(server, environment);
  for (const one of mentions) {
    const value = rewritten(one);
    if (value !== undefined) values.set(one.variable, value);
  }
  const prefixes = mentions.map(({ variable }) => NAME.exec(variable)?.[1]);
  const own = new Set(['root', 'postgres', ...[...server.environment.values()].map(comparable)]);
  const rest = mentions.length > 0 || isExpected ? [...environment].filter(([name]) => !values.has(name)) : [];
  for (const [name, value] of rest) {
    const [, usual = '', end = '', file] = NAME.exec(name) ?? [];
    const near = prefixes.find((one) => one && name.startsWith(one) && partAt((usual + end).slice(one.length)));
    const [prefix, ending] = near ? [near, (usual + end).slice(near.length)] : [usual, end];
    const [part, text] = [partAt(ending), comparable(value)];
    const isOpen = value.text === '' || file !== undefined;
    const isOfFamily = new RegExp(`(?:^|[_.])(?:${family})(?:[_.]+(?:HOST_|ROOT_)?)?$`, 'i').test(
      prefix + (/^DB_|^DATABASE_/i.exec(ending) ?? ''),
    );
    const isForeign = /MONGO|INFLUX|CLICKHOUSE|TEST/i.test(name) || (store !== null && /REDIS/i.test(name));
    const belongs =
      part === 'url' || part === 'host'
        ? isOfFamily && isOpen && mentions.length === 0
        : (prefix !== '' && prefixes.includes(prefix)) ||
          (isOfFamily && (isOpen || own.has(text) || store === null || text === String(SERVERS[kind].port)));
    if (part === undefined || !belongs || (isForeign && !prefixes.includes(prefix)) || (!store && part === 'database'))
      continue;
    if (file !== undefined) values.set(name, null);
    values.set(name.slice(0, name.length - (file?.length ?? 0)), slot(part, text));
    if (part === 'host') prefixes.push(prefix);
  }
  if (told.has('url')) for (const part of ['host', 'port', 'user', 'password', 'database'] as const) told.add(part);
  // Only under its link's name has the server its usual port.
  for (const [name, value] of isContainer && !told.has('port') ? values : [])
    values.set(name, value?.replace(loginSlot('host'), `{dependency-host:${server.name}}`) ?? null);
  return { values, told, databases, users };
}
