import { declaredOf } from '../../declared/index.ts';
import type { Facts } from '../../facts.ts';
import type { Wishes } from '../../model.ts';
import { ASKED, type FoundDatabase, postgresSign } from '../../postgres/database.ts';
import { LOGIN_PARTS, type LoginPart, libpqLogin, login } from '../../postgres/logins.ts';
import { type DjangoSetting, type DjangoSettings, settingOf, valuesAfter, variableOf } from './settings.ts';

export const ENGINE = /["']ENGINE["']\s*[:\]]\s*=?\s*/g;
export const BY_URL = /\bdj_database_url\.(?:config|parse)\(|\benv\.(?:db|db_url|dj_db_url)\(/g;
/** Matches settings that parse DATABASE_URL themselves. */
const BY_HAND = /\burlparse\((?=.*\bDATABASE_URL\b)/gi;
/** Matches settings that switch from SQLite to the URL's database as soon as the URL is set. */
const PREFERS_URL = /\bif\b.*\bdatabase_url\b|\bDATABASES\[["']default["']\]\.update\(|^DATABASES\[/im;
/** A host name or address that is not the developer's own machine. */
const REMOTE_HOST = /^["'](?!127\.0\.0\.1["'])[\w-]+\./;

export interface DjangoDatabase extends FoundDatabase {
  /** Lines of Python that override the hard-coded parts of the login in the settings. */
  readonly lines: readonly string[];
}

const keyOf = (part: LoginPart): string => (part === 'database' ? 'NAME' : part.toUpperCase());
const fromEnvironment = (parts: readonly LoginPart[]): string =>
  parts.map((part) => `${keyOf(part)}=os.environ['${libpqLogin(part).name}']`).join(', ');
/**
 * Returns Python that reads one part of the login from a variable. If the binding has `own_database`, that variable is
 * unset, and the project's value is used.
 */
const unlessUnset = (part: LoginPart): string =>
  `${keyOf(part)}=os.environ.get('${libpqLogin(part).name}', DATABASES['default'].get('${keyOf(part)}'))`;

/** The PostgreSQL database of the settings, if Idunn can give Django its login. */
export function djangoDatabase(facts: Facts, settings: DjangoSettings, wishes: Wishes): DjangoDatabase | null {
  if (wishes.postgres === false) return null;
  const database = fromSettings(facts, settings) ?? (wishes.postgres === true ? forcedPostgres(settings) : null);
  // An image uses the project's settings unchanged, so a login that needs added lines cannot work there.
  return wishes.builder === 'dockerfile' && database?.lines.length !== 0 ? null : database;
}

function fromSettings(facts: Facts, settings: DjangoSettings): DjangoDatabase | null {
  const { files } = settings;
  const engines = valuesAfter(files, ENGINE);
  // The module for production may replace the databases of the module that it imports.
  const last = settingOf(settings, 'DATABASES');
  const applying = engines.filter(({ file }) => last === null || file === last.file);
  const hasOtherEngine = applying.some(({ value }) => !value.includes('postg'));

  const isDeclared = declaredOf(facts).servers.some(({ value }) => value === 'postgres');
  const byUrl = valuesAfter(files, BY_URL).at(-1) ?? (isDeclared ? valuesAfter(files, BY_HAND)[0] : undefined);
  const sign = postgresSign(facts);
  if (byUrl !== undefined && sign !== null && (!hasOtherEngine || files.some(({ text }) => PREFERS_URL.test(text)))) {
    const name = /["']([A-Z_]*_URL)["']/.exec(`${byUrl.value} ${last?.value}`)?.[1] ?? 'DATABASE_URL';
    return { ...sign, variables: [login(name, 'url', `read in ${byUrl.where}`)], lines: [] };
  }

  const [engine, second] = applying;
  if (engine === undefined || second !== undefined || hasOtherEngine || last === null) return null;
  if (REMOTE_HOST.test(loginSetting(settings, last, 'host')?.value ?? '')) return null;
  const parts = LOGIN_PARTS.map((part) => {
    const entry = loginSetting(settings, last, part);
    const name = variableOf(entry);
    const isFixed = name === null && !/^(?:''|"")?$/.test(entry?.value ?? '');
    return { part, isFixed, variable: name === null ? libpqLogin(part) : login(name, part, `read in ${last.where}`) };
  });
  const fixed = parts.filter(({ isFixed }) => isFixed).map(({ part }) => part);
  return {
    because: `${engine.where} names it`,
    variables: parts.map(({ variable }) => variable),
    lines: fixed.length === 0 ? [] : [`DATABASES['default'].update(${fixed.map(unlessUnset).join(', ')})`],
  };
}

/** Finds one part of the login in DATABASES. If its value names another setting, returns that setting. */
function loginSetting(settings: DjangoSettings, { file, value }: DjangoSetting, part: LoginPart): DjangoSetting | null {
  const [entry = null] = valuesAfter([{ path: file, text: value }], new RegExp(`["']${keyOf(part)}["']\\s*:\\s*`, 'g'));
  return (entry !== null && /^[A-Z_]+$/.test(entry.value) ? settingOf(settings, entry.value) : null) ?? entry;
}

function forcedPostgres({ files }: DjangoSettings): DjangoDatabase {
  const url = valuesAfter(files, BY_URL).length === 0 ? [] : [login('DATABASE_URL', 'url', ASKED)];
  const line = `DATABASES['default'] = dict(ENGINE='django.db.backends.postgresql', ${fromEnvironment(LOGIN_PARTS)})`;
  return { because: ASKED, variables: [...url, ...LOGIN_PARTS.map(libpqLogin)], lines: [line] };
}
