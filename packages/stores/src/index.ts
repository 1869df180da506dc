export { type ForeignStore, packOriginals, startHelper, withOriginals } from './adopt/originals.ts';
export { returnStores, whyNoWayBack } from './adopt/return-stores.ts';
export { type AssembleRequest, assembleBackup } from './backups/assemble.ts';
export { backUpFor, prepareFor } from './backups/before-migration.ts';
export { isOfExactCopy, positionOf, type StateCopyRequest } from './backups/copy-state.ts';
export { type BackupCounts, uncompared, whyCountsDiffer } from './backups/counts.ts';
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
} from './backups/directory.ts';
export { type BackupDriver, createBackupDriver } from './backups/driver.ts';
export { discardFetched, fetchedIn, SNAPSHOT_FACTS, SNAPSHOT_IMAGES } from './backups/fetched.ts';
export {
  type BackupFacts,
  type BackupManifest,
  hasLiveFiles,
  hasSoundDatabases,
  isInside,
  MANIFEST,
  migrationFacts,
  pulledImages,
} from './backups/manifest.ts';
export { whyImmovable, whyNoRoomBeside } from './backups/obstacles.ts';
export { otherDatabases } from './backups/other-databases.ts';
export { inParts, LINKED_TREE, PART_LIST, sharedIn } from './backups/parts/layout.ts';
export { dropUnfinishedParts } from './backups/parts/unfinished.ts';
export type { BrowsedBackup } from './backups/paths/browse.ts';
export { PROJECT_AREAS, PROJECT_NAMES } from './backups/paths/names.ts';
export type { BrowseRequest, CopiedPath, PathCopyRequest } from './backups/paths/path-restorer.ts';
export { UNKNOWN_IMAGE } from './backups/paths/servers.ts';
export { receiveBackup, receiveTemporary } from './backups/receive.ts';
export { aboutOld, carry } from './backups/restore.ts';
export { runArchiver } from './backups/run-archiver.ts';
export { schemaIn } from './backups/schema-in.ts';
export type { Scratch } from './backups/scratch.ts';
export { isSnapshotNote, snapshotNote } from './backups/snapshot-note.ts';
export type { QuickUnpack, SnapshotImport } from './backups/staging.ts';
export { restoringOnly, stateOf } from './backups/stores.ts';
export type { TakeRequest } from './backups/take.ts';
export { type BackupUploadOrder, keepUploadedBackup, readAsOneFile } from './backups/transfer.ts';
export type { VerifyRequest } from './backups/verify.ts';
export { isObstacle } from './backups/warnings.ts';
export type { CopyAnswer, RowCounts } from './copy/copy-orders.ts';
export { bounded, emptiedSince } from './copy/findings.ts';
export { runCopier } from './copy/run-copier.ts';
export { outermost } from './copy/stores.ts';
export { type OverlayUse, orWithoutOverlays } from './copy/trial/fallback.ts';
export {
  type ConfinedBy,
  type OverlaidCopy,
  throughOverlays,
  unmountBelow,
  withOverlays,
} from './copy/trial/overlays.ts';
export { onTrialCopy, removeTrialCopy, type TrialCopy } from './copy/trial/trial-copy.ts';
export {
  lowerLayerOf,
  mountLayers,
  removeLinks,
  removeUnshared,
  setLowerLayer,
  unmountLayers,
} from './exact/links/layers.ts';
export { snapshotIn } from './exact/links/place.ts';
export { examineMysql } from './mysql/fitness.ts';
export { withMysql } from './mysql/lease.ts';
export { createMysqlStore } from './mysql/store.ts';
export { type OutsidePlace, placesFile, readPlaces } from './outside/places.ts';
export { identifier, inSession, literal, orRefusal, SqlError } from './postgres/connection.ts';
export { libpqVariables } from './postgres/dump.ts';
export { lostByDump } from './postgres/dump-losses.ts';
export { type HostLease, withPostgres } from './postgres/lease.ts';
export { databaseOf } from './postgres/names.ts';
export type { PostgresServers, Session } from './postgres/port.ts';
export { findPrograms, installedPrograms, majorOf } from './postgres/programs.ts';
export type { DatabaseDeps } from './postgres/rehearsal/source.ts';
export { TemporaryServers } from './postgres/rehearsal/temporary-server.ts';
export { strandedSlots } from './postgres/side-databases.ts';
export { createPostgresStore } from './postgres/store.ts';
export { addressOf, parseUrl } from './postgres/url.ts';
export { redisImport } from './redis/import.ts';
export { redisSnapshot } from './redis/snapshot.ts';
export { probeRedisWrites, type RedisWrites } from './redis/write-probe.ts';
export { inTransit } from './scrub/manifest-in-transit.ts';
export type { ProjectTrimOrders } from './scrub/trim-project.ts';
export { readRootCertificates } from './server/certificates.ts';
export { type SharingFindings, watchForMigration, watchSchemas, whyLiveUnshared } from './sharing/findings.ts';
export { CLAIM_FILE, syncDirectory } from './sqlite-lease/claim-file.ts';
export { createSqliteLease, type SqliteLease } from './sqlite-lease/driver.ts';
export { INCOMING, isRestoredBy, isRestoring, replacedIn } from './sqlite-lease/exchange.ts';
export { type MountInfo, parseMounts } from './sqlite-lease/mounts.ts';
export { inspectRoot, makeStoreDirectory } from './sqlite-lease/store-file.ts';
export { deleteState, stateEntries } from './store/delete-state.ts';
export { databaseFingerprintSchema, isSameDatabase } from './store/fingerprint.ts';
export type { DatabaseLogin, DatabaseLogins, HeldCopy, StorePort, WhileFrozen } from './store/port.ts';
export { seedStore } from './store/seed.ts';
export type { LoadedDump, ServerMigration, ServerStorePort, ServerUndo, TrialDatabase } from './store/server-port.ts';
export { loginsOf, type ServerStores, serverFor, storesFor } from './store/stores.ts';
export { syncRemaining } from './store/sync-remaining.ts';
