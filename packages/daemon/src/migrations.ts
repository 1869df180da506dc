import { join } from 'node:path';
import type { MigrationPort } from '@idunn/authority';
import { createMigrationDriver } from '@idunn/drivers';
import { BackupKeeper } from './backups/keeper.ts';
import { backupDirectory } from './backups/settings.ts';
import type { Ground } from './context.ts';
import { type Drivers, hiddenFromSteps } from './drivers.ts';

export function createMigrations(ground: Ground, drivers: Drivers): MigrationPort {
  const { workload, backup, lease, release } = drivers;
  const keeper = new BackupKeeper(ground, drivers);
  return createMigrationDriver({
    ...workload.site,
    backup,
    lease,
    directory: join(ground.directories.state, 'migrations'),
    sandbox: drivers.rehearsalSandbox,
    hidden: () => hiddenFromSteps(ground.fleet.last.fleet),
    installed: (digest) => release.installed(digest),
    rehearse: (request, signal) => workload.rehearse(request, signal),
    directoryOf: (target) => backupDirectory(keeper.settingsOf(target)),
    revisionOf: async (target) => (await keeper.servedPlan(target))?.source.commit ?? null,
    onBackup: (taken) =>
      void keeper.note(taken).catch((error: unknown) => ground.log.warn({ part: 'backups' }, String(error))),
  });
}
