import { entries, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const offsiteErrors = entries({
  'offsite-not-configured': userFinal({
    reason: 'The fleet has no bucket for its backups.',
    remedy: 'Run idunn offsite init URL.',
  }),
  'offsite-key-needed': userFinal({
    reason: 'The bucket works, and no key for the backups was named.',
    remedy: 'Name a public age key; idunn offsite init makes one.',
  }),
  'offsite-key-unusable': userFinal({
    reason: 'The key cannot be used, or does not open the backup.',
    remedy: 'Use the key file that idunn offsite init or age-keygen wrote. A public key begins with age1.',
  }),
  'offsite-backup-missing': userFinal({
    reason: 'The bucket holds no such backup.',
    remedy:
      'Give the URL as idunn offsite init had it, with its prefix. On a machine with the fleet, idunn offsite list shows the backups.',
  }),
  'offsite-ambiguous': userFinal({
    reason: 'The bucket holds backups of several fleets, or of machines that ran at the same time.',
    remedy: 'Choose one with --source.',
  }),
  'offsite-failed': systemRetryable({
    reason: 'Backups could not be brought to the bucket or from it.',
    remedy:
      'Remove the cause. Backups wait on this machine, and Idunn tries again within five minutes; idunn offsite backup tries at once.',
  }),
  'offsite-damaged': systemRetryable({
    reason: 'The off-site place has lost data that some of its backups need. Idunn restores only from the others.',
    remedy:
      'Find out what deleted files there. idunn offsite list marks those backups. The incident closes once they are whole again, or retention has dropped them.',
  }),
  'offsite-second-machine': userRetryable({
    reason: 'Another machine also backs up this fleet, so both may serve, each with its own data.',
    remedy:
      'Run idunn fleet down on the one that should not serve, and keep its daemon from starting. The incident closes once that machine has missed a scheduled backup.',
  }),
  'offsite-overdue': systemRetryable({
    reason: 'Backups have waited more than six hours for their upload.',
    remedy: 'Check the network and the store; idunn offsite list shows what waits.',
  }),
});
