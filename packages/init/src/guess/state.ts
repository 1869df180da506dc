import { basename, posix } from 'node:path';
import { evidence, type Facts, sources } from '../facts.ts';
import { type Doubt, type Guess, type ProposedArgument, type Store, type Variable } from '../model.ts';
import { isBuilt, isSqliteFile, joined } from '../paths.ts';
import { findDependency } from './dependencies.ts';
import type { ReadVariable } from './environment.ts';
import { DECLARE, serverSigns, sqliteSign } from './state-signs.ts';

/**
 * Matches a quoted path or URL of a database file. Django's backend name and dotted setting keys end the same way, and
 * are excluded.
 */
const DATABASE_FILE = /["'`](?!django\.|\w+\.\w+\.db\b)([^"'`\n]*?[\w-]\.(?:db|sqlite3?))(?:\?[^"'`\n]*)?["'`]/;
/** The code before a path that is relative to its source file's directory. */
const BESIDE_SOURCE = /(?:__dirname|import\.meta\.dirname|dirname\(__file__\)|Path\(__file__\)\.parent)\s*[,/]\s*$/;
/** Matches a directory that is given as a separate option, as in `{ db: 'a.db', dir: './var' }`. */
const DIRECTORY_OPTION = /[{(,]\s*dir(?:ectory)?\s*[:=]/;
/** The prefixes of URLs that name a SQLite file. */
export const SQLITE_URL = /^(?:sqlite(?:\+\w+)?:\/\/\/|(?:jdbc:)?sqlite:(?:\/\/)?|file:)/;

export interface GuessedState {
  readonly stores: readonly Store[];
  readonly guesses: readonly Guess[];
}

/**
 * Guesses the program's stores: each directory that a variable names, as a whole, and otherwise its SQLite file.
 * Everything that it writes there must be inside a store, because a build is rehearsed on a copy of only the stores.
 */
export function guessStores(
  facts: Facts,
  variables: readonly ReadVariable[],
  target: string,
  hasPostgres: boolean,
): readonly Store[] {
  const roots = variables.filter(({ purpose }) => purpose === 'state-root' || purpose === 'state-file');
  const directories = [...new Map(roots.map((one) => [storeIdFor(one), one]))].map(
    ([id, { name, where }]): Store => ({ id, kind: 'files', path: id, guess: `${name} is read in ${where}` }),
  );

  const locator = ['state-path', 'state-url'].flatMap((kind) => variables.filter(({ purpose }) => purpose === kind))[0];
  const url = variables.find(({ purpose }) => purpose === 'state-url');
  // An app with drivers for SQLite and for a server may use SQLite only in development. The URL's default decides.
  const hasServer = serverSigns(facts).some(({ name }) => name !== 'Redis');
  const isReplaced = url !== undefined && (hasPostgres || (hasServer && locator === url && !defaultsToSqlite(url)));
  const isChosen = hasPostgres && serverSigns(facts)[0]?.isDeclared === true;
  const sqlite = isReplaced || isChosen ? null : sqliteSign(facts);
  if (sqlite === null || (locator === undefined && roots.length > 0)) return directories;

  const literal = evidence(sources(facts), DATABASE_FILE);
  const mount = locator === undefined && literal !== null ? placeInTree(facts, literal) : null;
  const path =
    fileName(locator?.fallback) ?? fileName(literal?.match[1]) ?? fileName(untrackedDatabase(facts)) ?? `${target}.db`;
  const id = directories.some((one) => one.id === 'data') ? 'database' : 'data';
  const guess = literal === null ? sqlite : `${sqlite}, and ${literal.where} names the file`;
  return [{ id, kind: 'sqlite', path, ...(mount === null ? {} : { mount }), guess }, ...directories];
}

/** The database file that a variable stands for, from its default or from a name such as `CACHE_DATABASE_PATH`. */
export const fileOf = ({ name, fallback }: ReadVariable): string | null =>
  fileName(fallback) ?? /^([A-Z]+)_(?:DATABASE|DB)_/.exec(name)?.[1]?.toLowerCase().concat('.db') ?? null;

export const defaultsToSqlite = ({ purpose, fallback }: ReadVariable): boolean =>
  purpose === 'state-url' && SQLITE_URL.test(fallback ?? '');

/** Resolves a path from the source within the program's tree. `null` if the path is computed or leads outside. */
function placeInTree(facts: Facts, { where, match }: NonNullable<ReturnType<typeof evidence>>): string | null {
  const before = match.input.slice(match.input.lastIndexOf('\n', match.index) + 1, match.index);
  const written = match[1] ?? '';
  const path = written.replace(SQLITE_URL, '');
  if (path.startsWith('/')) return null;
  if (BESIDE_SOURCE.test(before)) return inTree(posix.join(posix.dirname(where), path));
  if (/[+/]\s*$|(?:join|resolve|Join)\(.*,\s*$/.test(before)) return null;
  if (DIRECTORY_OPTION.test(before + match.input.slice(match.index).split('\n', 1)[0])) return null;
  // Flask-SQLAlchemy resolves a relative URL against the instance folder.
  return inTree(path !== written && findDependency(facts, /^flask-sqlalchemy$/) !== null ? `instance/${path}` : path);
}

/** A plain relative path that stays in the program's tree, normalised; else `null`. */
export function inTree(path: string): string | null {
  const normal = joined(path);
  return /^(?!\.\.?(?:\/|$))[\w.][\w. /-]*$/.test(normal) ? normal : null;
}

/** Whether a store at that directory would hide committed or built files. */
export const holdsFiles = ({ tracked }: Facts, directory: string): boolean =>
  directory === '.' ||
  isBuilt(directory) ||
  tracked.some((one) => one.startsWith(`${directory}/`) && !/\/(?:\.\w+|README[.\w]*)$/.test(one));

const untrackedDatabase = ({ untracked }: Facts): string | null =>
  untracked.find((path) => isSqliteFile(path) && !/(?:development|test)[\w-]*\.\w+$/.test(path)) ?? null;

/** Warns that a database in the working copy or the repository is not copied into the service's state. */
export function existingData(facts: Facts, stores: readonly Store[]): readonly Doubt[] {
  const file = untrackedDatabase(facts) ?? facts.tracked.find((path) => stores.some(({ mount }) => mount === path));
  return file === undefined ? [] : [{ ...existingDataDoubt(file, stores), about: { unsettled: file } }];
}

function existingDataDoubt(file: string, stores: readonly Store[]): Doubt {
  const database = stores.find(({ kind }) => kind === 'sqlite');
  if (stores.length === 0) {
    return { what: `${file} looks like persistent data of an unknown kind`, remedy: DECLARE };
  }
  const place = database?.path ?? `${stores[0]?.path}/${basename(file)}`;
  return {
    what: `${file} may be its existing data`,
    remedy: `Stop the program and copy it to the state’s directory as ${place} before the first idunn up.`,
  };
}

/** The value that tells the program where its state is. `null` if the variable refers to no store. */
export function placeOfState(variable: ReadVariable, stores: readonly Store[]): ProposedArgument | null {
  const { name, purpose, fallback, where } = variable;
  const databases = stores.filter(({ kind }) => kind === 'sqlite');
  const database = databases.find(({ path }) => path === fileOf(variable)) ?? databases[0];
  const [first] = stores;
  if (first === undefined || !purpose.startsWith('state-')) return null;
  if (purpose === 'state-path') return database === undefined ? null : { slot: `state-path:${database.id}` };
  if (purpose === 'state-url') {
    const before = SQLITE_URL.exec(fallback ?? '')?.[0] ?? (where.includes('.py') ? 'sqlite:///' : 'file:');
    return database === undefined ? null : `${before}{state-path:${database.id}}`;
  }

  const directories = stores.filter(({ kind }) => kind === 'files');
  const store = directories.find(({ id }) => id === storeIdFor({ name })) ?? directories[0];
  if (purpose === 'state-file') return `{state-path:${(store ?? first).id}}/${basename(fallback ?? '') || 'data'}`;
  return { slot: store === undefined ? 'state-root' : `state-path:${store.id}` };
}

/** The id of the store whose path a variable holds. */
export const storeNamedBy = ({ value }: Variable): string | undefined =>
  /state-path:([a-z0-9-]+)/.exec(typeof value === 'string' ? value : value.slot)?.[1];

/** Derives a store's id from a variable's name: `UPLOADS_DIR` gives `uploads`. */
const storeIdFor = ({ name }: Pick<ReadVariable, 'name'>): string =>
  /(DATA|STATE|STORAGE|STORE|UPLOADS?|HOME)[A-Z_]*$/.exec(name.toUpperCase())?.[1]?.toLowerCase() ?? 'data';

/** The file name of a path, if it is a valid database name. A variable's default may be anything. */
const fileName = (path: string | null | undefined): string | null => {
  const name = basename(path ?? '');
  return /^[\w][\w.-]*\.(?:db|sqlite3?|sqlite)$/.test(name) ? name : null;
};
