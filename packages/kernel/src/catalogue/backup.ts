import { entries, SYSTEM_FINAL, SYSTEM_RETRYABLE, USER_FINAL, USER_RETRYABLE } from './entry.ts';

export const backupErrors = entries({
  'nothing-to-back-up': {
    reason: 'The target has no state, or none of its stores exists yet.',
    remedy: 'A backup holds the stores under [state] in the recipe; idunn plan shows them.',
    ...USER_FINAL,
  },
  'backup-unwritable': {
    reason: 'The backup file cannot be created.',
    remedy: 'Name a new file outside the state root with --to. Its directory, like state.backup_root, must exist.',
    ...USER_FINAL,
  },
  'backup-no-space': {
    reason: 'The disk has no room for a copy of the state.',
    remedy: 'Make room on the disk that is named, and run the command again.',
    ...SYSTEM_RETRYABLE,
  },
  'backup-binding-invalid': {
    reason: 'The binding of a target with state has a fault, so its backups may not be taken or uploaded.',
    remedy: 'Run idunn backup TARGET --list, which shows the fault. Correct it, and run that again.',
    ...USER_RETRYABLE,
  },
  'backup-failed': {
    reason: 'A backup could not be taken. Older backups are untouched.',
    remedy: 'Remove the cause and run idunn backup. A scheduled backup is tried again within five minutes.',
    ...SYSTEM_RETRYABLE,
  },
  'backup-unrestorable': {
    reason: 'A scheduled backup was taken, but this machine could not restore it now.',
    remedy: 'Remove the cause that is named. The next scheduled backup checks it again.',
    ...SYSTEM_RETRYABLE,
  },
  'backup-overdue': {
    reason: 'A scheduled backup is more than an hour late.',
    remedy: 'Check that the disks of the state and of state.backup_root answer; idunn backup --list shows the newest.',
    ...SYSTEM_RETRYABLE,
  },
  'backup-unreadable': {
    reason: 'A backup file or its directory cannot be read.',
    remedy: 'Name a file on the daemon’s machine; idunn backup --list shows those of a target.',
    ...USER_FINAL,
  },
  'backup-damaged': {
    reason: 'The file is not a backup, or its content is not what was backed up.',
    remedy: 'Use the file as idunn backup wrote it, not unpacked or packed again. idunn backup --list shows others.',
    ...USER_FINAL,
  },
  'backup-foreign': {
    reason: 'The backup holds the state of another target.',
    remedy: 'Use a backup of this target. A target that was renamed keeps its old name as state.id in its binding.',
    ...USER_FINAL,
  },
  'backup-not-accepted': {
    reason: 'The build does not accept the schema or the stores of the backup.',
    remedy: 'Deploy a build that opens it first.',
    ...USER_FINAL,
  },
  'store-immovable': {
    reason: 'A store cannot be replaced by renaming it inside the state root.',
    remedy:
      'Make the state root writable and free of mount points and links on the way to a store; then restore again.',
    ...USER_FINAL,
  },
  'restore-failed': {
    reason: 'The backup could not be put in place. The state is as it was.',
    remedy: 'Remove the cause, and run idunn restore again.',
    ...SYSTEM_FINAL,
  },
  'restore-unfinished': {
    reason: 'A restore has begun to exchange the stores and cannot finish. Nothing starts on them meanwhile.',
    remedy:
      'Repair the state root’s disk or permissions; the restore then finishes. If none is under way, run idunn restore.',
    ...SYSTEM_RETRYABLE,
  },
});
