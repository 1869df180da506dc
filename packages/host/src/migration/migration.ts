import { join } from 'node:path';
import {
  type BackupDriver,
  createMigrationDriver,
  type DatabaseDeps,
  type PostgresServers,
  type SqliteLease,
  TemporaryServers,
} from '@idunn/drivers';
import type { ReleasePort } from '@idunn/release';
import { directoryFinder } from '../backups/backups.ts';
import type { HostOptions } from '../options.ts';
import type { LinuxDrivers } from '../runtime/port.ts';

interface MigrationDrivers {
  readonly backup: BackupDriver;
  readonly lease: SqliteLease;
  readonly release: Pick<ReleasePort, 'installed'>;
  readonly databases: DatabaseDeps;
}

/** Prepares to copy PostgreSQL databases. It first deletes the copies that a crash left. */
export function openDatabases(
  { directories, uid, environment, clock, timers }: HostOptions,
  servers: PostgresServers,
): DatabaseDeps {
  const temporary = new TemporaryServers({
    // Under root, a server has a user of its own, which cannot enter the state directory.
    data: join(uid === 0 ? directories.releases : directories.state, '.database-copies'),
    sockets: join(directories.runtime, '.pg'),
  });
  return { servers, temporary, path: environment['PATH'], clock, timers };
}

/** Creates the port that rehearses and runs migrations. It first ends those that a crash left running. */
export function openMigration(
  { directories, hidden }: HostOptions,
  { workload, rehearsalSandbox }: LinuxDrivers,
  { backup, lease, release, databases }: MigrationDrivers,
): ReturnType<typeof createMigrationDriver> {
  return createMigrationDriver({
    ...workload.context,
    backup,
    lease,
    databases,
    hidden,
    directory: join(directories.state, 'migrations'),
    sandbox: rehearsalSandbox,
    installed: (digest) => release.installed(digest),
    rehearse: (...asked) => workload.rehearse(...asked),
    directoryOf: directoryFinder(directories),
  });
}
