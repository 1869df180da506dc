import type { WorkloadPort } from '@idunn/authority';
import type { Clock } from '@idunn/kernel';
import type { BackupDriver, ServerStores, SqliteLease } from '@idunn/stores';
import type { InBackground } from '@idunn/system';
import type { MigrationTasks } from './tasks.ts';

/** The dependencies shared by rehearsing and running a migration. */
export interface MigrationDeps extends Pick<WorkloadPort, 'rehearse'> {
  readonly programs: MigrationTasks;
  readonly backup: BackupDriver;
  readonly lease: SqliteLease;
  readonly clock: Clock;
  /**
   * Runs rehearsals and test restores at a low priority. The real backup and migration run in the pause, and never
   * yield.
   */
  readonly inBackground?: InBackground;
  /** The directory for a target's backups. `backupRoot` is that of the request. */
  readonly directoryOf: (target: string, backupRoot?: string) => Promise<string>;
  /** Idunn's own directories, all states, and the files of secrets. */
  readonly hidden?: () => readonly string[];
  /** The database servers of this host. Only a state with a server needs them. */
  readonly servers?: ServerStores;
}
