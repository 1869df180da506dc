import { evidence, type Facts, sources } from '../facts.ts';
import { readVariables } from '../guess/environment.ts';
import type { Variable } from '../model.ts';

/** The id of the store that `init` proposes for PostgreSQL. */
export const POSTGRES_STORE = 'db';
/** A build has no database, but some programs do not load without a URL. */
export const BUILD_URL = 'postgres://only-for-the-build.invalid/none';

export type LoginPart = 'url' | 'host' | 'port' | 'user' | 'password' | 'database';
export const LOGIN_PARTS = ['host', 'port', 'user', 'password', 'database'] as const;

const PREFIX = '(?:(?:DB|DATABASE|POSTGRES(?:QL)?|SQL)_|PG_?)';
const NAMES: readonly (readonly [LoginPart, RegExp])[] = [
  ['url', new RegExp(`^(?:(?:SQLALCHEMY_)?${PREFIX}(?:UR[LI]|DSN|CONNECTION_STRING)|DSN)$`)],
  ['host', new RegExp(`^${PREFIX}(?:HOST(?:NAME)?|SERVER)$`)],
  ['port', new RegExp(`^${PREFIX}PORT$`)],
  ['user', new RegExp(`^${PREFIX}USER(?:NAME)?$`)],
  ['password', new RegExp(`^${PREFIX}PASS(?:WORD|WD)?$`)],
  ['database', new RegExp(`^${PREFIX}(?:DATABASE|DB|(?:DB)?NAME)$`)],
];
/** Libraries for settings read variables in ways of their own. */
const USUAL_URL = /\bDATABASE_URL\b|^\s+database_url\s*:/m;
/** Without an address, these drivers read libpq's variables. */
const NO_ADDRESS = /\bnew (?:pg\.)?Pool\(\s*\)|\bpostgres\(\s*\)|\bpgx(?:pool)?\.(?:New|Connect)\(.*,\s*""\)/;

/** The part of a login that a variable holds, by its name. */
export const loginPartOf = (name: string): LoginPart | null => NAMES.find(([, names]) => names.test(name))?.[0] ?? null;

export const loginSlot = (part: LoginPart): string => `{state-${part}:${POSTGRES_STORE}}`;

export const login = (name: string, part: LoginPart, why: string): Variable => ({ name, value: loginSlot(part), why });

/** The variable that libpq, node-postgres and pgx read if the program leaves that part out. */
export const libpqLogin = (part: LoginPart): Variable =>
  login(`PG${part.toUpperCase()}`, part, 'its PostgreSQL driver reads it');

/** The variables from which the sources take a login. Empty if Idunn could not give the program one. */
export function loginsOf(facts: Facts): readonly Variable[] {
  const read = readVariables(facts, false).flatMap(({ name, where }) => {
    const part = loginPartOf(name);
    return part === null ? [] : [login(name, part, `read in ${where}`)];
  });
  const has = (part: LoginPart): boolean => read.some(({ value }) => value === loginSlot(part));
  if (has('url')) return read;
  if (LOGIN_PARTS.every((part) => part === 'port' || has(part)))
    return has('port') ? read : [...read, libpqLogin('port')];
  const usual = evidence(sources(facts), USUAL_URL);
  if (usual !== null) return [login('DATABASE_URL', 'url', `named in ${usual.where}`)];
  return evidence(sources(facts), NO_ADDRESS) === null ? [] : LOGIN_PARTS.map(libpqLogin);
}
