import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const backupErrors = entries({
  'nothing-to-back-up': userFinal({
    reason: 'The service has no state, or none of its stores exists yet.',
    remedy: 'A backup holds a service’s volumes or stores; idunn plan shows them.',
  }),
  'backup-unwritable': userFinal({
    reason: 'The backup file cannot be created.',
    remedy: 'Name a new file outside the data directory with --to. Its directory, like state.backup_root, must exist.',
  }),
  'backup-no-space': systemRetryable({
    reason: 'The disk has no room for a copy of the state.',
    remedy:
      'Make room on the disk that is named, and run the command again. idunn doctor --disk shows what can be freed.',
  }),
  'backup-binding-invalid': userRetryable({
    reason: 'The binding of a service with state has a fault, so its backups may not be taken or uploaded.',
    remedy: 'Run idunn backup SERVICE --list, which shows the fault. Correct it, and run that again.',
  }),
  'backup-failed': systemRetryable({
    reason: 'A backup could not be taken. Older backups are untouched.',
    remedy: 'Remove the cause and run idunn backup. A scheduled backup is tried again within five minutes.',
  }),
  'backup-unrestorable': systemRetryable({
    reason: 'A backup failed its test restore or lacks some data, or this machine could not restore it now.',
    remedy: 'Remove the cause, take a backup, and run idunn backup SERVICE --try. The schedule also checks again.',
  }),
  'backup-overdue': systemRetryable({
    reason: 'A scheduled backup is more than an hour late.',
    remedy: 'Check that the disks of the state and of state.backup_root answer; idunn backup --list shows the newest.',
  }),
  'backup-unreadable': userFinal({
    reason: 'A backup file or its directory cannot be read.',
    remedy:
      'Name a file on the daemon’s machine, or with --host on yours; idunn backup --list shows those of a service.',
  }),
  'backup-damaged': userFinal({
    reason: 'The file is not a backup, or its content is not what was backed up.',
    remedy: 'Use the file as idunn backup wrote it, not unpacked or packed again. idunn backup --list shows others.',
  }),
  'backup-foreign': userFinal({
    reason: 'The backup holds the state of another service.',
    remedy:
      'Add --from-service NAME to idunn restore. A renamed service keeps its old name as state.id in its binding.',
  }),
  'backup-not-accepted': userFinal({
    reason: 'The build does not accept the schema or the stores of the backup.',
    remedy: 'Deploy a build that opens it first.',
  }),
  'store-immovable': userFinal({
    reason: 'A store cannot be replaced by renaming it inside the data directory.',
    remedy:
      'Make the data directory writable and free of mount points and links on the way to a store; then restore again.',
  }),
  'restore-failed': systemFinal({
    reason: 'The backup could not be put in place. The state is as it was.',
    remedy: 'Remove the cause, and run idunn restore again.',
  }),
  'restore-unfinished': systemRetryable({
    reason: 'A restore has begun to exchange the stores and cannot finish. Nothing starts on them meanwhile.',
    remedy:
      'Repair the data directory’s disk or permissions; the restore then finishes. If none is under way, run idunn ' +
      'restore.',
  }),
});
