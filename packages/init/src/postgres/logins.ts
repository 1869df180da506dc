import { declaredOf } from '../declared/index.ts';
import { evidence, type Facts, sources } from '../facts.ts';
import { findDependency } from '../guess/dependencies.ts';
import { ownPrefix, readVariables } from '../guess/environment.ts';
import type { Variable } from '../model.ts';

/** The id of the store that `init` proposes for PostgreSQL. */
export const POSTGRES_STORE = 'db';
/** A build has no database, but some programs do not load without a URL. */
export const BUILD_URL = 'postgres://only-for-the-build.invalid/none';

export type LoginPart = 'url' | 'host' | 'port' | 'user' | 'password' | 'database';
export const LOGIN_PARTS = ['host', 'port', 'user', 'password', 'database'] as const;

const PREFIX = /^(?:(?:SQLALCHEMY_|JDBC_)?(?:DB|DATABASE|POSTGRES(?:QL)?|SQL)_|PG_?|(?=DSN$))/;
const ENDINGS: readonly (readonly [LoginPart, RegExp])[] = [
  ['url', /^(?:UR[LI]|DSN|CONNECTION_STRING)$/],
  ['host', /^(?:HOST(?:NAME)?|SERVER)$/],
  ['port', /^PORT$/],
  ['user', /^USER(?:NAME)?$/],
  ['password', /^PASS(?:WORD|WD)?$/],
  ['database', /^(?:DATABASE|DB|(?:DB)?NAME)$/],
];
/** Any mention of DATABASE_URL is a last resort, because settings libraries read variables in their own ways. */
const USUAL_URL = /\bDATABASE_URL\b/;
/** Without an address, these drivers read libpq's variables. */
const NO_ADDRESS = /\bnew (?:pg\.)?Pool\(\s*\)|\bpostgres\(\s*\)|\bpgx(?:pool)?\.(?:New|Connect)\(.*,\s*""\)/;

/** The part of a login that the end of a variable's name stands for, such as `HOST`. */
export const partNamed = (ending: string): LoginPart | null => ENDINGS.find(([, one]) => one.test(ending))?.[0] ?? null;

/** The part of a login that a variable holds, by its name. */
export const loginPartOf = (name: string): LoginPart | null =>
  PREFIX.test(name) ? partNamed(name.replace(PREFIX, '')) : null;

export const loginSlot = (part: LoginPart | 'sslmode'): string => `{state-${part}:${POSTGRES_STORE}}`;

const PLACE = `${loginSlot('host')}:${loginSlot('port')}/${loginSlot('database')}`;
export const LOGIN_AND_PLACE = `${loginSlot('user')}:${loginSlot('password')}@${PLACE}`;

export const login = (name: string, part: LoginPart, why: string): Variable => ({ name, value: loginSlot(part), why });

/** The variable that libpq, node-postgres and pgx read if the program leaves that part out. */
export const libpqLogin = (part: LoginPart): Variable =>
  login(`PG${part.toUpperCase()}`, part, 'its PostgreSQL driver reads it');

/**
 * A variable with the database's URL, in the form that the app's driver needs. SQLAlchemy takes a plain URL to mean
 * psycopg2, and JDBC has its own syntax.
 */
export function urlLogin(facts: Facts, name: string, why: string, fallback: string | null = null): Variable {
  const has = (names: RegExp): boolean => findDependency(facts, names) !== null;
  const named = evidence(sources(facts), /\bpostgresql\+(psycopg|asyncpg)\b/)?.match[1];
  const installed = has(/^psycopg2/) ? undefined : ['asyncpg', 'psycopg'].find((one) => has(new RegExp(`^${one}`)));
  // If the variable has a default URL, its scheme shows which driver the app expects.
  const defaultUrl = /^postgres(?:ql)?(?:\+(psycopg|asyncpg))?:/.exec(fallback ?? '');
  const dbapi = defaultUrl ? defaultUrl[1] : (named ?? (has(/sqlalchemy|^sqlmodel$/) ? installed : undefined));

  const [user, password] = [loginSlot('user'), loginSlot('password')];
  const tls = `${dbapi === 'asyncpg' ? 'ssl' : 'sslmode'}=${loginSlot('sslmode')}`;
  if (dbapi !== undefined) return { name, value: `postgresql+${dbapi}://${LOGIN_AND_PLACE}?${tls}`, why };
  if (fallback?.startsWith('jdbc:') !== true && !name.includes('JDBC')) return login(name, 'url', why);
  return { name, value: `jdbc:postgresql://${PLACE}?user=${user}&password=${password}&${tls}`, why };
}

/** The variables from which the program takes a login. Empty if Idunn could not give it one. */
export function loginsOf(facts: Facts): readonly Variable[] {
  const appPrefix = ownPrefix(facts);
  const declared = declaredOf(facts).variables.map(({ name, written, where }) => ({ name, where, fallback: written }));
  const valued = declared.filter(({ fallback }) => fallback !== null);
  const all = new Map([...declared, ...readVariables(facts), ...valued].map((one) => [one.name, one]));

  // A deployment file omits the parts of a login whose defaults suit its server, so those are looked for in the code.
  const prefix = valued
    .find(({ name }) => loginPartOf(name.replace(appPrefix, '')) === 'host')
    ?.name.replace(/[A-Z]+$/, '');
  for (const ending of prefix ? ['PORT', 'USER', 'USERNAME', 'PASSWORD', 'NAME', 'DATABASE'] : []) {
    const name = `${prefix}${ending}`;
    const where = all.has(name) ? undefined : evidence(sources(facts), new RegExp(`\\b${name}\\b`))?.where;
    if (where !== undefined) all.set(name, { name, where, fallback: null });
  }

  const parts = new Set<LoginPart>();
  const logins = [...all.values()].flatMap(({ name, where, fallback }) => {
    const isUrl = /^(?:jdbc:)?postgres(?:ql)?(?:\+\w+)?:(?!\/*$)/.test(fallback ?? '') && !name.includes('TEST');
    const part = isUrl ? 'url' : loginPartOf(name.toUpperCase().replaceAll('__', '_').replace(appPrefix, ''));
    if (part === null) return [];
    parts.add(part);
    return part === 'url'
      ? urlLogin(facts, name, `named in ${where}`, fallback)
      : login(name, part, `named in ${where}`);
  });

  const has = (part: LoginPart): boolean => parts.has(part);
  if (has('url')) return logins;
  if (LOGIN_PARTS.every((part) => part === 'port' || has(part)))
    return has('port') ? logins : [...logins, libpqLogin('port')];
  const mention = evidence(sources(facts), USUAL_URL);
  if (mention !== null) return [urlLogin(facts, 'DATABASE_URL', `named in ${mention.where}`)];
  return evidence(sources(facts), NO_ADDRESS) === null ? [] : LOGIN_PARTS.map(libpqLogin);
}
