// Packs a project's data in the format of every backup. What that format leaves out goes into standard tar headers.
import { lstatSync, readlinkSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import { PROJECT_STORE } from '@idunn/config';
import { pinSync } from '@idunn/kernel/ownership';
import { type ArchiveEntry, type BackupFacts, type BackupManifest, STATE } from '../backups/manifest.ts';
import { NOWHERE, readArchive } from '../backups/read-archive.ts';
import { type ArchiveSource, writeSources } from '../backups/write-archive.ts';
import { isSparse } from '../copy/sparse.ts';
import { paxOf } from './headers.ts';
import { metadataOf } from './metadata.ts';
import { encodeName, encodePath } from './names.ts';
import { type ExactEntry, walkTree } from './walk.ts';

/** Reads an archive only to check it. */
export const CHECK_ONLY: typeof NOWHERE = { ...NOWHERE, isExact: true };

/** Packs the data in `root`, which nothing may change meanwhile, into the empty `file`, and reads that back. */
export async function packExact(root: string, file: string, facts: BackupFacts): Promise<BackupManifest> {
  await writeSources(() => exactSources(root), file, facts);
  return readArchive(file, CHECK_ONLY);
}

/** An entry's type in an archive. It is `null` for a socket or a device, which no backup holds. */
export function typeOf(status: Stats): ArchiveEntry['type'] | null {
  if (status.isFile()) return 'file';
  if (status.isDirectory()) return 'directory';
  if (status.isSymbolicLink()) return 'symlink';
  return status.isFIFO() ? 'fifo' : null;
}

/** Yields the entries to pack, by default all. `entries` must have each directory before what lies in it. */
export function* exactSources(
  root: string,
  entries: Iterable<ExactEntry> = walkTree(root, PROJECT_STORE.path),
): Generator<ArchiveSource> {
  // Without this, data that has gone would make a valid and empty backup.
  lstatSync(join(root, PROJECT_STORE.path));
  const firstNames = new Map<string, string>();
  for (const { path: rawPath, file, status } of entries) {
    const path = encodePath(rawPath);
    const fileType = typeOf(status);
    if (fileType === null) continue;

    // A file with several names is packed once. Each later name becomes a hard link to the first.
    const inode = fileType === 'file' && status.nlink > 1 ? `${status.dev} ${status.ino}` : null;
    const firstName = inode === null ? undefined : firstNames.get(inode);
    if (inode !== null && firstName === undefined) firstNames.set(inode, `${STATE}/${path}`);
    const type = firstName === undefined ? fileType : 'link';
    const linkname = fileType === 'symlink' ? encodeName(readlinkSync(file, 'latin1')) : (firstName ?? null);

    using content = type === 'file' ? pinSync(file) : null;
    const metadata = metadataOf(file, status);
    const { uid, gid, mode, mtimeMs } = metadata;
    yield {
      entry: { path, type, mode: mode & 0o777, size: type === 'file' ? status.size : 0, linkname },
      details: { mtime: new Date(mtimeMs), mode, isSparse: type === 'file' && isSparse(status), uid, gid },
      file: content?.path ?? null,
      pax: paxOf(metadata),
    };
  }
}
