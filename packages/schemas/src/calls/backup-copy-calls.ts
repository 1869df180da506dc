import { get, post } from './call.ts';

const LINES = { as: 'application/x-ndjson' } as const;
const AT = '/v1/targets/:target/backups';

/** The calls about backups that stream: their bytes, or the progress of a copy. */
export const backupCopies = {
  followBackup: post(`${AT}/take`, 'Take a backup, with progress', 'followBackupRequest', 'backupEvent', LINES),
  followOffsiteBackup: post(
    '/v1/offsite/backups/take',
    'Back up and upload everything, with progress',
    'offsiteBackupRequest',
    'offsiteBackupEvent',
    LINES,
  ),
  browseBackup: post(`${AT}/contents`, 'What a backup holds', 'backupContentsRequest', 'backupContentsEvent', LINES),
  copyFromBackup: post(
    `${AT}/copy`,
    'Copy a path out of a backup',
    'copyFromBackupRequest',
    'copyFromBackupEvent',
    LINES,
  ),
  prepareDownload: post(
    '/v1/targets/:target/backups/download',
    'Get the ticket for a download',
    'backupDownloadRequest',
    'backupDownload',
  ),
  downloadBackup: get('/v1/targets/:target/backups/download', 'The backup of a ticket', 'backupBytes', {
    query: 'backupTicketQuery',
    as: 'application/octet-stream',
  }),
  uploadBackup: post('/v1/targets/:target/backups/upload', 'Send up to 1 MiB of a backup', 'bytes', 'backupUpload', {
    query: 'backupPieceQuery',
  }),
};
