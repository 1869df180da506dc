import { join } from 'node:path';
import { createPostgresStore, type PostgresServers, type ServerStorePort, TemporaryServers } from '@idunn/drivers';
import type { HostOptions } from '../options.ts';

/** Opens the store. It first deletes the copies of databases that a crash left. */
export function openPostgresStore(
  { directories, uid, environment, clock, timers }: HostOptions,
  servers: PostgresServers,
): ServerStorePort {
  const temporary = new TemporaryServers({
    // Under root, a server has a user of its own, which cannot enter the state directory.
    data: join(uid === 0 ? directories.releases : directories.state, '.database-copies'),
    sockets: join(directories.runtime, '.pg'),
  });
  return createPostgresStore({ servers, temporary, path: environment['PATH'], clock, timers });
}
