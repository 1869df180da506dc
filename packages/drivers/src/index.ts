export { placeholderCredentials } from '@idunn/router';
export * from './build/bubblewrap/index.ts';
export { createContainerRunner } from './build/container-runner/runner.ts';
export * from './build/git/index.ts';
export * from './build/runner/index.ts';
export * from './runtime/activations/index.ts';
export * from './runtime/attendant/index.ts';
export * from './runtime/channel/index.ts';
export { withBuildLogs } from './runtime/logs/build-log.ts';
export { isFailureLog } from './runtime/logs/failure-log.ts';
export { logReader, type Whose } from './runtime/logs/log-reader.ts';
export type * from './runtime/logs/port.ts';
export { isBuildOutput } from './runtime/logs/port.ts';
export * from './runtime/observer-link/index.ts';
export * from './runtime/process/index.ts';
export * from './runtime/rehearsal/look/port.ts';
export * from './runtime/rehearsal/migrate/index.ts';
export * from './runtime/removal/index.ts';
export type * from './runtime/supervisor/executing.ts';
export type * from './runtime/supervisor/joining.ts';
export type * from './runtime/supervisor/port.ts';
export * from './traffic/acme/index.ts';
export * from './traffic/router/index.ts';
export * from './traffic/sites/index.ts';

// Aliases for the names that were released.

// Released under these names.
export type { CopyContext, CopyContext as CopySite } from '@idunn/kernel/helper';
export { acmeDirectory } from '@idunn/router';
export type { ReaderAccount as Account } from './build/git/reader.ts';
export { isRootUser } from './runtime/containers/image-user.ts';
export type { ObserverDriver as ObserverLink } from './runtime/observer-link/observer-link.ts';
export type * from './runtime/supervisor/manager.ts';
export { routeCapabilities } from './traffic/proxies/capabilities.ts';
export * from './traffic/proxies/directory.ts';
export * from './traffic/proxies/dispatch.ts';
export type * from './traffic/proxies/port.ts';

// Released from here, before these names moved to `@idunn/system`.

export {
  checkReadable,
  createSecretStore,
  type DriverTrial,
  decryptFor,
  encryptFor,
  type Keyring,
  keyAnswer,
  type ListedKey,
  notSet,
  openBox,
  openKeyring,
  publicSigner,
  readSecret,
  SECRET_KINDS,
  type SealedBox,
  type SecretChange,
  type SecretSources,
  type SecretStore,
  type SecretStoreOptions,
  type SecretValue,
  type StoredSecrets,
  sealBox,
} from '@idunn/system';

// Released from here, before these names moved to `@idunn/stores`.

export {
  type AssembleRequest,
  assembleBackup,
  type BackupDriver,
  type BackupFacts,
  type BackupFile,
  type BackupListing,
  type BackupManifest,
  backupAt,
  CLAIM_FILE,
  createBackupDriver,
  createSqliteLease,
  type DatabaseDeps,
  type DatabaseLogin,
  type DatabaseLogins,
  databaseOf,
  deleteState,
  type ForeignStore,
  fileNameOf,
  findPrograms,
  type HostLease,
  hasOwnName,
  hasSoundDatabases,
  identifier,
  inSession,
  isObstacle,
  libpqVariables,
  listBackups,
  literal,
  majorOf,
  orRefusal,
  outermost,
  type PostgresServers,
  packOriginals,
  removeBackup,
  returnStores,
  runArchiver,
  runCopier,
  type Session,
  SqlError,
  type SqliteLease,
  startHelper,
  stateEntries,
  syncDirectory,
  type TakeRequest,
  TemporaryServers,
  type VerifyRequest,
  whyNoWayBack,
  withOriginals,
  withPostgres,
} from '@idunn/stores';
