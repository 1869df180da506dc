// Counts a server's rows with the client program and the login of its own container. No statement writes.
import type { ServerTable } from '@idunn/stores/counts';
import type { RunInContainer } from '../postgres/containers.ts';
import type { ServerEngine } from './containers.ts';
import { countMongo } from './mongodb/count.ts';
import { countMysql } from './mysql/count.ts';
import { countPostgres } from './postgres/count.ts';

/** Each throws unless it has listed every table. */
export const COUNTERS: Readonly<Record<ServerEngine, (run: RunInContainer) => Promise<readonly ServerTable[]>>> = {
  postgres: countPostgres,
  mysql: countMysql,
  mongodb: countMongo,
};
