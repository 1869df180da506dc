import type { FoundDatabase } from '../../postgres/database.ts';
import { LOGIN_AND_PLACE, login, loginSlot } from '../../postgres/logins.ts';

/** One database of config/database.yml. A value from the variable NAME is `$NAME`. */
export type DatabaseEntry = readonly [
  name: string,
  Partial<Record<'adapter' | 'database' | 'url' | 'host', string | null | undefined>>,
];

export interface RailsDatabase extends FoundDatabase {
  /** Idunn keeps one database for a service, so each further database of Rails becomes a schema in it. */
  readonly schemas: readonly string[];
}

/** The databases of Solid Cache, Solid Queue and Solid Cable. */
const SOLID = /^(?:cache|queue|cable)$/;
/** A host name or address that is not the developer's own machine. */
const REMOTE_HOST = /^(?!127\.0\.0\.1$)[\w-]+\./;

export const isPostgres = ([, { adapter, url }]: DatabaseEntry): boolean => (adapter ?? url ?? '').startsWith('postg');

/** Rails merges a variable of this name into the entry, unless the entry has a `url`. */
export const urlVariable = ([name, { url }]: DatabaseEntry): string =>
  /^\$(\w+)$/.exec(url ?? '')?.[1] ?? (name === 'primary' ? 'DATABASE_URL' : `${name.toUpperCase()}_DATABASE_URL`);

/**
 * Returns `null` unless Idunn can keep all of these databases. Otherwise the release command would also migrate
 * databases that Idunn does not keep.
 */
export function railsDatabase(
  entries: readonly DatabaseEntry[],
  because: string,
  isAsked: boolean,
): RailsDatabase | null {
  const [primary] = entries;
  const namesFixedServer = ([, { url, host }]: DatabaseEntry) =>
    !/^(?:\$\w+)?$/.test(url ?? '') || (!isAsked && REMOTE_HOST.test(host ?? ''));
  if (primary === undefined || entries.some(namesFixedServer)) return null;
  const further = entries.filter((entry) => urlVariable(entry) !== urlVariable(primary));
  const sharesPrimary = ([, { database, url }]: DatabaseEntry) => database === primary[1].database && !url;
  const separate = further.filter((entry) => !sharesPrimary(entry));
  if (!separate.every(([name]) => SOLID.test(name))) return null;
  return {
    because,
    schemas: separate.map(([name]) => name),
    variables: [
      ...[primary, ...further.filter(sharesPrimary)].map((entry) => ({
        ...login(urlVariable(entry), 'url', `its database ${entry[0]}`),
        // A URL's scheme overrides the adapter, so PostGIS needs its own scheme.
        ...(entry[1].adapter === 'postgis' && {
          value: `postgis://${LOGIN_AND_PLACE}?sslmode=${loginSlot('sslmode')}`,
        }),
      })),
      ...separate.map((entry) => ({
        name: urlVariable(entry),
        value: `${loginSlot('url')}?schema_search_path=${entry[0]}`,
        why: `its database ${entry[0]}, as a schema of the same database`,
      })),
    ],
  };
}

/**
 * The release command. `db:prepare` creates no schemas, so an action that creates them is added to the task. Rake runs
 * that action before Rails' own, because it is defined first.
 */
export function prepareCommand(schemas: readonly string[]): readonly string[] {
  if (schemas.length === 0) return ['rails', 'db:prepare'];
  const create = schemas.map((name) => `CREATE SCHEMA IF NOT EXISTS ${name}`).join('; ');
  const action = `ActiveRecord::Base.connection.execute('${create}')`;
  const task = `Rake::Task.define_task('db:prepare' => :environment) { ${action} }`;
  return ['ruby', 'bin/rake', '--execute-continue', task, 'db:prepare'];
}
