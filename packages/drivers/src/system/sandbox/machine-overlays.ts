/*
 * A read-only mount does not stop a program from connecting to a socket in it, or from using a named pipe. The kernel
 * finds the other end by the file's inode. An overlay gives each file an inode of its own. So through read-only
 * overlays a program reads the machine's files, and every socket and pipe leads nowhere, also one that is made later.
 */

import { closeSync, constants, mkdirSync, openSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { libc } from '@idunn/kernel/ownership';
import type { Shown } from './mounts.ts';
import { readOnly } from './mounts.ts';
import { isBelow } from './view.ts';

const READ_ONLY_NOSUID_NODEV = 7n;
const O_PATH = 0o10_000_000;
/** The kernel's file systems hold no socket and no pipe, or the sandbox has its own. */
const KERNEL = ['/proc', '/sys', '/dev'];
/** These have mounts for each container, which the program does not need. */
const ENGINES = ['docker', 'containerd', 'containers', 'kubelet', 'lxcfs'].map((name) => `/var/lib/${name}`);

export interface MachineOverlayRequest {
  /** A private directory, in which the overlays are mounted. */
  readonly directory: string;
  /** The real paths that the program does not see anyway. */
  readonly covered: readonly string[];
}

/**
 * Mounts an overlay of each part of the machine, and returns the mounts that put them in its place. A part that the
 * kernel cannot overlay is returned with itself as its source. `mountPoints` are those of the machine.
 */
export function overlayMachine(request: MachineOverlayRequest, mountPoints: readonly string[]): readonly Shown[] {
  const { directory, covered } = request;
  const isWanted = (path: string): boolean => ![...KERNEL, ...ENGINES, ...covered].some((over) => isBelow(path, over));
  const points = [...new Set(mountPoints)];
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  // An overlay without an upper layer needs two lower ones, and neither may lie inside the other.
  if (libc()?.mount('idunn-rehearsal', directory, 'tmpfs', 0n, 'mode=700') !== 0) return [];
  mkdirSync(join(directory, 'empty'));
  let count = 0;

  function show(path: string): readonly Shown[] {
    const kind = isWanted(path) ? kindOf(path) : null;
    if (kind === null) return [];
    if (kind === 'channel') return [{ kind: 'cover', what: 'file', destination: path }];
    if (kind === 'file') return [readOnly(path)];
    const below = points.filter((point) => isInside(point, path));
    const overlay = join(directory, `${count++}`);
    if (mountOverlay([path, join(directory, 'empty')], overlay)) {
      // An overlay shows one file system, without the mounts in it.
      const nearest = below.filter((point) => !below.some((other) => isInside(point, other)));
      return [readOnly(path, overlay), ...nearest.flatMap(show)];
    }
    // In a user namespace the kernel refuses a directory with mounts in it, so its entries are taken one by one.
    return [readOnly(path), ...(below.length > 0 ? entriesOf(path).flatMap(show) : [])];
  }

  return entriesOf('/').flatMap(show);
}

const isInside = (path: string, directory: string): boolean => path !== directory && isBelow(path, directory);

/** `null` if the path is gone or out of reach. */
function kindOf(path: string): 'directory' | 'file' | 'channel' | null {
  try {
    const status = statSync(path);
    if (status.isDirectory()) return 'directory';
    return status.isFile() ? 'file' : 'channel';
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

/** Layers are named by descriptor, because a comma or a colon in a path would break the options. */
function mountOverlay(layers: readonly string[], target: string): boolean {
  using opened = new DisposableStack();
  const descriptors = layers.map((path) => opened.adopt(openSync(path, O_PATH | constants.O_DIRECTORY), closeSync));
  const options = `lowerdir=${descriptors.map((one) => `/proc/self/fd/${one}`).join(':')},xino=off`;
  mkdirSync(target);
  return libc()?.mount('idunn-rehearsal', target, 'overlay', READ_ONLY_NOSUID_NODEV, options) === 0;
}
