export type { CopyContext } from '../../system/run-program.ts';
export { runCopier } from '../copy/run-copier.ts';
export { CLAIM_FILE, syncDirectory } from '../sqlite-lease/claim-file.ts';
export { assembleBackup } from './assemble.ts';
export { type BackupFile, type BackupListing, fileNameOf, listBackups } from './directory.ts';
export { type BackupDriver, createBackupDriver } from './driver.ts';
export { type BackupManifest, hasSoundDatabases } from './manifest.ts';
export { isObstacle } from './obstacles.ts';
export { runArchiver } from './run-archiver.ts';
