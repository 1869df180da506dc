// Looks at a project's data: whether there is any, how much, and whether a copy's containers have written to it.
import { createHash } from 'node:crypto';
import { lstat, readdir, statfs } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { walkTree } from '@idunn/stores/exact';
import { namesIn } from '@idunn/system/files';
import type { RunnableProject } from '../ports.ts';
import { below, pathsOf } from '../run/storage.ts';

/** The most entries that are compared. Walking more would take longer than trying the old version. */
const ENTRY_LIMIT = 10_000;
const ENTRIES_PER_TURN = 200;

/**
 * Maps paths in the data directory to their fingerprints. `null` means unknown and counts as changed: the tree is too
 * large, or it changed during the walk.
 */
export type DataFingerprints = ReadonlyMap<string, string | null>;

/** The paths in the data directory that a service can write on a copy. '' stands for any path outside it. */
function writablePaths({ model, placement }: RunnableProject, service: string): readonly string[] {
  const definition = model.services[service] ?? {};
  const mounts = (definition.volumes ?? []).filter(
    ({ type, read_only: isReadOnly }) => type !== 'tmpfs' && !isReadOnly,
  );
  return mounts.map((mount) => {
    const [mounted] = pathsOf(model, { volumes: [mount] });
    return (mounted && below(placement.data, mounted.path)) ?? '';
  });
}

export const hasData = (project: RunnableProject, service: string): boolean =>
  writablePaths(project, service).some((path) => path !== '');

export async function fingerprintsOf(project: RunnableProject): Promise<DataFingerprints> {
  const fingerprints = new Map<string, string | null>();
  for (const path of new Set(Object.keys(project.model.services).flatMap((name) => writablePaths(project, name)))) {
    fingerprints.set(
      path,
      path === '' ? null : await fingerprintOf(join(project.placement.data, path)).catch(() => null),
    );
  }
  return fingerprints;
}

/** The paths that may have changed. The empty string stands for any path outside the data directory. */
export const writtenPaths = (before: DataFingerprints, after: DataFingerprints): readonly string[] =>
  [...after].flatMap(([path, fingerprint]) => (fingerprint === null || fingerprint !== before.get(path) ? [path] : []));

/**
 * A digest that changes when a tree does. For a file it uses the change time, which no program can set. For a directory
 * it uses the names inside, because Docker touches the times of directories.
 */
async function fingerprintOf(root: string): Promise<string> {
  const hash = createHash('sha256');
  const paths = [root];
  for (const path of paths) {
    const status = await lstat(path, { bigint: true });
    const version = status.isDirectory() ? '' : `${status.ino} ${status.size} ${status.ctimeNs}`;
    hash.update(`${path}\0${status.mode} ${status.uid} ${status.gid} ${version}\0`);
    const names = status.isDirectory() ? await readdir(path) : [];
    if (paths.length + names.length > ENTRY_LIMIT) throw new RangeError(`${root} has too many entries`);
    paths.push(...names.toSorted().map((name) => join(path, name)));
  }
  return hash.digest('hex');
}

/** Whether no volume or mounted path holds a file. The files directly in the data directory are Idunn's own. */
export async function isEmptyData(data: string): Promise<boolean> {
  if ((await namesIn(data)).length === 0) return true;
  const directories = [data];
  for (const directory of directories) {
    const entries = await readdir(directory, { withFileTypes: true });
    if (directory !== data && entries.some((entry) => !entry.isDirectory())) return false;
    if (directories.length + entries.length > ENTRY_LIMIT) return false;
    directories.push(...entries.flatMap((entry) => (entry.isDirectory() ? join(directory, entry.name) : [])));
  }
  return true;
}

/** Whether the files take more than `limitBytes`. They are counted only if that much of the whole disk is in use. */
export async function isLargerThan(data: string, limitBytes: number): Promise<boolean> {
  const disk = await statfs(data).catch(() => null);
  if (disk === null || (disk.blocks - disk.bfree) * disk.bsize <= limitBytes) return false;
  let [bytes, entries] = [0, 0];
  for (const { status } of walkTree(dirname(data), basename(data))) {
    bytes += Math.min(status.size, status.blocks * 512);
    if (bytes > limitBytes) return true;
    if (++entries % ENTRIES_PER_TURN === 0) await setImmediate();
  }
  return false;
}
