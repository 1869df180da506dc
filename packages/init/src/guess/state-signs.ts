import { anyOf, evidence, type Facts, type SourceText, sources, textOf } from '../facts.ts';
import type { Doubt } from '../model.ts';
import { dependenciesOf, findDependency } from './dependencies.ts';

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

const SERVERS: readonly (readonly [name: string, drivers: RegExp, scheme: string])[] = [
  [
    'PostgreSQL',
    packages('pg pg-promise postgres *postgresql psycopg* asyncpg tokio-postgres */lib/pq */pgx* @neondatabase/*'),
    'postgres(?:ql)?',
  ],
  ['MySQL', packages('*mysql* mariadb* trilogy @planetscale/database'), '(?:mysql|mariadb)'],
  ['MongoDB', packages('*mongo* motor'), 'mongodb'],
  ['Redis', packages('*redis *redis/* redis-* valkey sidekiq bull bullmq'), 'rediss?'],
  ['SQL Server', packages('*mssql* tedious tiny_tds'), '(?:mssql|sqlserver)'],
];

/** Packages that indicate state without saying where it is. */
const SIGNS: readonly (readonly [does: string, packages: RegExp])[] = [
  [
    'works with a database',
    packages(
      'drizzle-orm prisma @prisma/client knex kysely sequelize typeorm @mikro-orm/core',
      '*sqlalchemy sqlmodel peewee tortoise-orm django rails activerecord sequel',
      'gorm.io/gorm entgo.io/ent */sqlx sqlx diesel sea-orm *-data-jpa *-jdbc hibernate-core',
    ),
  ],
  [
    'keeps data in files',
    packages(
      'level classic-level lmdb lowdb *nedb @electric-sql/pglite duckdb tinydb diskcache chromadb',
      '*/bbolt */badger* */pocketbase sled redb rocksdb h2 hsqldb derby',
    ),
  ],
];
const UPLOADS = packages('multer formidable express-fileupload @fastify/multipart carrierwave shrine flask-uploads');
const UPLOADS_CODE = /\bUploadFile\b|\brequest\.files\b|\bMultipartFile\b|\.FormFile\(/;

/** Packages that are known to store nothing. */
const STATELESS = packages(
  'express fastify koa hono @hono/node-server ws cors helmet morgan debug ejs pug cookie-parser http-errors zod dotenv',
  'next react react-dom svelte vue astro @astrojs/node http-server serve sirv sirv-cli',
  'flask fastapi starlette gunicorn uvicorn waitress jinja2 pydantic requests httpx sinatra puma rack rackup',
);
/** The languages in which `guessStores` looks for file writes. */
const SEARCHED = /\.(?:[cm]?[jt]sx?|py|go)$/;

const code = (facts: Facts): readonly SourceText[] => [
  ...sources(facts),
  ...facts.texts.filter(({ path }) => /(?:\.prisma|^alembic\.ini|^config\/database\.yml)$/.test(path)),
];

const named = (facts: Facts, names: RegExp): string | null => {
  const found = findDependency(facts, names);
  return found === null ? null : `${found.where} needs ${found.name}`;
};

/** The evidence that the program uses SQLite. */
export function sqliteSign(facts: Facts): string | null {
  const found = evidence(code(facts), SQLITE_CODE);
  return found === null ? named(facts, SQLITE_PACKAGES) : `${found.where} uses SQLite`;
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

/** The database servers that the program has a driver or an address for, with the evidence for each. */
export function serverSigns(facts: Facts): readonly { readonly name: string; readonly because: string }[] {
  return SERVERS.flatMap(([name, drivers, scheme]) => {
    const address = new RegExp(`["'\`](?:jdbc:)?${scheme}(?:\\+\\w+)?://|^\\s*provider\\s*=\\s*"${scheme}"`, 'm');
    const found = evidence(code(facts), address);
    const driver = isIndirect(facts, drivers) ? null : named(facts, drivers);
    const because = driver ?? (found === null ? null : `${found.where} names it`);
    return because === null ? [] : [{ name, because }];
  });
}

export const serverDoubt = ({ name, because }: { readonly name: string; readonly because: string }): Doubt => ({
  what:
    `it uses a ${name} server (${because}). Idunn does not fence or back up that server: ` +
    'during a deployment the old and the new version both write to it',
  remedy:
    'Run the server and its backups yourself, give its address with idunn env set, and migrate with idunn exec.' +
    (name === 'PostgreSQL' ? MANAGE : ''),
});
const MANAGE = '\nOr let Idunn manage the database: read its URL from DATABASE_URL, and run idunn init --postgres.';

export const isPostgresDoubt = ({ remedy }: Doubt): boolean => remedy.endsWith(MANAGE);

export const DECLARE = 'Declare it with --state files:DIRECTORY or --state sqlite:FILE; otherwise nothing is kept.';

/** A warning about a package that stores data, for a program in which neither a store nor a server was found. */
export function unplacedState(facts: Facts): readonly Doubt[] {
  return SIGNS.flatMap(([does, names]) => {
    const because = named(facts, names);
    return because === null ? [] : [{ what: `${because}, which ${does}, but nothing shows where`, remedy: DECLARE }];
  }).slice(0, 1);
}

export function uploadDoubts(facts: Facts): readonly Doubt[] {
  const where = findDependency(facts, UPLOADS)?.where ?? evidence(sources(facts), UPLOADS_CODE)?.where;
  if (where === undefined) return [];
  const remedy = 'If it saves them, let it take the directory from UPLOADS_DIR, and run idunn init again.';
  return [{ what: `it accepts uploads (${where}), and no store for them was found`, remedy }];
}

/** Why `init` cannot conclude that the program is stateless. `null` if everything that it runs was inspected. */
export function unseen(facts: Facts): string | null {
  const unknown = dependenciesOf(facts).filter(({ name }) => !STATELESS.test(name));
  const more = unknown.length > 1 ? ` and ${unknown.length - 1} more` : '';
  if (unknown[0] !== undefined) return `init does not know what ${unknown[0].name}${more} may store`;
  const read = sources(facts);
  const other = read.find(({ path }) => !SEARCHED.test(path));
  if (other !== undefined) return `init cannot tell what ${other.path} writes`;
  const paths = new Set(facts.texts.map(({ path }) => path));
  const unread = facts.tracked.find((path) => SEARCHED.test(path) && !paths.has(path));
  if (unread !== undefined) return `init did not read ${unread}`;
  return read.length === 0 && dependenciesOf(facts).length === 0 ? 'init found no source to read' : null;
}
