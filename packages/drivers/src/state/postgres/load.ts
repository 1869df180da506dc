import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { contentsOf } from '@idunn/ladder/postgres';
import type { StateContract } from '@idunn/release';
import { joinRole } from './administration.ts';
import { identifier, inSession, literal } from './connection.ts';
import { loadDump } from './dump.ts';
import { withoutExtension } from './extensions.ts';
import { databaseOf } from './names.ts';
import { findPrograms, installedPrograms, majorOf, type Programs } from './programs.ts';
import { openPublicSchema } from './provision.ts';
import { passwordClause } from './roles.ts';
import { createLike } from './side-databases.ts';
import { formatUrl, loginUrl, parseUrl, withUserSuffix } from './url.ts';

export interface DatabaseLoad {
  readonly state: StateContract;
  /** The name of the new database, and of the role that loads it. */
  readonly name: string;
  /** A dump in the custom format. With `null` the database stays empty. */
  readonly file: string | null;
  readonly signal: AbortSignal;
}

interface Dump {
  readonly file: string;
  readonly programs: Programs;
  readonly contents: readonly string[];
}

/** Hosted servers add these to every database. They hold no data, and only a superuser can create them. */
const PROVIDERS_OWN = /^(?:EXTENSION - pg_stat_statements |(?:COMMENT - )?EVENT TRIGGER )/;
const SCHEMAS = 'SELECT nspname AS name FROM pg_namespace';
const isSchema = (entry: string): boolean => entry.startsWith('SCHEMA ');
const isExtension = (entry: string): boolean => entry.startsWith('EXTENSION ') && !PROVIDERS_OWN.test(entry);

/**
 * Creates a database beside the state's, and loads a dump into it. Returns warnings, and throws if a statement fails.
 * Loading runs the dump's functions, so a role does it that has only the owner's privileges, and not Idunn's.
 */
export async function loadDatabase(adminUrl: string, request: DatabaseLoad): Promise<Outcome<readonly string[]>> {
  const { state, name, file, signal } = request;
  const dump = file === null ? null : await openDump(file, await inSession(adminUrl, majorOf));
  if (dump?.ok === false) return dump;
  // A superuser gives an extension to new databases by creating it in template1.
  const template = dump?.value.contents.some(isExtension) ? 'template1' : 'template0';
  await inSession(adminUrl, (session) => createLike(session, state, name, template));
  const settings = await inSession(adminUrl, (session) =>
    withUserSuffix({ ...parseUrl(adminUrl), dbname: name }, session),
  );
  await openPublicSchema(formatUrl(settings), databaseOf(state));
  if (dump === null) return ok([`The backup holds no database, so ${databaseOf(state)} begins empty.`]);
  const [role, owner, password] = [identifier(name), identifier(databaseOf(state)), randomBytes(24).toString('hex')];
  await inSession(adminUrl, async (session) =>
    session.query(`CREATE ROLE ${role} LOGIN ${await passwordClause(session, password)} IN ROLE ${owner};
      DO ${literal(`BEGIN ${joinRole(name)} END`)}; ALTER ROLE ${role} SET role = ${owner}`),
  );
  const loader = loginUrl(settings, { user: name, password, dbname: name });
  const loaded = await loadInOrder(dump.value, { loader, admin: formatUrl(settings) }, signal);
  if (!loaded.ok) return loaded;
  await inSession(loader, (session) => session.query('ANALYZE'));
  await inSession(adminUrl, (session) => session.query(`DROP ROLE ${role}`));
  const left = dump.value.contents.filter((entry) => PROVIDERS_OWN.test(entry) && !entry.startsWith('COMMENT'));
  const names = left.map((entry) => entry.replace(/ - (\S+).*/, ' $1')).join(', ');
  return ok(names === '' ? [] : [`Only a superuser can create these, so they were left out: ${names}.`]);
}

/** Finds the oldest `pg_restore` that fits both the server and the dump's format. */
async function openDump(file: string, major: number): Promise<Outcome<Dump>> {
  const installed = (await installedPrograms('client')).filter((one) => one.major >= major);
  for (const programs of installed) {
    try {
      return ok({ file, programs, contents: await contentsOf(join(programs.directory, 'pg_restore'), { file }) });
    } catch (error) {
      if (!messageOf(error).includes('unsupported version')) throw error;
    }
  }
  const found = await findPrograms(major, 'client');
  if (!found.ok) return found;
  const reason = `A newer pg_dump wrote the dump, and this machine has only PostgreSQL ${installed.at(-1)?.major}.`;
  const remedy = 'Install the client of that pg_dump’s version, such as postgresql-client-18, and restore again.';
  return refused(refusal('postgres-programs-missing', reason, { remedy }));
}

async function loadInOrder(
  { file, programs, contents }: Dump,
  { loader, admin }: { readonly loader: string; readonly admin: string },
  signal: AbortSignal,
): Promise<Outcome<null>> {
  const load = (url: string, keeps: (entry: string) => boolean): Promise<void> =>
    loadDump(programs, url, { file, signal, keeps });
  // A provider's template brings schemas of its own.
  const present = await inSession(loader, (session) => session.query<{ name: string }>(SCHEMAS));
  const isPresent = (entry: string): boolean =>
    present.some(({ name }) => entry.startsWith(`SCHEMA - ${name} `) || entry.startsWith(`COMMENT - SCHEMA ${name} `));
  const isNewSchema = (entry: string): boolean => isSchema(entry) && !isPresent(entry);
  if (contents.some(isNewSchema)) await load(loader, isNewSchema);
  for (const extension of contents.filter(isExtension)) {
    const keeps = (entry: string): boolean => entry === extension;
    try {
      // A hosted server lets Idunn's role create extensions that the owner cannot.
      await load(loader, keeps).catch(() => load(admin, keeps));
    } catch (error) {
      const because = /ERROR: +(.*)/.exec(messageOf(error))?.[1] ?? messageOf(error);
      return refused(withoutExtension(extension.split(' ')[2] ?? '', because));
    }
  }
  await load(
    loader,
    (entry) => !isSchema(entry) && !isPresent(entry) && !isExtension(entry) && !PROVIDERS_OWN.test(entry),
  );
  return ok(null);
}
