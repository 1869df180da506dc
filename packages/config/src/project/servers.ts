// The containers of `idunn add`. A lone Dockerfile gets them, and the user of a compose file is shown them.
import { SERVERS, type ServerProduct } from '@idunn/kernel';
import type { ProjectFiles } from '../model/plan.ts';

export type ProjectServer = NonNullable<ProjectFiles['servers']>[number];

export interface ServerContainer {
  readonly service: {
    readonly image: string;
    readonly restart: string;
    readonly command?: readonly string[];
    readonly environment: Readonly<Record<string, string>>;
    readonly healthcheck: { readonly test: readonly string[]; readonly start_period: string };
  };
  readonly volume: { readonly source: string; readonly target: string };
  /** The app's variables that lead to the server. */
  readonly variables: Readonly<Record<string, string>>;
}

/** The name of both the user and the database. */
const APP = 'app';

/** The project's variable that holds a server's password. */
export const passwordVariableOf = (kind: ServerProduct): string => `${kind.toUpperCase()}_PASSWORD`;

/**
 * Describes a server's container, which is named after its kind. Both forms of the password are given as they must
 * stand in a compose file.
 */
export function serverContainer(server: ProjectServer, password: string, inUrl: string): ServerContainer {
  const { kind, version, variables } = server;
  const { store, port, scheme, image, dataPath } = SERVERS[kind];
  const { dataFolder = '', check, ...settings } = SETTINGS[kind](password, version);
  const [user, database] = store === null ? ['default', '0'] : [APP, APP];
  const url = `${scheme}://${store === null ? '' : user}:${inUrl}@${kind}:${port}/${database}`;
  const login = { url, host: kind, port: String(port), user, password, database };
  return {
    service: {
      image: `${image}:${version}`,
      restart: 'unless-stopped',
      ...settings,
      healthcheck: { test: ['CMD-SHELL', check], start_period: '5m0s' },
    },
    volume: { source: `${kind}-data`, target: dataPath + dataFolder },
    variables: Object.fromEntries(Object.entries(variables).map(([name, part]) => [name, login[part]])),
  };
}

type Settings = Pick<ServerContainer['service'], 'command' | 'environment'> & {
  readonly check: string;
  /** Set if the image's volume is this folder of its data path. */
  readonly dataFolder?: string;
};

/**
 * Each server's container settings. Health checks use TCP, because a server opens its port only after it has created
 * its database.
 */
const SETTINGS: Readonly<Record<ServerProduct, (password: string, version: string) => Settings>> = {
  postgres: (password, version) => ({
    dataFolder: Number.parseInt(version, 10) < 18 ? '/data' : '',
    check: `pg_isready -h 127.0.0.1 -U ${APP}`,
    environment: { POSTGRES_USER: APP, POSTGRES_PASSWORD: password },
  }),
  mysql: (password) => likeMysql('mysqladmin', password, {}),
  mariadb: (password) => likeMysql('mariadb-admin', password, { MARIADB_AUTO_UPGRADE: '1' }),
  redis: (password) => likeRedis('redis', password),
  valkey: (password) => likeRedis('valkey', password),
};

const likeMysql = (admin: string, password: string, more: Settings['environment']): Settings => ({
  check: `${admin} ping -h 127.0.0.1`,
  environment: {
    MYSQL_DATABASE: APP,
    MYSQL_USER: APP,
    MYSQL_PASSWORD: password,
    MYSQL_ROOT_PASSWORD: password,
    ...more,
  },
});

const likeRedis = (program: string, password: string): Settings => ({
  check: `${program}-cli ping | grep -q PONG`,
  // Turn on the append-only file, because a backup holds only what is on the disk.
  command: [`${program}-server`, '--appendonly', 'yes', '--requirepass', password],
  environment: { REDISCLI_AUTH: password },
});
