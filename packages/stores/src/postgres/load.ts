import { randomBytes } from 'node:crypto';
import type { StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { joinRole } from './administration.ts';
import { identifier, inSession, literal } from './connection.ts';
import { untrustedIn } from './extensions.ts';
import { type Dump, fillDatabase } from './loading/fill.ts';
import { openDumpFile, sqlOf } from './loading/formats.ts';
import { type Outline, outlineOf } from './loading/outline.ts';
import { readable, statementsOf } from './loading/script.ts';
import { databaseOf } from './names.ts';
import type { Session } from './port.ts';
import { findPrograms, installedPrograms, majorOf, type Programs } from './programs.ts';
import { openPublicSchema } from './provision.ts';
import { passwordClause } from './roles.ts';
import { createLike } from './side-databases.ts';
import { formatUrl, loginUrl, parseUrl, withUserSuffix } from './url.ts';

export interface DatabaseLoad {
  readonly state: StateContract;
  /** The name of the new database, and of the role that loads it. */
  readonly name: string;
  /** A dump in a format that `openDumpFile` knows. With `null` the database stays empty. */
  readonly file: string | null;
  readonly signal: AbortSignal;
}

/**
 * Creates a database beside the state's, and loads a dump into it. Returns warnings, and throws if a statement fails.
 * Loading runs the dump's functions, so a role does it that has only the owner's privileges, and not Idunn's.
 */
export async function loadDatabase(adminUrl: string, request: DatabaseLoad): Promise<Outcome<readonly string[]>> {
  const { state, name, file, signal } = request;
  const owner = databaseOf(state);
  const dump = file === null ? null : await openDump(file, owner, await inSession(adminUrl, majorOf));
  if (dump?.ok === false) return dump;

  const template = await templateFor(adminUrl, dump?.value.outline.extensions ?? []);
  const { settings, differences, isFirst } = await inSession(adminUrl, async (session) => ({
    differences: await createWithLocale(session, request, template, dump?.value.outline),
    settings: await withUserSuffix({ ...parseUrl(adminUrl), dbname: name }, session),
    isFirst: (await session.query('SELECT FROM pg_database WHERE datname = $1', [owner])).length === 0,
  }));
  const admin = formatUrl(settings);
  await openPublicSchema(admin, owner);
  if (dump === null) return ok([`The backup holds no database, so ${owner} begins empty.`]);

  const role = identifier(name);
  const password = randomBytes(24).toString('hex');
  await inSession(adminUrl, async (session) =>
    session.query(`CREATE ROLE ${role} LOGIN ${await passwordClause(session, password)} IN ROLE ${identifier(owner)};
      DO ${literal(`BEGIN ${joinRole(name)} END`)}; ALTER ROLE ${role} SET role = ${identifier(owner)}`),
  );
  const loader = loginUrl(settings, { user: name, password, dbname: name });
  // Only a state's first database takes its privileges from the dump. A later one inherits those of the one it
  // replaces.
  const filled = await fillDatabase(dump.value, { database: name, owner, loader, admin, takesAccess: isFirst, signal });
  if (!filled.ok) return filled;
  await inSession(adminUrl, (session) => session.query(`DROP ROLE ${role}`));
  return ok([...differences, ...filled.value.warnings]);
}

/** Chooses `template1` if it may hold one of the extensions. A superuser gives them to new databases that way. */
async function templateFor(adminUrl: string, extensions: readonly string[]): Promise<'template0' | 'template1'> {
  if (extensions.length === 0) return 'template0';
  const inTemplate = await untrustedIn(formatUrl({ ...parseUrl(adminUrl), dbname: 'template1' }));
  return inTemplate === null || extensions.some((extension) => inTemplate.includes(extension))
    ? 'template1'
    : 'template0';
}

/** Reads an archive with the oldest `pg_restore` that fits both the server and its format. Throws if it is damaged. */
export async function openDump(path: string, owner: string, reader: number | Programs): Promise<Outcome<Dump>> {
  const file = await openDumpFile(path);
  if (file === null) throw new Error('it is neither SQL nor an archive of pg_dump');
  if (!file.isArchive) {
    const statements = () => statementsOf(file.open());
    const outline = await outlineOf(statements(), owner);
    if (!outline.hasTables) throw new Error('its SQL creates no table');
    return ok({ outline, statements });
  }

  const isGiven = typeof reader !== 'number';
  const installed = isGiven ? [reader] : (await installedPrograms('client')).filter(({ major }) => major >= reader);
  for (const programs of installed) {
    try {
      const outline = await outlineOf(statementsOf(sqlOf(file, programs, '--schema-only')), owner);
      return ok({ outline, statements: () => statementsOf(sqlOf(file, programs)) });
    } catch (error) {
      if (!messageOf(error).includes('unsupported version')) throw error;
    }
  }

  const clientPrograms = await findPrograms(isGiven ? reader.major : reader, 'client');
  if (!clientPrograms.ok) return clientPrograms;
  const reason = `A newer pg_dump wrote the dump, and this machine has only PostgreSQL ${installed.at(-1)?.major}.`;
  const remedy = 'Install the client of that pg_dump’s version, such as postgresql-client-18, or dump as plain SQL.';
  return refused(refusal('postgres-programs-missing', reason, { remedy }));
}

const LOCALE_QUERY = `SELECT pg_encoding_to_char(encoding) AS encoding, datcollate AS collation, datctype AS ctype,
  coalesce(to_jsonb(d)->>'datlocale', to_jsonb(d)->>'daticulocale') AS provided
  FROM pg_database d WHERE datname = $1`;

/** Creates the database with the dump's encoding and locale if the server can, and otherwise names the difference. */
async function createWithLocale(
  session: Session,
  { state, name }: DatabaseLoad,
  template: 'template0' | 'template1',
  outline: Outline | undefined,
): Promise<readonly string[]> {
  const { LOCALE_PROVIDER, ...origin } = outline?.origin ?? {};
  // PostgreSQL 14 has no locale providers. Later versions use the template's provider unless the statement names one.
  const provider = (await majorOf(session)) < 15 ? [] : [`LOCALE_PROVIDER ${LOCALE_PROVIDER ?? 'libc'}`];
  const options = [...provider, ...Object.entries(origin).map((pair) => pair.join(' '))].join(' ');
  const isRecorded = 'ENCODING' in origin;
  const createWithDefaults = (): Promise<void> => createLike(session, state, name, template);
  await (isRecorded
    ? createLike(session, state, name, template, readable(options)).catch(createWithDefaults)
    : createWithDefaults());

  const [created] = await session.query<Record<string, string | null>>(LOCALE_QUERY, [name]);
  if (outline === undefined || created === undefined) return [];
  const { ENCODING, LOCALE, LC_COLLATE = LOCALE, LC_CTYPE = LOCALE, ICU_LOCALE, BUILTIN_LOCALE } = origin;
  const dumpedLocale = describeLocale(ENCODING, LC_COLLATE, LC_CTYPE, ICU_LOCALE ?? BUILTIN_LOCALE);
  const createdLocale = describeLocale(
    created['encoding'],
    created['collation'],
    created['ctype'],
    created['provided'],
  );
  if (!isRecorded) {
    return [
      'The dump records no locale, time zone or search path, ' +
        `so the database has ${createdLocale} and this server’s settings. ` +
        'pg_dump -Fc would keep them.',
    ];
  }
  if (dumpedLocale === createdLocale) return [];
  const cause = template === 'template1' ? 'Its extensions come with the locale of template1' : 'This server lacks it';
  return [
    `The database had the encoding and locale ${dumpedLocale}. ${cause}, so it now has ${createdLocale}, ` +
      'and may sort text and compare case differently.',
  ];
}

/** Joins an encoding and locales for a message, with one spelling of UTF-8 and without repeats. */
function describeLocale(...parts: readonly (string | null | undefined)[]): string {
  const names = parts.flatMap((part) => part?.replaceAll("'", '').replace(/\.utf-?8/i, '.UTF-8') ?? []);
  return [...new Set(names)].join(', ');
}
