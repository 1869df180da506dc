export { grantFile } from './grant-store.ts';
export type { ScrubBackup } from './scrub-backup.ts';
export type { LiveTasks } from './tasks.ts';
export type { BackupFindings, BackupTrialRequest, BackupTrialRunner } from './try-backup.ts';
