import type { StateContract } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { hasSqlState, identifier, inSession, NO_PRIVILEGE } from './connection.ts';
import { databaseOf } from './names.ts';
import type { PostgresServers } from './port.ts';
import { SESSION_SETTINGS } from './shared-sessions.ts';
import { formatUrl, parseUrl } from './url.ts';

/** Lists the extensions that need a superuser. A provider's own extension may not even be listed as available. */
const UNTRUSTED = `${SESSION_SETTINGS}; SELECT extname AS name FROM pg_extension WHERE extname NOT IN (
  SELECT name FROM pg_available_extension_versions WHERE installed AND (trusted OR NOT superuser))`;
/** Hosted servers add this one to every database. It holds no data, so a load can go without it. */
export const OPTIONAL = 'pg_stat_statements';

export function withoutExtension(name: string, because: string): Refusal {
  const remedy =
    'Install its package on the server if it is missing, and give it to new databases: ' +
    `sudo -u postgres psql template1 -c 'CREATE EXTENSION ${identifier(name)}'`;
  return refusal('postgres-programs-missing', `The data needs the extension ${name}: ${because}.`, { remedy });
}

/** The extensions of a database that need a superuser. `null` if Idunn cannot look, as into a provider's template. */
export const untrustedIn = (url: string): Promise<readonly string[] | null> =>
  inSession(url, (session) => session.query<{ name: string }>(UNTRUSTED)).then(
    (rows) => rows.map(({ name }) => name),
    () => null,
  );

/** Finds an extension of the state's database that a restore could not create again. `null` if none is known. */
export async function whyExtensionLost(servers: PostgresServers, state: StateContract): Promise<Refusal | null> {
  const admin = await servers.adminUrl(state);
  if (!admin.ok) return null;
  const urlOf = (dbname: string): string => formatUrl({ ...parseUrl(admin.value), dbname });
  const ask = (text: string): Promise<unknown> => inSession(admin.value, (session) => session.query(text));
  for (const name of (await untrustedIn(urlOf(databaseOf(state)))) ?? []) {
    if (name === OPTIONAL || (await untrustedIn(urlOf('template1')))?.includes(name)) continue;
    // Only a trial shows what a hosted server allows.
    const trial = ask(`BEGIN; CREATE EXTENSION IF NOT EXISTS ${identifier(name)} CASCADE; ROLLBACK`);
    const failure: unknown = await trial.catch((error: unknown) => error);
    if (hasSqlState(failure, NO_PRIVILEGE)) return withoutExtension(name, 'only a superuser can create it');
  }
  return null;
}

/** The remedy for a migration whose output shows that it may not create an extension. `null` for any other output. */
export function remedyForExtension(output: string, state: StateContract): string | null {
  const name = /permission denied to create extension "([\w-]+)"/.exec(output)?.[1];
  if (name === undefined) return null;
  return (
    'Have an administrator create it: ' +
    `sudo -u postgres psql ${databaseOf(state)} -c 'CREATE EXTENSION ${identifier(name)}'. ` +
    'Do the same in template1, from which a first deployment and a restore take it. The migration needs IF NOT EXISTS.'
  );
}
