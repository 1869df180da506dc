import { join } from 'node:path';
import {
  createMysqlStore,
  createPostgresStore,
  createSqliteLease,
  examineMysql,
  redisImport,
  TemporaryServers,
  withMysql,
  withPostgres,
} from '@idunn/stores';
import { checkPostgres } from './doctor/postgres.ts';
import type { HostOptions } from './options.ts';
import type { HostUpkeep } from './upkeep/port.ts';

/** Opens the lease and the stores in database servers. It first deletes the copies of databases that a crash left. */
export function openStores({ fleet, key, secrets, directories, uid, environment, clock, timers }: HostOptions) {
  const [options, path] = [{ fleet, key: key.signingKey, secrets, clock }, environment['PATH']];
  const { lease: files, mysql: access } = withMysql(createSqliteLease(), options);
  const { lease, postgres } = withPostgres(files, options);
  const temporary = new TemporaryServers({
    // Under root, a server has a user of its own, which cannot enter the state directory.
    data: join(uid === 0 ? directories.releases : directories.state, '.database-copies'),
    sockets: join(directories.runtime, '.pg'),
  });
  const servers = {
    postgres: createPostgresStore({ servers: postgres, temporary, path, clock, timers }),
    mysql: createMysqlStore({ access, lease, places: temporary, path }),
  };
  const checks: Pick<HostUpkeep, 'checkPostgres' | 'checkMysql'> = {
    checkPostgres: (target, state) => checkPostgres(postgres, target, state),
    checkMysql: async (target, state) =>
      (await examineMysql(access, state, path)).map((found) => ({ check: `mysql ${target}`, ...found })),
  };
  return { lease, servers, checks, importOf: redisImport(temporary, timers) };
}
