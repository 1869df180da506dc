export { type BackupFile, type BackupListing, fileNameOf, listBackups } from './directory.ts';
export { type BackupDriver, createBackupDriver } from './driver.ts';
export type { BackupManifest } from './manifest.ts';
