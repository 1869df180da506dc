// A small entry point for processes that only copy a directory. Visitors wait while such a process starts, and the
// package's main entry takes several times as long to load.
export { isErrno, messageOf } from '../errors.ts';
export { copyMeter } from '../helper/copy-meter.ts';
export { megabytes } from '../megabytes.ts';
export { openLibc } from '../ownership/libc.ts';
export { pinSync, type SyncPinned } from '../ownership/pin.ts';
export { SQLITE_HEADER } from '../ownership/sqlite-header.ts';
export { removeTree } from '../ownership/tree.ts';
export { systemClock } from '../system/clock.ts';
export { bytesForCopiesAtSync, freeBytesAt, freeBytesAtSync } from '../system/disk-room.ts';
export { type FileSystem, hasFileSystem, SHARING_BLOCKS } from '../system/file-system-types.ts';
export { syncToDisk } from '../system/replace-file.ts';
