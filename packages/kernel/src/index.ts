export { canonicalJson } from './canonical.ts';
export { type CatalogueEntry, type Code, catalogue, catalogueByRoom, isCode } from './catalogue/index.ts';
export {
  type ChangedRows,
  changedRowsLines,
  changeSqliteRows,
  hasRowCount,
  noRowWarning,
  rowsOfTags,
  totalRows,
  whyUnscrubbed,
} from './changed-rows.ts';
export {
  type Clock,
  elapsedMs,
  type Ids,
  isTimelyOperationId,
  type Moment,
  moment,
  risingId,
  type Timers,
  untimelyFrom,
} from './clock.ts';
export {
  acceptFlags,
  CONSENT_KINDS,
  type ConsentKind,
  consentTo,
  consentToDrop,
  isLasting,
  kindOfConsent,
  needsOperator,
  type Question,
  questionsOf,
  unanswered,
} from './consent.ts';
export { decryptFor, encryptFor } from './crypto/cipher.ts';
export {
  type Envelope,
  type Header,
  keyIdOf,
  PAYLOAD_TYPE,
  preAuthEncoding,
  publicKeyFromBase64,
  publicKeyToBase64,
  type SignedPayload,
  type SigningKey,
  signEnvelope,
  signedBy,
} from './crypto/envelope.ts';
export {
  createKeyFile,
  type KeyFile,
  keyRecordPath,
  loadKeyFile,
  loadKeyRecord,
  readSeedFile,
  writeNewFile,
  writeSeedFile,
} from './crypto/key-file.ts';
export {
  freshSeed,
  KEY_PURPOSES,
  type KeyPurpose,
  type KeyRecord,
  type KeyUse,
  keyRecordSchema,
  publicKeyOf,
  signingKeyFromSeed,
  usableKey,
  type VerificationKey,
  verificationKey,
  verificationKeyOf,
} from './crypto/keys.ts';
export {
  envelopeSchema,
  headerSchema,
  MAX_PAYLOAD_BYTES,
  type OpenedEnvelope,
  openEnvelope,
  type Shape,
  type VerifiedPayload,
  verifyEnvelope,
} from './crypto/open-envelope.ts';
export {
  authorizationSpan,
  EVERY_MACHINE,
  openReleaseAuthorization,
  RELEASE_AUTHORIZATION,
  type ReleaseAuthorization,
  releaseAuthorizationSchema,
  signReleaseAuthorization,
} from './crypto/release-authorization.ts';
export { scramVerifier } from './crypto/scram.ts';
export { openBox, type SealedBox, sealBox } from './crypto/sealed-box.ts';
export { DIGEST_PATTERN, type Digest, digestBytes, digestJson, isDigest, shortDigest } from './digest.ts';
export { isErrno, messageOf } from './errors.ts';
export { absent, type Evidence, seen, unknown } from './evidence.ts';
export { DEFAULT_HOME, GUESS_MARK } from './first-try.ts';
export { ANY_ANSWER, SUCCESS_OR_REDIRECT } from './health-statuses.ts';
export { type Json, type JsonObject, parseJsonOrNull } from './json.ts';
export { LETS_ENCRYPT } from './lets-encrypt.ts';
export { Loop } from './loop.ts';
export { megabytes } from './megabytes.ts';
export { holdsNoData, isWithin } from './paths.ts';
export { admitsLoopback, isPrivateAddress } from './private-address.ts';
export { asking, DROPS_DATA, isDiskFull, type Outcome, ok, type Refusal, refusal, refused } from './refusal.ts';
export { RoundLoop } from './round-loop.ts';
export { sideBySide } from './side-by-side.ts';
export {
  checkKey,
  conflictOf,
  type EncodedBatch,
  encodeBatch,
  isRecordId,
  pageLimit,
  raised,
  type Versions,
} from './store/batch.ts';
export { chained, EMPTY_HISTORY, type HistoryHead, historyEntrySchema } from './store/history.ts';
export { type RecordCodec, type RecordKind, recordCodec } from './store/kinds.ts';
export { STORE_FORMAT } from './store/limits.ts';
export {
  type Batch,
  type BatchConditions,
  type CommitResult,
  type HistoryDraft,
  type HistoryEntry,
  type Mutation,
  type RecordKey,
  type RecordStore,
  type RecordValue,
  type RequiredRecord,
  type Space,
  STATE_VERSION_KEY,
  type StoredRecord,
  StoreFault,
} from './store/port.ts';
export { resultCodeOf } from './store/sqlite/faults.ts';
export { entriesBeyond, formatOf, lockStore, returnToCopy, saveCopy, undoReturn } from './store/sqlite/offline.ts';
export { openRecordStore, type SqliteRecordStore } from './store/sqlite/open.ts';
export { monotonicClock, systemClock } from './system/clock.ts';
export { namesIn } from './system/directory-names.ts';
export { bytesForCopiesAtSync, freeBytesAt, freeBytesAtSync, freeRoomAt, freeRoomAtSync } from './system/disk-room.ts';
export { findProgram, isExecutable } from './system/find-program.ts';
export { hashFile } from './system/hash-file.ts';
export { randomIds } from './system/ids.ts';
export { keepSocket } from './system/kept-socket.ts';
export { LINUX_CAPABILITIES } from './system/linux-capabilities.ts';
export { NETWORK_VARIABLES } from './system/network-variables.ts';
export { O_PATH } from './system/open-flags.ts';
export { ownUser } from './system/own-user.ts';
export { type PlainFile, readPlainFile, readPlainFileSync } from './system/plain-file.ts';
export { killGroup, ON_WINDOWS, OWN_GROUP, windowsDirectory, withWindowsVariables } from './system/platform.ts';
export { listenPrivately, type PrivateServer, type SocketAudience } from './system/private-socket.ts';
export { holdLock, type LockAttempt } from './system/process-lock.ts';
export { replaceFile, syncToDisk, type Written } from './system/replace-file.ts';
export { SMALL_HEAP } from './system/small-heap.ts';
export { returnSpareMemory } from './system/spare-memory.ts';
export { backUpDatabase } from './system/sqlite-backup.ts';
export { type DatabaseVerdict, verdictOn } from './system/sqlite-verdict.ts';
export { systemTimers } from './system/timers.ts';
export { flushDirectory, openToFlush, refuseLink, renameOver } from './system/windows-files.ts';
export {
  type DecodedJson,
  type DecodedText,
  decodeJson,
  decodeText,
  lookalikeAt,
  lookalikeIn,
  readTextFile,
  type TextFault,
  whyInstallReadsSource,
} from './text/index.ts';
export { Turns } from './turns.ts';
export { pause, unless, within } from './waiting.ts';

// Aliases for the names that were released.

export { fileWithPath, type RestoreSource, restoreSourceOf } from './messages/restore-source.ts';
export {
  DATABASE_KINDS,
  DATABASES,
  type DatabaseProduct,
  SERVER_KINDS,
  SERVER_STORE_KINDS,
  SERVERS,
  type ServerKind,
  type ServerProduct,
  STORE_KINDS,
} from './server-kinds.ts';
export {
  majorOfServer,
  type NamedServer,
  otherMajor,
  type PartBackup,
  parseServer,
  partBackups,
  SERVER_MEMORY_LIMIT,
  SERVER_PASSWORD,
  SERVER_SNAPSHOT,
  snapshotBeside,
  versionOfServer,
} from './servers.ts';
export type { BatchConditions as BatchGuards } from './store/port.ts';
export type { LockAttempt as Held } from './system/process-lock.ts';
export { compareToolVersions, TOOL_NAMES, TOOL_PROGRAMS, type ToolName } from './tools.ts';
export { unitRestrictions } from './unit-restrictions.ts';
