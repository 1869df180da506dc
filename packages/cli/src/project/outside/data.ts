// Finds the data that Compose would mount from the user's folder, and that a first `up` does not send.
import { collectFolder, DATA_FILE, isWithin } from '../folder/collect.ts';
import { filesOf, sourceKey } from './files.ts';
import type { FolderComparison } from './folder.ts';
import type { FolderInput } from './input.ts';

const LOG = /\.log(?:\.\d+)?(?:\.gz)?$/;

/** The paths with data. Logs and empty files do not count, and among mounted sources only a database does. */
export function dataPaths(comparison: FolderComparison, inputs: readonly FolderInput[]): readonly string[] {
  const { folder, project, reading } = comparison;
  const writable = reading.mounts.filter(({ isWritable }) => isWritable).map(({ path }) => path);
  // A folder that the user cannot read is listed as a file, and a container has written it.
  const hasContent = (file: string): boolean => !LOG.test(file) && folder.status(file)?.size !== 0;
  const unsent = inputs.flatMap(({ key, path, handling }) => {
    if (path === undefined || handling !== 'name-once' || !writable.some((root) => isWithin(path, root))) return [];
    const isAmongSources = key === sourceKey(path);
    return isAmongSources && !filesOf(comparison, path).some((file) => DATA_FILE.test(file) && hasContent(file))
      ? []
      : path;
  });
  const leftOut = folder.isPlain ? collectFolder(folder.top, project, []).data : [];
  const holdsData = (path: string): boolean =>
    filesOf(
      comparison,
      folder.fromHome(path),
      (file) => folder.status(file)?.isFile() === true && (!hasContent(file) || folder.tracks(file)),
    ).length > 0;
  return [...new Set([...unsent, ...leftOut])].filter(holdsData);
}
