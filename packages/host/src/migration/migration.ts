import { join } from 'node:path';
import type { MigrationPort } from '@idunn/authority';
import { type BackupDriver, createMigrationDriver, type SqliteLease } from '@idunn/drivers';
import type { ReleasePort } from '@idunn/release';
import { directoryFinder } from '../backups/backups.ts';
import type { HostOptions } from '../options.ts';
import type { LinuxDrivers } from '../runtime/port.ts';

/** Creates the port that rehearses and runs migrations. It first ends those that a crash left running. */
export function openMigration(
  { directories, hidden }: HostOptions,
  { workload, rehearsalSandbox }: LinuxDrivers,
  { backup, lease, release }: { backup: BackupDriver; lease: SqliteLease; release: Pick<ReleasePort, 'installed'> },
): MigrationPort {
  return createMigrationDriver({
    ...workload.context,
    backup,
    lease,
    hidden,
    directory: join(directories.state, 'migrations'),
    sandbox: rehearsalSandbox,
    installed: (digest) => release.installed(digest),
    rehearse: (request, signal) => workload.rehearse(request, signal),
    directoryOf: directoryFinder(directories),
  });
}
