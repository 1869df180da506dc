import { inSession } from '../connection.ts';
import type { DatabaseCopy } from './copy.ts';

/** Lists the settings of roles, except Idunn's own, which makes a login act as the owner. */
const ROLE_SETTINGS = `SELECT DISTINCT split_part(setting, '=', 1) AS name
  FROM pg_db_role_setting, unnest(setconfig) setting WHERE setrole <> 0 AND setting !~ '^role=' ORDER BY 1`;

/** Warns of what a migration seems to achieve on the copy, and does not achieve on the live database. */
export async function silentDifferences({ source, superuserUrl }: DatabaseCopy): Promise<readonly string[]> {
  const settings = await inSession(superuserUrl, (session) => session.query<{ name: string }>(ROLE_SETTINGS));
  return [
    ...source.invalidIndexes.map(
      (name) =>
        `The index ${name} is invalid, as after a failed CREATE INDEX CONCURRENTLY, and IF NOT EXISTS skips it. ` +
        `Run REINDEX INDEX CONCURRENTLY ${name} by idunn postgres shell --with-lease.`,
    ),
    ...settings.map(
      ({ name }) =>
        `ALTER ROLE … SET ${name} has no effect, because each version logs in as a new role. ` +
        `Use ALTER DATABASE … SET ${name}.`,
    ),
  ];
}
