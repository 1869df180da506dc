export { runCopier } from '../copy/run-copier.ts';
export { CLAIM_FILE, syncDirectory } from '../sqlite-lease/claim-file.ts';
export { type AssembleRequest, assembleBackup } from './assemble.ts';
export {
  type BackupFile,
  type BackupListing,
  backupAt,
  fileNameOf,
  hasOwnName,
  isUploadedBackup,
  listBackups,
  placeSnapshot,
  removeBackup,
} from './directory.ts';
export { type BackupDriver, createBackupDriver } from './driver.ts';
export { type BackupFacts, type BackupManifest, hasSoundDatabases, pulledImages } from './manifest.ts';
export { otherDatabases } from './other-databases.ts';
export { receiveBackup } from './receive.ts';
export { runArchiver } from './run-archiver.ts';
export { snapshotNote } from './snapshot-note.ts';
export type { SnapshotImport } from './staging.ts';
export type { TakeRequest } from './take.ts';
export { type BackupUploadOrder, keepUploadedBackup, readAsOneFile } from './transfer.ts';
export type { VerifyRequest } from './verify.ts';
export { isObstacle } from './warnings.ts';
