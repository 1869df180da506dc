// The table of database servers. This file imports nothing, so the page and helper processes can load it.

/** What Idunn needs to recognize a database in a container, and to show its address. */
interface DatabaseRow {
  readonly title: string;
  readonly port: number;
  /** The scheme of the URL that the page shows, and that an app in a Compose project gets. */
  readonly scheme: string;
  /** Matches the names that other software uses for this database in URL schemes and variable names. */
  readonly aliases: RegExp;
  /** Matches the last part of an image's name if the image runs this database or a fork of it. */
  readonly imageNames: RegExp;
  /** The variable in which its official image states its version. */
  readonly versionVariable: string;
}

/** A database server that Idunn can also run. */
export interface ProductRow extends DatabaseRow {
  /** The kind of store that an app keeps in this server, or `null`. It is the name of a `StoreRow`. */
  readonly store: string | null;
  /** The variable in which an app gets the URL by default. */
  readonly urlVariable: string;
  /** A regular expression for the prefixes of the variables that hold a part of its login. */
  readonly variablePrefixes: string;
  /** The repository of its official image. */
  readonly image: string;
  /** The directory under which that image keeps the data. */
  readonly dataPath: string;
  /** The version that a new binding gets. */
  readonly version: string | null;
  /**
   * The version of a binding that names none. It must never change, because such servers have files of that version.
   */
  readonly unnamedVersion: string | null;
  /** The oldest major version that Idunn installs. */
  readonly oldestMajor: number | null;
  /** Two versions can use the same files if this many of their leading numbers agree. */
  readonly majorNumbers: number;
  /** Set if Idunn installs the server: its packages at conda-forge, and their programs. The server's own is first. */
  readonly tool: { readonly packages: readonly string[]; readonly programs: readonly string[] } | null;
  /** Set if the server comes from the machine's package instead. */
  readonly packaged: { readonly path: string; readonly remedy: string } | null;
}

/** A server whose databases Idunn manages as stores. */
interface StoreRow extends ProductRow {
  /** Its SQL client. A request to `exec` asks for the client by a field of this name. */
  readonly client: string;
  readonly dumpProgram: string;
  /** The code of the refusal for a service that has no such store. */
  readonly notUsedCode: string;
  /** The call of a host's `upkeep` port that checks such a server. */
  readonly checkCall: string;
  /** Whether a binding may let two versions write to the store at once. */
  readonly canOverlap: boolean;
  /** Whether a rehearsal sees every change of the store. */
  readonly isComparedExactly: boolean;
}

const postgres = {
  title: 'PostgreSQL',
  port: 5432,
  scheme: 'postgresql',
  aliases: /^(?:postgres(?:ql)?|postgis|pg(?:sql)?|psql)$/i,
  imageNames: /^(?:postgres(?:ql)?|postgis|pgvector|pgvecto-rs|pgautoupgrade|paradedb|timescaledb(?:-ha)?)$/,
  versionVariable: 'PG_VERSION',
  store: 'postgres',
  urlVariable: 'DATABASE_URL',
  variablePrefixes: 'POSTGRES(?:QL)?|PG',
  image: 'postgres',
  dataPath: '/var/lib/postgresql',
  version: '18',
  unnamedVersion: '17',
  oldestMajor: 14,
  majorNumbers: 1,
  tool: {
    packages: ['postgresql', 'pgvector', 'postgis'],
    programs: ['postgres', 'initdb', 'pg_isready', 'psql', 'pg_dump', 'pg_restore'],
  },
  packaged: null,
  client: 'psql',
  dumpProgram: 'pg_dump',
  notUsedCode: 'postgres-not-used',
  checkCall: 'checkPostgres',
  canOverlap: true,
  isComparedExactly: true,
} as const satisfies StoreRow;

const mysql = {
  title: 'MySQL',
  port: 3306,
  scheme: 'mysql',
  aliases: /^(?:mysql2?|mariadb|trilogy)$/i,
  imageNames: /^(?:mysql|mariadb|percona)(?:-server)?$/,
  versionVariable: 'MYSQL_VERSION',
  store: 'mysql',
  urlVariable: 'DATABASE_URL',
  variablePrefixes: 'MYSQL|MARIADB',
  image: 'mysql',
  dataPath: '/var/lib/mysql',
  version: '9',
  unnamedVersion: '8.4',
  oldestMajor: 8,
  majorNumbers: 2,
  tool: { packages: ['mysql-server', 'mysql-client'], programs: ['mysqld', 'mysqladmin', 'mysql', 'mysqldump'] },
  packaged: null,
  client: 'mysql',
  dumpProgram: 'mysqldump',
  notUsedCode: 'mysql-not-used',
  checkCall: 'checkMysql',
  canOverlap: false,
  // A rehearsal's comparison misses some changes, such as a changed ON DELETE rule.
  isComparedExactly: false,
} as const satisfies StoreRow;

const mariadb = {
  ...mysql,
  title: 'MariaDB',
  imageNames: /^mariadb(?:-server)?$/,
  versionVariable: 'MARIADB_VERSION',
  image: 'mariadb',
  version: null,
  unnamedVersion: null,
  oldestMajor: null,
  tool: null,
  packaged: {
    path: '/usr/sbin/mariadbd',
    remedy:
      'Idunn cannot install MariaDB. Run sudo apt install mariadb-server, whose own server may stay stopped. ' +
      'Or run the official image with idunn up NAME --image mariadb, and store its URL as for a hosted server. ' +
      'Or take MySQL, which needs neither: idunn add mysql.',
  },
} as const satisfies StoreRow;

const redis = {
  title: 'Redis',
  port: 6379,
  scheme: 'redis',
  aliases: /^(?:rediss?|valkeys?)$/i,
  imageNames: /^(?:redis|valkey)$/,
  versionVariable: 'REDIS_VERSION',
  store: null,
  urlVariable: 'REDIS_URL',
  variablePrefixes: 'REDIS|VALKEY',
  image: 'redis',
  dataPath: '/data',
  version: '8',
  unnamedVersion: '8',
  oldestMajor: 7,
  majorNumbers: 1,
  tool: { packages: ['redis-server'], programs: ['redis-server', 'redis-cli'] },
  packaged: null,
} as const satisfies ProductRow;

const valkey = {
  ...redis,
  title: 'Valkey',
  imageNames: /^valkey$/,
  versionVariable: 'VALKEY_VERSION',
  image: 'valkey/valkey',
  version: '9',
  unnamedVersion: '9',
  oldestMajor: 8,
  tool: { packages: ['valkey-server'], programs: ['valkey-server', 'valkey-cli'] },
} as const satisfies ProductRow;

const mongo = {
  title: 'MongoDB',
  port: 27_017,
  scheme: 'mongodb',
  aliases: /^mongo(?:db)?$/i,
  imageNames: /^mongo(?:db)?$/,
  versionVariable: 'MONGO_VERSION',
} as const satisfies DatabaseRow;

const STORE_SERVERS = { postgres, mysql } as const;

/** The kinds of store that are in a server. */
export type ServerKind = keyof typeof STORE_SERVERS;
export const SERVER_STORE_KINDS = Object.keys(STORE_SERVERS) as readonly ServerKind[];

/** The values of `kind` in a `[[state.store]]`. */
export const STORE_KINDS: readonly ('sqlite' | 'files' | ServerKind)[] = ['sqlite', 'files', ...SERVER_STORE_KINDS];

/** The servers that Idunn runs beside an app, by the names of `source.server`. A fork comes after its original. */
export const SERVERS = { ...STORE_SERVERS, mariadb, redis, valkey } as const;
export type ServerProduct = keyof typeof SERVERS;
export const SERVER_KINDS = Object.keys(SERVERS) as readonly ServerProduct[];

/** The servers that can hold a store, including forks. */
export const SQL_SERVER_KINDS: readonly ServerProduct[] = SERVER_KINDS.filter((kind) => SERVERS[kind].store !== null);

/** The servers that Idunn installs. Each is also a name in `[tools]`. */
export type InstallableServer = {
  [Kind in ServerProduct]: (typeof SERVERS)[Kind]['tool'] extends null ? never : Kind;
}[ServerProduct];
export const INSTALLABLE_SERVER_KINDS: readonly InstallableServer[] = SERVER_KINDS.filter(
  (kind): kind is InstallableServer => SERVERS[kind].tool !== null,
);

/** The databases that Idunn recognizes among the containers of a Compose project. */
export const DATABASES = { ...SERVERS, mongo } as const;
export type DatabaseProduct = keyof typeof DATABASES;
export const DATABASE_KINDS = Object.keys(DATABASES) as readonly DatabaseProduct[];

/** Builds an object that has one field for each of the kinds. */
export function byServerKind<Kind extends ServerProduct, Value>(
  kinds: readonly Kind[],
  valueFor: (kind: Kind) => Value,
): Record<Kind, Value> {
  return Object.fromEntries(kinds.map((kind) => [kind, valueFor(kind)])) as Record<Kind, Value>;
}
