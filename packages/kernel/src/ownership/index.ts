export { O_PATH } from '../system/open-flags.ts';
export { pipeNameOf } from '../system/pipe-names.ts';
export { makePrivate, ownSid, sharedWith } from './access-list.ts';
export { runsBesideFirst } from './first-process.ts';
export { libc, openLibc } from './libc.ts';
export { type HeldSocket, isStillHeld, type Listener, listenerOf, listeningOn, socketAmong } from './listener.ts';
export { type PeerCredentials, peerOf } from './peer.ts';
export { connectPinned, failConnect, type Pinned, pin, pinSync, type SyncPinned } from './pin.ts';
export { connectPrivately, openPipe } from './pipe.ts';
export { lives } from './process.ts';
export { readSecretFile } from './secret-file.ts';
export { sharedRead } from './shared-read.ts';
export { DATABASE_NAME, hasSqliteHeader, SQLITE_HEADER } from './sqlite-header.ts';
export { type DatabaseSearch, databasesBelow, strayDatabases } from './stray-databases.ts';
export { entriesOf, removeTree, takeDirectory } from './tree.ts';
export { PathTrust, quotedPath, type Untrusted } from './trusted-path.ts';
export { addressOf, KOFFI, koffiPath, windowsCalls } from './win32.ts';
export {
  creationTime,
  hasExited,
  jobName,
  kernel32,
  openJob,
  openProcess,
  windowsError,
  windowsLife,
  withHandle,
} from './windows-process.ts';
