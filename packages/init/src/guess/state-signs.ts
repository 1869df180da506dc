import { declaredOf, isComplete } from '../declared/index.ts';
import { anyOf, evidence, type Facts, type SourceText, sources, textOf } from '../facts.ts';
import type { Doubt, Store } from '../model.ts';
import { dependenciesOf, dependencySign, findDependency } from './dependencies.ts';

/** Matches package names in any language. `*` matches any text. */
const packages = (...lists: readonly string[]): RegExp =>
  new RegExp(`^(?:${lists.join(' ').replaceAll('.', '\\.').replaceAll('*', '.*').replaceAll(' ', '|')})$`);

const SQLITE_PACKAGES = packages('*sqlite* @libsql/client libsql libsql-experimental apsw');
const SQLITE_CODE = anyOf(
  /["'](?:better-sqlite3|node:sqlite|sqlite3|sqlite|bun:sqlite|@libsql\/client)["']/,
  /^\s*(?:import|from)\s[^\n]*\b(?:sqlite3|aiosqlite|SqliteDatabase)\b|django\.db\.backends\.sqlite3/,
  /["'](?:modernc\.org\/sqlite|github\.com\/mattn\/go-sqlite3)["']/,
  /["'`](?:jdbc:)?sqlite(?:\+\w+)?:|^sqlalchemy\.url\s*=\s*sqlite|^\s*adapter:\s*sqlite3/,
);

const SERVERS: readonly (readonly [name: string, drivers: RegExp, declaredAs: string])[] = [
  [
    'PostgreSQL',
    packages('pg pg-promise postgres *postgresql psycopg* asyncpg tokio-postgres */lib/pq */pgx* @neondatabase/*'),
    'postgres',
  ],
  ['MySQL', packages('*mysql* mariadb* trilogy @planetscale/database'), 'mysql'],
  ['MongoDB', packages('*mongo* motor'), 'mongo'],
  ['Redis', packages('*redis *redis/* redis-* valkey sidekiq bull bullmq'), 'redis'],
  ['SQL Server', packages('*mssql* tedious tiny_tds'), 'mssql'],
];

const UPLOADS = packages('multer formidable express-fileupload @fastify/multipart carrierwave shrine flask-uploads');
const FIXED_UPLOADS = /^[^#/*\n]*["'](\/(?:opt|var|srv|home|data|usr|mnt)\/[\w./-]*(?:upload|attachment)[\w/-]*)["']/im;
/** The calls by which Spring, Gin and Flask save an upload, and a setting that names its directory. */
const SAVES_UPLOAD = anyOf(
  /[fF]ile\w*\.transferTo\(|\.SaveUploadedFile\(|\bsecure_filename\(/,
  /^[ \t]*(?!\w*TE?MP)[A-Z_]*UPLOAD[A-Z_]*_(?:FOLDER|DIR|PATH|DEST|ROOT) *=/,
);
const codeAndSettings = (facts: Facts): readonly SourceText[] => [
  ...sources(facts),
  ...facts.texts.filter(({ path }) => /(?:\.prisma|^alembic\.ini|^config\/database\.yml)$/.test(path)),
];

/** The evidence that the program uses SQLite. */
export function sqliteSign(facts: Facts): string | null {
  const use = evidence(codeAndSettings(facts), SQLITE_CODE);
  return use === null ? dependencySign(facts, SQLITE_PACKAGES) : `${use.where} uses SQLite`;
}

/** go.mod also lists indirect dependencies. Such a driver counts only if a source imports it. */
function isIndirect(facts: Facts, drivers: RegExp): boolean {
  const lines = (textOf(facts, 'go.mod') ?? '').split('\n');
  return dependenciesOf(facts)
    .filter(({ name }) => drivers.test(name))
    .every(
      ({ name }) =>
        lines.some((line) => line.includes(`${name} `) && line.includes('// indirect')) &&
        !sources(facts).some(({ text }) => text.includes(`"${name}`)),
    );
}

/** The database servers that the deployment files declare. Unless those are complete, a driver counts too. */
export function serverSigns(facts: Facts): readonly { name: string; because: string; isDeclared: boolean }[] {
  const { servers } = declaredOf(facts);
  return SERVERS.flatMap(([name, drivers, declaredAs]) => {
    const declared = servers.find(({ value }) => value.startsWith(declaredAs));
    const because = declared
      ? `${declared.where} names it`
      : isComplete(facts) || isIndirect(facts, drivers)
        ? null
        : dependencySign(facts, drivers);
    return because === null ? [] : [{ name, because, isDeclared: declared !== undefined }];
  });
}

/**
 * Warns of database servers that Idunn does not manage. A driver alone counts only if the program has no other place
 * for its data. A trial shows which other servers it connects to.
 */
export function serverDoubts(
  facts: Facts,
  stores: readonly Store[],
  hasPostgres: boolean,
  existingDoubts: readonly Doubt[],
) {
  const signs = serverSigns(facts).filter(({ name }) => !hasPostgres || name !== 'PostgreSQL');
  const hasNoOtherStorage =
    stores.every(({ id }) => id === 'uploads') &&
    !hasPostgres &&
    signs.filter(({ name }) => name !== 'Redis').length <= 1;
  const hasSqlite = stores.some(({ kind }) => kind === 'sqlite');
  return (
    signs
      .filter(({ name }) => !existingDoubts.some(({ about }) => about?.server === name))
      // Beside other storage, only a declared server gets a warning, and an SQL server gets none if the app has SQLite.
      .filter(({ name, isDeclared }) => hasNoOtherStorage || (isDeclared && !(hasSqlite && name.includes('SQL'))))
      .map(serverDoubt)
      .concat(hasPostgres ? extensionDoubts(facts) : [])
  );
}

function extensionDoubts(facts: Facts): readonly Doubt[] {
  const sign = dependencySign(facts, /postgis|pgvector|geoalchemy|timescale/);
  const remedy = 'Install it, and create it in template1 before the first deployment: docs/guides/postgres.md.';
  return sign === null ? [] : [{ what: `it may need an extension of PostgreSQL (${sign})`, remedy }];
}

export const serverDoubt = ({ name, because }: { readonly name: string; readonly because: string }): Doubt => ({
  what:
    `it uses a ${name} server (${because}). Idunn does not fence or back up that server: ` +
    'during a deployment the old and the new version both write to it',
  remedy:
    'Run the server and its backups yourself, give its address with idunn env set, and migrate with idunn exec.' +
    (name === 'PostgreSQL' ? MANAGE : '') +
    (name === 'MySQL' || name === 'Redis' ? `\nOr let Idunn run it: idunn add ${name.toLowerCase()}.` : ''),
  about: { server: name },
});
const MANAGE = '\nOr let Idunn manage it, with its URL in DATABASE_URL: idunn add postgres, or idunn init --postgres.';

/**
 * Whether a doubt is about an unmanaged database. A release command would migrate that database, and a rehearsal has no
 * copy of it.
 */
export const isDatabaseDoubt = ({ about }: Doubt): boolean => about?.server !== undefined && about.server !== 'Redis';

export const DECLARE = 'Declare it with --state files:DIRECTORY or --state sqlite:FILE; otherwise nothing is kept.';

export function uploadDoubts(facts: Facts): readonly Doubt[] {
  const fixed = evidence(sources(facts), FIXED_UPLOADS);
  const where = fixed
    ? `${fixed.where} names ${fixed.match[1]}`
    : (findDependency(facts, UPLOADS) ?? evidence(sources(facts), SAVES_UPLOAD))?.where;
  if (where === undefined) return [];
  const remedy = 'If it saves them, let it take the directory from UPLOADS_DIR, and run idunn init again.';
  return [{ what: `it accepts uploads (${where}), and no store for them was found`, remedy }];
}
