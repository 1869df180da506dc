import type { DatabaseAccess } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { identifier, inSession, literal } from '../connection.ts';
import { databaseOf } from '../names.ts';
import type { Session } from '../port.ts';
import { installedPrograms } from '../programs.ts';
import type { DatabaseDeps, SourceDatabase } from './source.ts';
import { randomPassword, type TemporaryServer } from './temporary-server.ts';

export interface EmptyDatabase {
  /** A login that is no superuser and acts as the owner, as on the live server. */
  readonly url: string;
  readonly warnings: readonly string[];
  /** The administrator's extensions that this machine lacks. Most are a provider's, which no program uses. */
  readonly absentExtensions: readonly string[];
}

type Template = Pick<SourceDatabase, 'database' | 'roles' | 'rights' | 'extensions' | 'encoding' | 'locale' | 'major'>;

/**
 * Provides an empty database for a trial. There may be no live server yet, so it takes the newest version that is
 * installed.
 */
export async function withEmptyDatabase<T>(
  { temporary, path }: DatabaseDeps,
  state: StateContract,
  signal: AbortSignal,
  work: (access: DatabaseAccess) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const programs = (await installedPrograms('server', path)).at(-1);
  const remedy = 'Run idunn add postgres, or install the package postgresql.';
  if (!programs) return refused(refusal('postgres-programs-missing', 'PostgreSQL is not installed here.', { remedy }));
  await using server = await temporary.start(programs, {}, signal, state.isolated);
  const plain = { roles: [], rights: [], extensions: [], encoding: 'UTF8', locale: { datctype: 'C.UTF-8' } };
  const empty = await createDatabase(server, { ...plain, ...programs, database: databaseOf(state) });
  return empty.ok ? await work({ url: empty.value.url.replace(/host=[^&]*&/, ''), socket: server.socket }) : empty;
}

/** Does on a temporary server what Idunn and an administrator did on the live one. */
export async function createDatabase(server: TemporaryServer, source: Template): Promise<Outcome<EmptyDatabase>> {
  const { database, roles, rights, extensions } = source;
  const login = { user: `${database}_rehearsal`, password: randomPassword() };
  const owner = identifier(database);
  const user = identifier(login.user);
  const warnings = await inSession(server.urlOf('postgres'), async (session) => {
    const created = [...new Set([...roles, database, login.user])].map((role) => `CREATE ROLE ${identifier(role)};`);
    await session.query(`${created.join('')} GRANT ${owner} TO ${user};
      ALTER ROLE ${user} LOGIN PASSWORD ${literal(login.password)}; ALTER ROLE ${user} SET role = ${owner}`);
    if (rights.length > 0) await session.query(rights.join(';'));
    return createWithLocale(session, source);
  });
  const absent =
    extensions.length === 0
      ? ok([])
      : await inSession(server.urlOf(database), (session) => addExtensions(session, source));
  if (!absent.ok) return absent;
  const without = absent.value.map((name) => `This machine lacks the extension ${name}, so the copy has none.`);
  return ok({
    url: server.urlOf(database, login),
    warnings: [...warnings, ...without],
    absentExtensions: absent.value,
  });
}

const COPY_SETTINGS = `INSERT INTO pg_db_role_setting SELECT oid, 0, $2::text[] FROM pg_database WHERE datname = $1`;

/**
 * Gives the copy the live database's settings. Call it after the load, which must do without those that only a
 * superuser can make.
 */
export function copySettings(
  server: TemporaryServer,
  { database, databaseSettings }: SourceDatabase,
): Promise<unknown> {
  return inSession(server.urlOf('postgres'), async (session) => {
    await session.query(`ALTER DATABASE ${identifier(database)} RESET ALL`);
    // `ALTER DATABASE` would need each value in the syntax of its setting.
    if (databaseSettings.length > 0) await session.query(COPY_SETTINGS, [database, databaseSettings]);
  });
}

const PROVIDERS: Readonly<Record<string, string>> = { i: 'icu', b: 'builtin' };

/** Creates the database with the live one's locale. Returns a warning if this machine lacks that. */
async function createWithLocale(
  session: Session,
  { database, encoding, locale }: Template,
): Promise<readonly string[]> {
  const { datcollate, datctype, datlocprovider, daticulocale, datlocale = daticulocale } = locale;
  const name = identifier(database);
  const create = (options: string): Promise<unknown> =>
    session.query(`CREATE DATABASE ${name} OWNER ${name} TEMPLATE template0 ENCODING ${literal(encoding)} ${options}`);
  const provider = PROVIDERS[datlocprovider ?? ''];
  const provided = provider && datlocale ? `LOCALE_PROVIDER ${provider} ${provider}_LOCALE ${literal(datlocale)}` : '';
  try {
    await create(`LC_COLLATE ${literal(datcollate ?? 'C')} LC_CTYPE ${literal(datctype ?? 'C')} ${provided}`);
    return [];
  } catch {
    await create(`LC_COLLATE 'C' LC_CTYPE 'C.UTF-8' ${provided}`).catch(() => create(''));
    return [`This machine lacks the locale ${datcollate}, so the copy of the database may sort text differently.`];
  }
}

export const lackingExtension = (name: string, major: number, because: string): Outcome<never> =>
  refused(
    refusal('postgres-programs-missing', `A copy of the database needs the extension ${name}, but ${because}.`, {
      remedy: `Install ${name} for PostgreSQL ${major} on this machine, or drop the extension if nothing uses it.`,
    }),
  );

/**
 * Creates the administrator's extensions, and answers those that this machine lacks. The owner's come with the dump, so
 * that a migration may drop them.
 */
async function addExtensions(
  session: Session,
  { database, extensions, major }: Template,
): Promise<Outcome<readonly string[]>> {
  const owner = identifier(database);
  const available = await session.query<{ name: string }>('SELECT name FROM pg_available_extensions');
  const absent = extensions.filter(({ name }) => !available.some((one) => one.name === name));
  const owners = absent.find(({ isOwners }) => isOwners);
  if (owners !== undefined) return lackingExtension(owners.name, major, 'this machine lacks it');
  for (const extension of extensions.filter(({ isOwners }) => !isOwners)) {
    const { name, schema } = extension;
    const place = identifier(schema);
    try {
      if (schema !== 'pg_catalog') await session.query(`CREATE SCHEMA IF NOT EXISTS ${place} AUTHORIZATION ${owner}`);
      if (absent.includes(extension)) continue;
      await session.query(`CREATE EXTENSION IF NOT EXISTS ${identifier(name)} SCHEMA ${place} CASCADE`);
    } catch (error) {
      return lackingExtension(name, major, `it cannot be created here: ${messageOf(error)}`);
    }
  }
  return ok(absent.map(({ name }) => name));
}
