export type { ScrubBackup } from '../scrub/scrub-backup.ts';
export { grantFile } from './grant-store.ts';
export type { LiveTasks } from './tasks.ts';
export type { BackupFindings, BackupTrialRequest, BackupTrialRunner } from './try-backup.ts';
