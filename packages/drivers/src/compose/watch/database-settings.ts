// Reads a database's version and login from the variables that its official image documents. Pure.

export type DatabaseImageKind = 'postgres' | 'mysql' | 'mariadb' | 'redis' | 'valkey' | 'mongo';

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

/** `undefined`: none of the variables is set. `null`: the value is in a file, and so is not known. */
function settingIn({ Env }: EngineConfig, names: readonly string[]): string | null | undefined {
  const valueOf = (name: string) => Env?.findLast((line) => line.startsWith(`${name}=`))?.slice(name.length + 1);
  const given = names.find((name) => valueOf(name) || valueOf(`${name}_FILE`));
  return given === undefined ? undefined : valueOf(given) || null;
}

function optionIn({ Cmd }: EngineConfig, ...names: readonly string[]): string | null | undefined {
  const words = Cmd ?? [];
  for (const name of names) {
    if (words.includes(name)) return words[words.indexOf(name) + 1];
    const joined = words.find((word) => word.startsWith(`${name}=`));
    if (joined !== undefined) return joined.slice(name.length + 1);
    // In a shell's script, the value is not known.
    if (words.some((word) => word.includes(` ${name}`))) return null;
  }
  return undefined;
}

const orDefault = (value: string | null | undefined, usual: string | null): string | null =>
  value === undefined ? usual : value;

export function databaseSettings(
  kind: DatabaseImageKind,
  container: EngineConfig,
  image: EngineConfig,
): DatabaseSettings {
  const setting = (...names: readonly string[]) => settingIn(container, names);
  const portOr = (usual: string, ...more: readonly string[]): number | null =>
    Number.parseInt(orDefault(optionIn(container, '--port', ...more), usual) ?? '', 10) || null;
  // A project's .env often has a variable of this name too, so only the image's counts.
  const packaged = settingIn(image, [kind === 'postgres' ? 'PG_VERSION' : `${kind.toUpperCase()}_VERSION`]);
  const version = /^(?:\d+:)?(\d+(?:\.\d+)*)/.exec(packaged ?? '')?.[1] ?? null;
  switch (kind) {
    case 'postgres': {
      const user = orDefault(setting('POSTGRES_USER', 'POSTGRESQL_USERNAME'), 'postgres');
      const database = orDefault(setting('POSTGRES_DB', 'POSTGRESQL_DATABASE'), user);
      const password = setting('POSTGRES_PASSWORD', 'POSTGRESQL_PASSWORD') ?? null;
      return { version, port: portOr(setting('PGPORT') ?? '5432', '-p', 'port'), user, database, password };
    }
    case 'mysql':
    case 'mariadb': {
      const either = (name: string) => setting(`MARIADB_${name}`, `MYSQL_${name}`);
      const user = orDefault(either('USER'), 'root');
      const password = either(user === 'root' ? 'ROOT_PASSWORD' : 'PASSWORD') ?? null;
      const port = portOr(setting('MYSQL_TCP_PORT') ?? '3306', '-P');
      return { version, port, user, database: either('DATABASE') ?? null, password };
    }
    case 'redis':
    case 'valkey': {
      const password = optionIn(container, '--requirepass') || null;
      return { version, port: portOr('6379'), user: null, database: null, password };
    }
    case 'mongo': {
      const user = setting('MONGO_INITDB_ROOT_USERNAME') ?? null;
      const password = setting('MONGO_INITDB_ROOT_PASSWORD') ?? null;
      return { version, port: portOr('27017'), user, database: null, password };
    }
  }
}
