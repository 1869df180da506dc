import { basename, posix } from 'node:path';
import { anyOf, evidence, type Facts, placeOf, type SourceText, sources } from '../facts.ts';
import { withStore } from '../frameworks/settings-state.ts';
import { type Doubt, type Guess, type ProposedArgument, type Store, suspicion, type Variable } from '../model.ts';
import { findDependency } from './dependencies.ts';
import type { ReadVariable } from './environment.ts';
import { manifestOf } from './manifest.ts';
import { DECLARE, serverDoubt, serverSigns, sqliteSign, unplacedState, unseen, uploadDoubts } from './state-signs.ts';

/** A quoted path or URL of a database file. Django's engine name has the same suffix, and is excluded. */
const DATABASE_FILE = /["'`](?!django\.)([^"'`\n]*?[\w-]\.(?:db|sqlite3?))(?:\?[^"'`\n]*)?["'`]/;
/** The code before a path that is relative to its source file's directory. */
const BESIDE_SOURCE = /(?:__dirname|import\.meta\.dirname|dirname\(__file__\)|Path\(__file__\)\.parent)\s*[,/]\s*$/;
/** The directory as a separate option: `{ db: 'a.db', dir: './var' }`. */
const DIRECTORY_OPTION = /[{(,]\s*dir(?:ectory)?\s*[:=]\s*(?:["'`]([^"'`$]+)["'`])?/;
/** The prefixes of URLs that name a SQLite file. */
const SQLITE_URL = /^(?:sqlite(?:\+\w+)?:\/\/\/|(?:jdbc:)?sqlite:(?:\/\/)?|file:)/;

/** Writes to a path that the program computes. */
const WRITES_SOMEWHERE = anyOf(
  /\b(?:(?:write|append)File|createWriteStream)(?:Sync)?\(|\b(?:Bun\.write|Deno\.write\w*|shelve\.open)\(/,
  /\bopen\(.*["'][wax][b+]*["']|\.write_(?:text|bytes)\(|\bos\.(?:Create|WriteFile|OpenFile)\(/,
);

/** Writes to a literal path below the program's working directory. */
const WRITES = anyOf(
  /\b(?:(?:write|append)File|createWriteStream)(?:Sync)?\(\s*["'`]((?![/"'`$])[^"'`]+)["'`]/,
  /\bopen\(\s*["'](?![/"'])([^"']+)["']\s*,\s*["'][wax]/,
);

export interface GuessedState {
  readonly stores: readonly Store[];
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

/**
 * Guesses the program's stores: each directory that a variable names, as a whole, and otherwise its SQLite file.
 * Everything that it writes there must be inside a store, because a build is rehearsed on a copy of only the stores.
 */
export function guessStores(
  facts: Facts,
  variables: readonly ReadVariable[],
  target: string,
  hasPostgres = false,
): GuessedState {
  const roots = variables.filter(({ purpose }) => purpose === 'state-root' || purpose === 'state-file');
  const directories = [...new Map(roots.map((one) => [directoryOf(one), one])).entries()];
  const named = variables.find(({ purpose }) => purpose === 'state-path' || purpose === 'state-url');
  const servers = serverSigns(facts);
  // With drivers for both, SQLite may be for development only. The variable's default decides.
  const prefersServer = servers.some(({ name }) => name !== 'Redis') && named?.purpose === 'state-url';
  const isReplaced = hasPostgres ? named?.purpose === 'state-url' : prefersServer && !defaultsToSqlite(named);
  const sqlite = isReplaced ? null : sqliteSign(facts);
  const stores: Store[] = directories.map(([id]) => ({ id, kind: 'files', path: id }));
  const guesses: Guess[] = directories.map(([id, { name, where }]) =>
    suspicion(`all that it keeps in ${name} is state, in ${id}/`, `read in ${where}`),
  );
  const doubts = [...servers.map(serverDoubt), ...(directories.length === 0 ? uploadDoubts(facts) : [])];
  if (sqlite !== null && (named !== undefined || roots.length === 0)) {
    const literals = databaseFiles(facts);
    const [literal = null] = literals;
    const mount = named === undefined ? (literal?.mount ?? null) : null;
    const path = fileName(named?.fallback) ?? fileName(literal?.written) ?? fileName(lyingIn(facts)) ?? `${target}.db`;
    const id = stores.some((one) => one.id === 'data') ? 'database' : 'data';
    stores.unshift({ id, kind: 'sqlite', path, ...(mount === null ? {} : { mount }) });
    // A further database that is committed is read-only data, and a store would hide it.
    const isData = (file: string | null): boolean => facts.tracked.includes(file ?? '');
    const further = mount === null ? [] : literals.filter((one) => one.mount !== mount && !isData(one.mount));
    guesses.unshift(
      suspicion(
        further.some((one) => one.mount !== null)
          ? `the SQLite file ${mount} is state, and is kept across deployments`
          : `its state is one SQLite file, ${mount ?? path}`,
        `${sqlite}${literal === null ? '' : `, ${literal.where} names the file`}`,
      ),
    );
    for (const { mount: other, where } of further) {
      if (other === null) continue;
      const store = { kind: 'sqlite', path: basename(other), mount: other } as const;
      withStore({ stores, guesses }, store, `${where} names it`);
    }
  }
  doubts.push(...existingData(facts, stores));
  if (stores.length > 0) return { stores, guesses, doubts };
  doubts.push(...(servers.length === 0 && !hasPostgres ? unplacedState(facts) : []), ...doubtsOfWrites(facts));
  if (doubts.length > 0 || hasPostgres) return { stores, guesses, doubts };
  const why = unseen(facts);
  if (why !== null) {
    const remedy = 'If it keeps something, declare that with --state files:DIRECTORY or --state sqlite:FILE.';
    return { stores, guesses, doubts: [{ what: `no state was found, but ${why}`, remedy }] };
  }
  const because = 'no source opens a database or writes a file, and none of its packages does';
  return { stores, guesses: [suspicion('it keeps no state', because)], doubts };
}

export const defaultsToSqlite = ({ purpose, fallback }: ReadVariable): boolean =>
  purpose === 'state-url' && SQLITE_URL.test(fallback ?? '');

/** Every database file that a source names. */
const databaseFiles = (facts: Facts) =>
  sources(facts).flatMap(({ path, text }) =>
    [...text.matchAll(new RegExp(DATABASE_FILE, 'g'))].map((match) => {
      const where = placeOf(path, text, match.index);
      return { where, written: match[1], mount: placeInTree(facts, { where, match }) };
    }),
  );

/** Resolves a path from the source within the program's tree. `null` if the path is computed or leads outside. */
function placeInTree(facts: Facts, { where, match }: NonNullable<ReturnType<typeof evidence>>): string | null {
  const before = match.input.slice(match.input.lastIndexOf('\n', match.index) + 1, match.index);
  const written = match[1] ?? '';
  const path = written.replace(SQLITE_URL, '');
  if (path.startsWith('/')) return null;
  if (BESIDE_SOURCE.test(before)) return inTree(posix.join(posix.dirname(where), path));
  if (/[+/]\s*$|(?:join|resolve|Join)\(.*,\s*$/.test(before)) return null;
  const beside = DIRECTORY_OPTION.exec(before + match.input.slice(match.index).split('\n', 1)[0]);
  if (beside !== null) return beside[1] === undefined ? null : inTree(posix.join(beside[1], path));
  // Flask-SQLAlchemy resolves a relative URL against the instance folder.
  return inTree(path !== written && findDependency(facts, /^flask-sqlalchemy$/) !== null ? `instance/${path}` : path);
}

/** A plain relative path that stays in the program's tree, normalised; else `null`. */
export function inTree(path: string): string | null {
  const normal = posix.normalize(path).replace(/\/$/, '');
  return /^(?!\.\.?(?:\/|$))[\w.][\w. /-]*$/.test(normal) ? normal : null;
}

const lyingIn = ({ untracked }: Facts): string | null =>
  untracked.find((path) => /\.(?:db|sqlite3?)$/.test(path) && !/(?:development|test)[\w-]*\.\w+$/.test(path)) ?? null;

/** Warns that a database in the working copy or the repository is not copied into the service's state. */
export function existingData(facts: Facts, stores: readonly Store[]): readonly Doubt[] {
  const lying = lyingIn(facts) ?? facts.tracked.find((path) => stores.some(({ mount }) => mount === path));
  return lying === undefined ? [] : [doubtOf(lying, stores)];
}

/** Doubts about file writes in a program for which no state was found. */
function doubtsOfWrites(facts: Facts): readonly Doubt[] {
  const running = sources(facts).filter(isNotOfBuild(facts));
  const written = evidence(running, WRITES);
  if (written !== null) return [lost(written)];
  const somewhere = evidence(running, WRITES_SOMEWHERE);
  if (somewhere === null) return [];
  const what = `${somewhere.where} writes a file, and it is not known whether that must be kept`;
  return [{ what, remedy: 'If it must, say where with --state files:DIRECTORY; else the next deployment loses it.' }];
}

/** A file that only the `build` script names, and `start` does not, writes before the release is sealed. */
export function isNotOfBuild(facts: Facts): (source: SourceText) => boolean {
  const { build, start } = manifestOf(facts)?.scripts ?? {};
  const wordsOf = (script: unknown) => (typeof script === 'string' ? script.split(/[\s;&|"']+(?:\.\/)?/) : []);
  const [built, started] = [wordsOf(build), wordsOf(start)];
  return ({ path }) => !built.includes(path) || started.includes(path);
}

const lost = ({ where, match }: NonNullable<ReturnType<typeof evidence>>): Doubt => ({
  what: `${where} writes ${match[1] ?? match[2]} into the read-only release, where nothing can be kept`,
  remedy: 'Let it take the directory from a variable such as DATA_DIR, commit it, and run idunn init again.',
});

function doubtOf(lying: string, stores: readonly Store[]): Doubt {
  const database = stores.find(({ kind }) => kind === 'sqlite');
  if (stores.length === 0) {
    return { what: `${lying} looks like persistent data of an unknown kind`, remedy: DECLARE };
  }
  const place = database?.path ?? `${stores[0]?.path}/${basename(lying)}`;
  return {
    what: `${lying} may be its existing data`,
    remedy: `Stop the program and copy it to the state’s directory as ${place} before the first idunn up.`,
  };
}

/** The value that tells the program where its state is. `null` if the variable refers to no store. */
export function placeOfState(
  { name, purpose, fallback, where }: ReadVariable,
  stores: readonly Store[],
): ProposedArgument | null {
  const database = stores.find(({ kind }) => kind === 'sqlite');
  const [first] = stores;
  if (first === undefined) return null;
  if (purpose === 'state-path') {
    // If the database file has a fixed path, a bare word is the name of a database on a server.
    const isName = database === undefined ? name.endsWith('_NAME') : database.mount && /^[\w-]+$/.test(fallback ?? '');
    return isName ? null : { slot: `state-path:${(database ?? first).id}` };
  }
  if (purpose === 'state-url') {
    const before = SQLITE_URL.exec(fallback ?? '')?.[0] ?? (where.includes('.py') ? 'sqlite:///' : 'file:');
    return database === undefined ? null : `${before}{state-path:${database.id}}`;
  }
  const directories = stores.filter(({ kind }) => kind === 'files');
  const own = directories.find(({ id }) => id === directoryOf({ name })) ?? directories[0];
  if (purpose === 'state-file') return `{state-path:${(own ?? first).id}}/${basename(fallback ?? '') || 'data'}`;
  return { slot: own === undefined ? 'state-root' : `state-path:${own.id}` };
}

/** The id of the store whose path a variable holds. */
export const storeNamedBy = ({ value }: Variable): string | undefined =>
  /state-path:([a-z0-9-]+)/.exec(typeof value === 'string' ? value : value.slot)?.[1];

/** For example, `UPLOADS_DIR` maps to `uploads`. */
const directoryOf = ({ name }: Pick<ReadVariable, 'name'>): string =>
  /(DATA|STATE|STORAGE|STORE|UPLOADS?|HOME)[A-Z_]*$/.exec(name.toUpperCase())?.[1]?.toLowerCase() ?? 'data';

/** The file name of a path, if it is a valid database name. A variable's default may be anything. */
const fileName = (path: string | null | undefined): string | null => {
  const name = basename(path ?? '');
  return /^[\w][\w.-]*\.(?:db|sqlite3?|sqlite)$/.test(name) ? name : null;
};
