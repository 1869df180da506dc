import { entries, systemFinal, systemRetryable, userFinal } from './entry.ts';

export const migrationRunsErrors = entries({
  'migration-rehearsal-failed': userFinal({
    reason: 'A migration failed on a copy of the state. The state and the service are untouched.',
    remedy: 'Fix the migration and deploy again. To try it by hand, take a copy of the state with idunn backup.',
  }),
  'migration-backup-incomplete': userFinal({
    reason: 'A store holds something that a backup cannot hold, so a migration would have no way back.',
    remedy: 'Move what is named out of the store, and deploy again.',
  }),
  'migration-not-sealed': systemFinal({
    reason: 'The program of a migration, or its interpreter, has changed since the build.',
    remedy: 'Deploy again to use the interpreter as it is now. If a file of the release has changed, find out why.',
  }),
  'migration-grant-void': systemFinal({
    reason: 'A migration may run once, after its backup, and only while the lease names nobody.',
    remedy: 'See who holds the lease in idunn status, then deploy again.',
  }),
  'migration-not-ended': systemRetryable({
    reason: 'A process of a migration has outlived SIGKILL, so nothing else may write the state.',
    remedy: 'Check the disk of the state; a process that waits for it cannot end. Idunn goes on when it is gone.',
  }),
});
