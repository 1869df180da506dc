import { post } from './call.ts';

const LINES = { as: 'application/x-ndjson' } as const;
const AT = '/v1/targets/:target/backups';

/** The calls about backups that report the progress of their copies. */
export const backupCopies = {
  followBackup: post(`${AT}/take`, 'Take a backup, with progress', 'followBackupRequest', 'backupEvent', LINES),
  browseBackup: post(`${AT}/contents`, 'What a backup holds', 'backupContentsRequest', 'backupContentsEvent', LINES),
  copyFromBackup: post(
    `${AT}/copy`,
    'Copy a path out of a backup',
    'copyFromBackupRequest',
    'copyFromBackupEvent',
    LINES,
  ),
};
