import { join } from 'node:path';
import type { MigrationPort } from '@idunn/authority';
import { createMigrationDriver } from '@idunn/drivers';
import { BackupKeeper } from './backups/keeper.ts';
import { backupDirectory } from './backups/settings.ts';
import type { DaemonContext } from './context.ts';
import { type Drivers, hiddenFromSteps } from './drivers.ts';

export function createMigrations(context: DaemonContext, drivers: Drivers): MigrationPort {
  const { workload, backup, lease, release } = drivers;
  const keeper = new BackupKeeper(context, drivers);
  return createMigrationDriver({
    ...workload.context,
    backup,
    lease,
    directory: join(context.directories.state, 'migrations'),
    sandbox: drivers.rehearsalSandbox,
    hidden: () => hiddenFromSteps(context.fleet.last.fleet),
    installed: (digest) => release.installed(digest),
    rehearse: (request, signal) => workload.rehearse(request, signal),
    directoryOf: (target) => backupDirectory(keeper.settingsOf(target)),
    revisionOf: async (target) => (await keeper.servedPlan(target))?.source.commit ?? null,
    onBackup: (taken) =>
      void keeper.note(taken).catch((error: unknown) => context.log.warn({ part: 'backups' }, String(error))),
  });
}
