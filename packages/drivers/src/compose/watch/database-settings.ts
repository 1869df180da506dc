// Reads a database's version and login from the variables that its official image documents. Pure.
import { DATABASES, type DatabaseProduct } from '@idunn/kernel';

/** The `Config` of a container or of an image. */
export interface EngineConfig {
  readonly Env?: readonly string[] | null | undefined;
  readonly Cmd?: readonly string[] | null | undefined;
}

export interface DatabaseSettings {
  readonly version: string | null;
  readonly port: number | null;
  readonly user: string | null;
  readonly database: string | null;
  readonly password: string | null;
}

/**
 * Reads the first of these variables that is set. Returns `undefined` if none is, so that a default applies. Returns
 * `null` if the value is unknown because it is in a file (`NAME_FILE`).
 */
function settingIn({ Env }: EngineConfig, names: readonly string[]): string | null | undefined {
  const valueOf = (name: string) => Env?.findLast((line) => line.startsWith(`${name}=`))?.slice(name.length + 1);
  const setName = names.find((name) => valueOf(name) || valueOf(`${name}_FILE`));
  return setName === undefined ? undefined : valueOf(setName) || null;
}

/** Reads an option of the command. Returns `undefined` if it is absent, and `null` if its value is unknown. */
function optionIn({ Cmd }: EngineConfig, ...names: readonly string[]): string | null | undefined {
  const words = Cmd ?? [];
  for (const name of names) {
    if (words.includes(name)) return words[words.indexOf(name) + 1];
    const joined = words.find((word) => word.startsWith(`${name}=`));
    if (joined !== undefined) return joined.slice(name.length + 1);
    // The option is inside a shell script, so its value cannot be known.
    if (words.some((word) => word.includes(` ${name}`))) return null;
  }
  return undefined;
}

const orDefault = (value: string | null | undefined, fallback: string | null): string | null =>
  value === undefined ? fallback : value;

type Login = Omit<DatabaseSettings, 'version'>;

const portIn = (container: EngineConfig, fallback: string, ...options: readonly string[]): number | null =>
  Number.parseInt(orDefault(optionIn(container, '--port', ...options), fallback) ?? '', 10) || null;

function postgresLogin(container: EngineConfig, usualPort: string): Login {
  const user = orDefault(settingIn(container, ['POSTGRES_USER', 'POSTGRESQL_USERNAME']), 'postgres');
  return {
    port: portIn(container, settingIn(container, ['PGPORT']) ?? usualPort, '-p', 'port'),
    user,
    database: orDefault(settingIn(container, ['POSTGRES_DB', 'POSTGRESQL_DATABASE']), user),
    password: settingIn(container, ['POSTGRES_PASSWORD', 'POSTGRESQL_PASSWORD']) ?? null,
  };
}

function mysqlLogin(container: EngineConfig, usualPort: string): Login {
  const setting = (name: string) => settingIn(container, [`MARIADB_${name}`, `MYSQL_${name}`]);
  const user = orDefault(setting('USER'), 'root');
  return {
    port: portIn(container, settingIn(container, ['MYSQL_TCP_PORT']) ?? usualPort, '-P'),
    user,
    database: setting('DATABASE') ?? null,
    password: setting(user === 'root' ? 'ROOT_PASSWORD' : 'PASSWORD') ?? null,
  };
}

const redisLogin = (container: EngineConfig, usualPort: string): Login => ({
  port: portIn(container, usualPort),
  user: null,
  database: null,
  password: optionIn(container, '--requirepass') || null,
});

const mongoLogin = (container: EngineConfig, usualPort: string): Login => ({
  port: portIn(container, usualPort),
  user: settingIn(container, ['MONGO_INITDB_ROOT_USERNAME']) ?? null,
  database: null,
  password: settingIn(container, ['MONGO_INITDB_ROOT_PASSWORD']) ?? null,
});

const LOGINS: Readonly<Record<DatabaseProduct, (container: EngineConfig, usualPort: string) => Login>> = {
  postgres: postgresLogin,
  mysql: mysqlLogin,
  mariadb: mysqlLogin,
  redis: redisLogin,
  valkey: redisLogin,
  mongo: mongoLogin,
};

export function databaseSettings(
  kind: DatabaseProduct,
  container: EngineConfig,
  image: EngineConfig,
): DatabaseSettings {
  const { versionVariable, port } = DATABASES[kind];
  // A project's .env often has a variable of this name too, so the version is read only from the image.
  const packageVersion = settingIn(image, [versionVariable]);
  const version = /^(?:\d+:)?(\d+(?:\.\d+)*)/.exec(packageVersion ?? '')?.[1] ?? null;
  return { version, ...LOGINS[kind](container, String(port)) };
}
