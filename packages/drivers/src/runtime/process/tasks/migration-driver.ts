import { join } from 'node:path';
import type { MigrationPort } from '@idunn/authority';
import { type MigrationDriverOptions, Migrations } from '../../rehearsal/migrate/driver.ts';
import { backupScrubber, type ScrubBackup } from '../../rehearsal/migrate/scrub-backup.ts';
import { type BackupTrialRunner, backupTrialRunner } from '../../rehearsal/migrate/try-backup.ts';
import { MigrationPrograms, type ProgramDeps } from './migration-programs.ts';

/** Creates the migration port, with this runtime to run its programs. */
export function createMigrationDriver(
  options: ProgramDeps & Omit<MigrationDriverOptions, 'programs' | 'clock'>,
): Required<Omit<MigrationPort, 'moveIn'>> &
  Pick<Migrations, 'runningBy' | 'look'> & { readonly trials: BackupTrialRunner; readonly scrubBackup: ScrubBackup } {
  const programs = new MigrationPrograms({ ...options, directory: join(options.directory, 'runs') });
  const deps = { ...options, programs, clock: options.options.clock };
  return Object.assign(new Migrations(deps), { trials: backupTrialRunner(deps), scrubBackup: backupScrubber(deps) });
}
