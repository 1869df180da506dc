// Creates the stand-ins that a copy mounts instead of the machine's paths, so that it changes nothing real (C2).
import { createHash } from 'node:crypto';
import { constants, existsSync, type Stats } from 'node:fs';
import { chmod, chown, copyFile, mkdir, realpath, stat, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type FileSystem, hasFileSystem } from '@idunn/kernel/trees';
import { isBelow } from '@idunn/system';
import type { StandIn } from './isolate.ts';

/** The largest file of the machine that is copied. A larger one is mounted read-only. */
const COPIED_FILE_BYTES = 64 * 1_024 ** 2;
const HARMLESS_DEVICE = /^\/dev\/(?:null|zero|u?random)$/;
/** An overlay on another file system may not mount. */
const OVERLAYABLE: readonly FileSystem[] = ['ext4', 'xfs', 'btrfs', 'f2fs', 'tmpfs'];

/** `paths` maps each path to whether a container may write to it. Stand-ins that exist in `directory` are reused. */
export async function makeStandIns(
  paths: ReadonlyMap<string, boolean>,
  directory: string,
): Promise<ReadonlyMap<string, StandIn>> {
  const standIns = new Map<string, StandIn>();
  if (paths.size > 0) await mkdir(directory, { recursive: true, mode: 0o700 });
  for (const [path, isWritable] of paths) standIns.set(path, await makeStandIn(path, isWritable, directory));
  return standIns;
}

async function makeStandIn(path: string, isWritable: boolean, directory: string): Promise<StandIn> {
  if (HARMLESS_DEVICE.test(path)) return { kind: 'path', path, isWritable };
  const name = `host-${createHash('sha256').update(path).digest('hex').slice(0, 12)}`;
  const standInPath = join(directory, name);
  const stats = await stat(path).catch(() => null);
  if (stats?.isFile() === true) {
    if (!isWritable || stats.size > COPIED_FILE_BYTES) return { kind: 'path', path, isWritable: false };
    await makeLike(stats, standInPath, () => copyFile(path, standInPath, constants.COPYFILE_FICLONE));
  } else if (stats === null || stats.isDirectory()) {
    await makeLike(stats, standInPath, () => mkdir(standInPath));
    const lower = stats === null ? null : await realpath(path);
    if (lower !== null && (await canOverlay(lower, directory))) {
      await mkdir(`${standInPath}.work`, { recursive: true });
      return {
        kind: 'overlay',
        volume: name,
        options: `lowerdir=${lower},upperdir=${standInPath},workdir=${standInPath}.work`,
      };
    }
  } else {
    // The path is a socket (such as Docker's), a named pipe or a device. The copy gets an empty file instead.
    await makeLike(stats, standInPath, () => writeFile(standInPath, '', { flag: 'wx' }));
  }
  return { kind: 'path', path: standInPath, isWritable: true };
}

/** Creates `path` by `make` unless it exists, and gives it the original's owner and mode. */
async function makeLike(original: Stats | null, path: string, make: () => Promise<unknown>): Promise<void> {
  if (existsSync(path)) return;
  await make();
  if (original === null) return;
  await chown(path, original.uid, original.gid);
  await chmod(path, original.mode & 0o1777);
}

/** Whether a directory can get an overlay. The kernel refuses nested layers, and some characters break the options. */
async function canOverlay(lower: string, directory: string): Promise<boolean> {
  const upper = await realpath(directory);
  if (lower === '/' || isBelow(lower, '/dev') || isBelow(upper, lower) || /[,:\\"\n]/.test(lower + directory))
    return false;
  const disks = await Promise.all([statfs(lower), statfs(upper)]);
  return disks.every((disk) => hasFileSystem(disk, OVERLAYABLE));
}
