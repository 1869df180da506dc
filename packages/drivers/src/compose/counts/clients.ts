// Counts a server's rows with the client program and the login of its own container. No statement writes.
import type { ServerCounter } from './client-output.ts';
import type { ServerEngine } from './containers.ts';
import { mongoCounter } from './mongodb/count.ts';
import { mysqlCounter } from './mysql/count.ts';
import { postgresCounter } from './postgres/count.ts';

export const COUNTERS: Readonly<Record<ServerEngine, ServerCounter>> = {
  postgres: postgresCounter,
  mysql: mysqlCounter,
  mongodb: mongoCounter,
};
