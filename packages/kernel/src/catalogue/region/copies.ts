import { entries, systemFinal, systemRetryable } from '../entry.ts';

export const copiesErrors = entries({
  'copy-failed': systemRetryable({
    reason: 'The data of a service cannot be copied, marked or set aside on this machine.',
    remedy:
      'Remove the cause that is named, often a full disk or a database that its program locks. Idunn tries again.',
  }),
  'copy-unfinished': systemRetryable({
    reason: 'The last writes of a service did not reach the bucket in time, so it stays on its machine.',
    remedy: 'Idunn tries again. idunn status shows how far the copy is, and idunn doctor tries the bucket.',
  }),
  'copy-unfetched': systemRetryable({
    reason: 'A copy in the bucket could not be restored on this machine.',
    remedy: 'Check the free disk space here, and run idunn doctor, which tries the bucket.',
  }),
  'copy-incomplete': systemFinal({
    reason: 'A released copy does not end with the last write on the old machine, so nothing starts on it.',
    remedy: 'The machine that released the service still has its data, and takes it back. Keep that machine running.',
  }),
  'copy-unsaved': systemRetryable({
    reason: 'A Redis or Valkey did not save before a copy, so a failover may lose more of its data than status says.',
    remedy: 'Remove the cause that is named. The incident closes after the next copy for which it saves.',
  }),
  'copy-differs': systemFinal({
    reason: 'A copy that was restored from the bucket differs from the data that it was made of.',
    remedy: 'Both are kept where the incident says. Compare them, take a backup, and check the disk and the bucket.',
  }),
  'database-damaged': systemFinal({
    reason: 'The file of a service’s database is damaged, and so is its copy. A failover or a move would refuse it.',
    remedy: 'Run idunn restore --at with a time before the damage, or repair it with .recover of sqlite3.',
  }),
  'copy-unproven': systemRetryable({
    reason: 'A copy could not be restored and compared with its data.',
    remedy: 'The comparison needs the bucket, and free disk space of twice the size of the database. Run idunn doctor.',
  }),
});
