import type { WorkloadPort } from '@idunn/authority';
import type { Clock } from '@idunn/kernel';
import type { MigrationPrograms } from '../../runtime/process/tasks/migration-programs.ts';
import type { BackupDriver } from '../backup/driver.ts';
import type { SqliteLease } from '../sqlite-lease/driver.ts';

/** What rehearsing a change and making it both need. */
export interface MigrationDeps extends Pick<WorkloadPort, 'rehearse'> {
  readonly programs: MigrationPrograms;
  readonly backup: BackupDriver;
  readonly lease: SqliteLease;
  readonly clock: Clock;
  /** The fleet's directory of logs. */
  readonly logs: string;
  /** Where a target's backups go. */
  readonly directoryOf: (target: string) => Promise<string>;
}
