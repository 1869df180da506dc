import { entries, SYSTEM_FINAL, SYSTEM_RETRYABLE } from '../entry.ts';

export const copiesErrors = entries({
  'copy-failed': {
    reason: 'The data of a service cannot be copied, marked or set aside on this machine.',
    remedy:
      'Remove the cause that is named, often a full disk or a database that its program locks. Idunn tries again.',
    ...SYSTEM_RETRYABLE,
  },
  'copy-unfinished': {
    reason: 'The last writes of a service did not reach the bucket in time, so it stays on its machine.',
    remedy: 'Idunn tries again. idunn status shows how far the copy is, and idunn doctor tries the bucket.',
    ...SYSTEM_RETRYABLE,
  },
  'copy-unfetched': {
    reason: 'A copy in the bucket could not be restored on this machine.',
    remedy: 'Check the free disk space here, and run idunn doctor, which tries the bucket.',
    ...SYSTEM_RETRYABLE,
  },
  'copy-incomplete': {
    reason: 'A released copy does not end with the last write of its home, so nothing starts on it.',
    remedy: 'The machine that released the service still has its data, and takes it back. Keep that machine running.',
    ...SYSTEM_FINAL,
  },
  'copy-differs': {
    reason: 'A copy that was restored from the bucket differs from the data that it was made of.',
    remedy: 'Both are kept where the incident says. Compare them, take a backup, and check the disk and the bucket.',
    ...SYSTEM_FINAL,
  },
  'database-damaged': {
    reason: 'The file of a service’s database is damaged, and so is its copy. A failover or a move would refuse it.',
    remedy: 'On its home, run idunn restore --at with a time before the damage, or repair it with .recover of sqlite3.',
    ...SYSTEM_FINAL,
  },
  'copy-unproven': {
    reason: 'A copy could not be restored and compared with its data.',
    remedy: 'The comparison needs the bucket, and free disk space of twice the size of the database. Run idunn doctor.',
    ...SYSTEM_RETRYABLE,
  },
});
