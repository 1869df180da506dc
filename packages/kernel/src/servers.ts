/**
 * The servers that Idunn runs beside an app, by the names of `source.server`. `store` is the kind of store that an app
 * has in one. `version` is the one that a new binding gets.
 */
export const SERVERS = {
  postgres: { title: 'PostgreSQL', port: 5432, store: 'postgres', version: '17' },
  mysql: { title: 'MySQL', port: 3306, store: 'mysql', version: '8.4' },
  mariadb: { title: 'MariaDB', port: 3306, store: 'mysql', version: null },
  redis: { title: 'Redis', port: 6379, store: null, version: '8' },
  valkey: { title: 'Valkey', port: 6379, store: null, version: '9' },
} as const;

export type ServerKind = keyof typeof SERVERS;

export const SERVER_KINDS = Object.keys(SERVERS) as readonly ServerKind[];

/** The secret of a server's binding that holds its password. */
export const SERVER_PASSWORD = 'password';

export interface NamedServer {
  readonly kind: ServerKind;
  readonly version?: string | undefined;
}

/** Reads `redis` or `postgres:17`. Returns `null` for any other text. */
export function parseServer(text: string | undefined): NamedServer | null {
  const [, name, version] = /^([a-z]+)(?::(\d{1,4}(?:\.\d{1,4}){0,2}))?$/.exec(text ?? '') ?? [];
  const kind = SERVER_KINDS.find((one) => one === name);
  return kind === undefined ? null : { kind, version };
}
