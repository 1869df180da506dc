import { lstat, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { ArtifactFile, SealedArtifact } from '@idunn/config';
import { sealedArtifact } from '@idunn/config/model/artifact';
import { CHECKS } from '@idunn/kernel/messages';
import { atOnce } from '../adapters/at-once.ts';
import { absentAsNull, digestFile } from '../adapters/files.ts';
import { walk } from '../adapters/walk.ts';
import { looksAsSealed } from '../adapters/windows-tree.ts';
import { type AuditCheck, differs, good, unread } from './check.ts';

/** How many files are digested concurrently. Enough to keep one disk busy. */
const READ_AT_ONCE = 4;
/** How many differences are listed by name. The rest are only counted. */
const SHOWN = 5;

/** Recomputes the digest of every file of an installed artifact, and looks for files that were not sealed. */
export async function auditArtifact(directory: string, artifact: SealedArtifact): Promise<AuditCheck> {
  const { id, kind, files, digest } = artifact;
  const check = `${CHECKS.artifact} ${id}`;
  if (sealedArtifact(id, kind, files).digest !== digest) {
    return differs(check, `its list of files does not hash to ${digest}`);
  }
  const root = join(directory, id);
  try {
    const onDisk =
      kind === 'directory' ? (await walk(root)).filter((entry) => entry.kind !== 'directory') : [{ path: '' }];
    const changedPaths = new Set(onDisk.map(({ path }) => path));
    for (const { path } of files) changedPaths.delete(path);
    await atOnce(READ_AT_ONCE, files, async (file) => {
      if (!(await isAsSealed(join(root, file.path), file))) changedPaths.add(file.path);
    });
    if (changedPaths.size === 0) {
      const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
      return good(
        check,
        `${files.length === 1 ? '1 file' : `${files.length} files`}, ${bytes} bytes, digested again: ${digest}`,
      );
    }
    const shownPaths = [...changedPaths]
      .toSorted()
      .slice(0, SHOWN)
      .map((path) => (path === '' ? id : `${id}/${path}`));
    const more = changedPaths.size > SHOWN ? ` and ${changedPaths.size - SHOWN} more` : '';
    return differs(check, `changed since the build: ${shownPaths.join(', ')}${more}`);
  } catch (error) {
    return unread(check, error, `${root} is not there`);
  }
}

async function isAsSealed(path: string, file: ArtifactFile): Promise<boolean> {
  const stat = await lstat(path).catch(absentAsNull);
  if (stat === null) return false;
  if (file.link !== undefined) return stat.isSymbolicLink() && (await readlink(path)) === file.link;
  if (!looksAsSealed(stat, file)) return false;
  return (await digestFile(path)) === file.digest;
}
