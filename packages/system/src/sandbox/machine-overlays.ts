/*
 * A read-only mount does not stop a program from connecting to a socket in it, or from using a named pipe. The kernel
 * finds the other end by the file's inode. An overlay gives each file an inode of its own. So through read-only
 * overlays a program reads the machine's files, and every socket and pipe leads nowhere, also one that is made later.
 */

import { accessSync, closeSync, constants, mkdirSync, openSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { libc, O_PATH } from '@idunn/kernel/ownership';
import type { Shown } from './mounts.ts';
import { readOnly } from './mounts.ts';
import { isBelow } from './view.ts';

const READ_ONLY_NOSUID_NODEV = 7n;
/** The kernel's file systems hold no socket and no pipe, or the sandbox has its own. */
const KERNEL = ['/proc', '/sys', '/dev'];
/** The directories of container engines. They have mounts for each container, which the program does not need. */
const ENGINES = ['docker', 'containerd', 'containers', 'kubelet', 'lxcfs'].map((name) => `/var/lib/${name}`);
/** Remote file systems. Any access to one can hang if its server does not answer. */
const REMOTE = /^(?:autofs|nfs4?|cifs|smb3|ceph|9p|afs|fuse(?:\..+)?)$/;
/** File systems that cannot hold a socket or a pipe. */
const PLAIN = /^(?:vfat|exfat|proc|sysfs|rpc_pipefs)$/;

export interface MachineOverlays {
  /** The mounts that put the overlays in the place of the machine's directories. */
  readonly mounts: readonly Shown[];
  /** The directories that have no overlay. */
  readonly exposed: readonly string[];
}

export const NO_OVERLAYS: MachineOverlays = { mounts: [], exposed: ['/'] };

export interface MachineOverlayRequest {
  /** A private directory, in which the overlays are mounted. */
  readonly directory: string;
  /** The real paths that the program does not see anyway. */
  readonly covered: readonly string[];
}

/** Mounts an overlay of each part of the machine. `fileSystems` has the type of each of the machine's mount points. */
export function overlayMachine(
  request: MachineOverlayRequest,
  fileSystems: ReadonlyMap<string, string>,
): MachineOverlays {
  const { directory, covered } = request;
  const isWanted = (path: string): boolean => ![...KERNEL, ...ENGINES, ...covered].some((over) => isBelow(path, over));
  const isRemote = (path: string): boolean => REMOTE.test(fileSystems.get(path) ?? '') && isWanted(path);
  const points = [...fileSystems.keys()];
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  // An overlay without an upper layer needs two lower ones, and neither may lie inside the other.
  if (libc()?.mount('idunn-rehearsal', directory, 'tmpfs', 0n, 'mode=700') !== 0) return NO_OVERLAYS;
  mkdirSync(join(directory, 'empty'));
  const exposed = points.filter((point) => point !== '/' && isRemote(point) && fileSystems.get(point) !== 'autofs');
  let count = 0;

  function show(path: string): readonly Shown[] {
    const kind = isWanted(path) && !isRemote(path) ? kindOf(path) : null;
    if (kind === null) return [];
    if (kind === 'channel') return [{ kind: 'cover', what: 'file', destination: path }];
    if (kind === 'file') return [readOnly(path)];
    const below = points.filter((point) => isInside(point, path));
    const overlay = join(directory, `${count++}`);
    if (!below.some(isRemote) && mountOverlay([path, join(directory, 'empty')], overlay)) {
      // An overlay shows one file system, without the mounts in it.
      const nearest = below.filter((point) => !below.some((other) => isInside(point, other)));
      return [readOnly(path, overlay), ...nearest.flatMap(show)];
    }
    // A remote mount must stay in its place, and in a user namespace the kernel refuses a directory with any mount
    // in it. So the entries are taken one by one.
    if (below.length > 0) return [readOnly(path), ...entriesOf(path).flatMap(show)];
    if (!PLAIN.test(fileSystems.get(path) ?? '')) exposed.push(path);
    return [readOnly(path)];
  }

  return { mounts: entriesOf('/').flatMap(show), exposed };
}

const isInside = (path: string, directory: string): boolean => path !== directory && isBelow(path, directory);

/** `null` if the path is gone or out of reach. */
function kindOf(path: string): 'directory' | 'file' | 'channel' | null {
  try {
    const status = statSync(path);
    if (!status.isDirectory()) return status.isFile() ? 'file' : 'channel';
    accessSync(path, constants.X_OK);
    return 'directory';
  } catch {
    return null;
  }
}

/** The entries that are, or may hold, a socket or a pipe. */
function entriesOf(directory: string): readonly string[] {
  try {
    return readdirSync(directory, { withFileTypes: true })
      .filter((entry) => !entry.isFile() && !entry.isSymbolicLink())
      .map(({ name }) => join(directory, name));
  } catch {
    return [];
  }
}

/** Mounts one overlay. Layers are named by descriptor, because a comma or a colon in a path would break the options. */
function mountOverlay(layers: readonly string[], target: string): boolean {
  using opened = new DisposableStack();
  const descriptors = layers.map((path) => opened.adopt(openSync(path, O_PATH | constants.O_DIRECTORY), closeSync));
  const options = `lowerdir=${descriptors.map((one) => `/proc/self/fd/${one}`).join(':')},xino=off`;
  mkdirSync(target);
  return libc()?.mount('idunn-rehearsal', target, 'overlay', READ_ONLY_NOSUID_NODEV, options) === 0;
}
