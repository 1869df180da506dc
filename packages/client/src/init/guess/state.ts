import { basename } from 'node:path';
import { anyOf, evidence, type Facts, type SourceText, sources } from '../facts.ts';
import type { Doubt, Guess, ProposedArgument, Store } from '../model.ts';
import type { ReadVariable } from './environment.ts';
import { manifestOf } from './manifest.ts';

const SQLITE = anyOf(
  /["'](?:better-sqlite3|node:sqlite|sqlite3|sqlite|bun:sqlite|@libsql\/client)["']/,
  /^\s*(?:import|from)\s[^\n]*\bsqlite3\b|django\.db\.backends\.sqlite3/,
  /["'](?:modernc\.org\/sqlite|github\.com\/mattn\/go-sqlite3)["']/,
);
const DATABASE_FILE = /["'`]([^"'`\n]*?([\w.-]+\.(?:db|sqlite3?|sqlite)))["'`]/;
/** URLs that name a SQLite file: what stands before its path. */
const SQLITE_URL = /^(?:sqlite(?:\+\w+)?:\/\/\/|sqlite:|file:)/;

/** Files that are written by a path of the program's own making. */
const WRITES_SOMEWHERE = anyOf(
  /\b(?:(?:write|append)File|createWriteStream)(?:Sync)?\(\s*[A-Za-z_`]/,
  /\bopen\(\s*[A-Za-z_][^,()]*,\s*["'][wax]/,
);

/** Files that are written by a path of the program's own, below the directory that it is started in. */
const WRITES = anyOf(
  /\b(?:(?:write|append)File|createWriteStream)(?:Sync)?\(\s*["'`]((?![/"'`$])[^"'`]+)["'`]/,
  /\bopen\(\s*["'](?![/"'])([^"']+)["']\s*,\s*["'][wax]/,
);

interface Kept {
  readonly stores: readonly Store[];
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

/**
 * What the program keeps: every directory that it is told by a variable, whole, and else the file of the SQLite library
 * that it uses. Nothing that it writes there may lie outside a store: a build is tried on a copy of the stores alone.
 */
export function guessStores(facts: Facts, variables: readonly ReadVariable[], target: string): Kept {
  const roots = variables.filter(({ purpose }) => purpose === 'state-root' || purpose === 'state-file');
  const directories = [...new Map(roots.map((one) => [directoryOf(one), one])).entries()];
  const library = evidence(sources(facts), SQLITE);
  const named = variables.find(({ purpose }) => purpose === 'state-path' || purpose === 'state-url');
  const lying = facts.untracked.find((path) => /\.(?:db|sqlite3?|sqlite)$/.test(path)) ?? null;
  const stores: Store[] = directories.map(([id]) => ({ id, kind: 'files', path: id }));
  const guesses: Guess[] = directories.map(([id, { name, where }]) => ({
    what: `all that it keeps in ${name} is state, in ${id}/`,
    because: `read in ${where}`,
  }));
  if (library !== null && (named !== undefined || roots.length === 0)) {
    const literal = evidence(sources(facts), DATABASE_FILE);
    const file = fileName(named?.fallback) ?? fileName(literal?.match[1]) ?? fileName(lying) ?? `${target}.db`;
    stores.unshift({ id: stores.some(({ id }) => id === 'data') ? 'database' : 'data', kind: 'sqlite', path: file });
    guesses.unshift({
      what: `its state is one SQLite file, ${file}`,
      because: `${library.where} uses SQLite${literal === null ? '' : `, ${literal.where} names the file`}`,
    });
  }
  if (stores.length === 0) guesses.push({ what: 'it keeps no state', because: 'no SQLite library is used' });
  const doubts = lying === null ? [] : [doubtOf(lying, stores)];
  return { stores, guesses, doubts: stores.length === 0 ? [...doubts, ...doubtsOfWrites(facts)] : doubts };
}

/** What a program writes that is said to keep nothing. */
function doubtsOfWrites(facts: Facts): readonly Doubt[] {
  const running = sources(facts).filter(isNotOfBuild(facts));
  const written = evidence(running, WRITES);
  if (written !== null) return [lost(written)];
  const somewhere = evidence(running, WRITES_SOMEWHERE);
  if (somewhere === null) return [];
  const what = `${somewhere.where} writes a file, and it is not known whether that must be kept`;
  return [{ what, remedy: 'If it must, say where with --state files:DIRECTORY; else the next deployment loses it.' }];
}

/** A file that the script `build` names, and `start` does not, writes before the release is sealed. */
function isNotOfBuild(facts: Facts): (source: SourceText) => boolean {
  const { build, start } = manifestOf(facts)?.scripts ?? {};
  const wordsOf = (script: unknown) => (typeof script === 'string' ? script.split(/[\s;&|"']+(?:\.\/)?/) : []);
  const [built, started] = [wordsOf(build), wordsOf(start)];
  return ({ path }) => !built.includes(path) || started.includes(path);
}

const lost = ({ where, match }: NonNullable<ReturnType<typeof evidence>>): Doubt => ({
  what: `${where} writes ${match[1] ?? match[2]} into the sealed release, where nothing can be kept`,
  remedy: 'Let it take the directory from a variable such as DATA_DIR, commit it, and run idunn init again.',
});

function doubtOf(lying: string, stores: readonly Store[]): Doubt {
  const database = stores.find(({ kind }) => kind === 'sqlite');
  if (stores.length === 0) {
    return {
      what: `${lying} looks like persistent data of an unknown kind`,
      remedy: 'Declare it with --state files:DIRECTORY or --state sqlite:FILE; otherwise the target has no state.',
    };
  }
  const place = database?.path ?? `${stores[0]?.path}/${basename(lying)}`;
  return {
    what: `${lying} may be its existing data`,
    remedy: `Stop the program and copy it to the state’s directory as ${place} before the first idunn up.`,
  };
}

/** What tells the program where its state is; `null` where no store is meant. */
export function placeOfState(
  { name, purpose, fallback, where }: ReadVariable,
  stores: readonly Store[],
): ProposedArgument | null {
  const database = stores.find(({ kind }) => kind === 'sqlite');
  const [first] = stores;
  if (first === undefined) return null;
  if (purpose === 'state-path') return { slot: `state-path:${(database ?? first).id}` };
  if (purpose === 'state-url') {
    const before = SQLITE_URL.exec(fallback ?? '')?.[0] ?? (where.includes('.py') ? 'sqlite:///' : 'file:');
    return database === undefined ? null : `${before}{state-path:${database.id}}`;
  }
  const directories = stores.filter(({ kind }) => kind === 'files');
  const own = directories.find(({ id }) => id === directoryOf({ name })) ?? directories[0];
  if (purpose === 'state-file') return `{state-path:${(own ?? first).id}}/${basename(fallback ?? '') || 'data'}`;
  return { slot: own === undefined ? 'state-root' : `state-path:${own.id}` };
}

/** `UPLOADS_DIR` is kept in `uploads`. */
const directoryOf = ({ name }: Pick<ReadVariable, 'name'>): string =>
  /(DATA|STATE|STORAGE|STORE|UPLOADS?|HOME)[A-Z_]*$/.exec(name.toUpperCase())?.[1]?.toLowerCase() ?? 'data';

/** The last name of a path that can be one; a variable's default may be anything. */
const fileName = (path: string | null | undefined): string | null => {
  const name = basename(path ?? '');
  return /^[\w][\w.-]*\.(?:db|sqlite3?|sqlite)$/.test(name) ? name : null;
};
