import { join } from 'node:path';
import { createMigrationDriver } from '@idunn/drivers';
import type { ReleasePort } from '@idunn/release';
import type { BackupDriver, ServerStores, SqliteLease } from '@idunn/stores';
import type { InBackground } from '@idunn/system';
import { directoryFinder } from '../backups/backups.ts';
import type { HostOptions } from '../options.ts';
import type { LinuxDrivers } from '../runtime/port.ts';

interface MigrationDrivers {
  readonly backup: BackupDriver;
  readonly lease: SqliteLease;
  readonly release: Pick<ReleasePort, 'installed'>;
  readonly servers: ServerStores;
  readonly inBackground: InBackground;
}

/** Creates the port that rehearses and runs migrations. It first ends those that a crash left running. */
export function openMigration(
  { directories, hidden }: HostOptions,
  { workload, rehearsalSandbox }: LinuxDrivers,
  { backup, lease, release, servers, inBackground }: MigrationDrivers,
): ReturnType<typeof createMigrationDriver> {
  return createMigrationDriver({
    ...workload.context,
    backup,
    lease,
    servers,
    inBackground,
    hidden,
    directory: join(directories.state, 'migrations'),
    sandbox: rehearsalSandbox,
    installed: (digest) => release.installed(digest),
    rehearse: (...asked) => workload.rehearse(...asked),
    directoryOf: directoryFinder(directories),
  });
}
