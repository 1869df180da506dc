// Maps each kind of server to the scripts and settings in its folder.

import type { ServerKind, ServerProduct } from '@idunn/kernel';
import type { ImageSettings } from './container.ts';
import { MYSQL_CLIENT, mariadbContainer, mysqlContainer } from './mysql/container.ts';
import { mariadbProgram, mysqlProgram } from './mysql/program.ts';
import { POSTGRES_CLIENT, postgresContainer } from './postgres/container.ts';
import { postgresProgram } from './postgres/program.ts';
import type { ServerProgram } from './program.ts';
import { redisContainer, valkeyContainer } from './redis/container.ts';
import { redisProgram, valkeyProgram } from './redis/program.ts';

export const SERVER_PROGRAMS: Readonly<Record<ServerProduct, ServerProgram>> = {
  postgres: postgresProgram,
  mysql: mysqlProgram,
  mariadb: mariadbProgram,
  redis: redisProgram,
  valkey: valkeyProgram,
};

export const IMAGE_SETTINGS: Readonly<Record<ServerProduct, (password: string, version: string) => ImageSettings>> = {
  postgres: postgresContainer,
  mysql: mysqlContainer,
  mariadb: mariadbContainer,
  redis: redisContainer,
  valkey: valkeyContainer,
};

export const CLIENT_SCRIPTS: Readonly<Record<ServerKind, string>> = { postgres: POSTGRES_CLIENT, mysql: MYSQL_CLIENT };
