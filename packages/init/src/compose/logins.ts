// Turns the variables that led to a database or Redis of a compose file into the slots of Idunn's server.
import { SERVERS, type ServerKind } from '@idunn/kernel';
import { type LoginPart, POSTGRES_STORE } from '../postgres/logins.ts';
import { comparable, type HostMention, mentionsOf } from './roles.ts';
import type { ComposeService } from './service.ts';

export interface ComposeLogin {
  /** The new value of each variable. `null`: it is left out. */
  readonly values: ReadonlyMap<string, string | null>;
  /** What the program learns through them. */
  readonly told: ReadonlySet<LoginPart>;
  /** The database that it used, if its variables name one. */
  readonly database: string | undefined;
  /** The beginning that the name of its host's variable has. */
  readonly prefix: string;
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
/** These programs have no variable for the port, and take it after the host. */
const HOST_WITH_PORT = /^(?:(?:WORDPRESS|JOOMLA)_DB_HOST|MATOMO_DATABASE_HOST|DB_SERVER)$/;

/** With `isExpected`, a variable without a value also leads there, if its name says so. */
export function loginAt(
  server: ComposeService,
  kind: ServerKind,
  { environment, image }: Pick<ComposeService, 'environment' | 'image'>,
  isExpected: boolean,
): ComposeLogin {
  const { store } = SERVERS[kind];
  const family = store === null ? 'REDIS|VALKEY' : `${FAMILY[store]}|DB|DATABASE|DATASOURCE|SQL`;
  const [values, told] = [new Map<string, string | null>(), new Set<LoginPart>()];
  let database: string | undefined;
  const slot = (part: LoginPart, old = ''): string => {
    told.add(part);
    if (part === 'database') database = old || database;
    if (store !== null) return `{state-${part}:${POSTGRES_STORE}}`;
    if (part === 'url') return `redis://:${slot('password')}@${slot('host')}:${slot('port')}`;
    if (part === 'user' || part === 'database') return part === 'user' ? old && 'default' : old;
    return `{dependency-${part === 'password' ? 'secret' : part}:${server.name}}`;
  };
  const parameters = (text: string): string =>
    text.replaceAll(/(?<=^|[?&;\s])(\w+(?: id)?)=([^&;\s]*)/gi, (all, key: string, old: string) => {
      const part = partAt(key);
      return part === undefined || part === 'host' ? all : `${key}=${slot(part, old)}`;
    });
  const rewritten = ({ variable, port, before, after }: HostMention): string => {
    const place = (): string => `${slot('host')}:${slot('port')}`;
    const [, scheme = '', call] = /^([\w+:-]+:\/\/)?(?:.*@)?(tcp\()?$/s.exec(before) ?? [];
    if (before + after === '')
      return port || HOST_WITH_PORT.test(variable) || (store && /nextcloud/.test(image?.text ?? ''))
        ? place()
        : slot('host');
    if (scheme === '' && call === undefined) {
      const text = `${parameters(before)}${slot('host')}${parameters(after)}`;
      return /\bport=/i.test(text)
        ? text
        : text.replace(/\{\w+-host:[^}]*\}/, `$&${text.includes(';') ? ';' : ' '}port=${slot('port')}`);
    }
    const [, name, rest = ''] = /^\)?(?:\/([^?;]*))?(.*)/s.exec(after) ?? [];
    const user = store === null ? '' : scheme.startsWith('jdbc') ? null : slot('user');
    const login = user === null || scheme === 'tcp://' ? '' : `${user}:${slot('password')}@`;
    const path = store === null && name === undefined ? '' : `/${slot('database', name)}`;
    const url = `${scheme}${login}${call ? `tcp(${place()})` : place()}${path}${parameters(rest)}`;
    return rest === '' && /^(?:postgres|mysql):\/\/$/.test(scheme) ? slot('url') : url;
  };
  const mentions = mentionsOf(server, environment);
  for (const one of mentions) values.set(one.variable, rewritten(one));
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
  return { values, told, database, prefix: prefixes[0] ?? '' };
}
