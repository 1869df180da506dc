import { execFileSync } from 'node:child_process';
import { linkSync, mkdirSync, mkdtempSync, readlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { messageOf } from '@idunn/kernel';
import { libc, type SyncPinned } from '@idunn/kernel/ownership';
import { pinDirectory } from '@idunn/kernel/state-files';
import { NO_OVERLAYS, overlayMachine } from '@idunn/system/sandbox/machine-overlays';
import type { Overlay } from '../copy-orders.ts';
import { DETACH, fileSystems, type MounterAnswer, type OverlaidCopy, type OverlayRequest } from './overlays.ts';

/*
 * Mounts the overlays of a copy and of the machine, and keeps them until its input ends, as it does
 * when the daemon dies.
 *
 * The live store is the lowest layer, which the kernel never writes. The incumbent does, and the kernel's manual says
 * that the view is then undefined, without a crash or deadlock. A file may thus look older or newer than the copy.
 */

const NOSUID_NODEV = 6n;
/** The features that record a lower file's identity are off. With `volatile`, the unmount does not sync the disk. */
const OPTIONS = 'index=off,metacopy=off,xino=off,volatile';

const mounted: string[] = [];
process.on('exit', () => mounted.forEach((path) => libc()?.umount2(path, DETACH)));
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(signal, () => process.exit(1));
for await (const line of createInterface(process.stdin)) {
  console.log(JSON.stringify(mountAll(JSON.parse(line) as OverlayRequest)));
}

function mountAll({ copy, machine }: OverlayRequest): MounterAnswer {
  try {
    const before = fileSystems();
    if (copy !== undefined) for (const overlay of copy.overlays) mount(copy, overlay);
    if (machine === undefined) return { machine: NO_OVERLAYS };
    mounted.push(machine.directory);
    return { machine: overlayMachine(machine, before) };
  } catch (error) {
    return { error: messageOf(error) };
  }
}

/** Mounts the overlay of one store. The store's directory in the copy is both the upper layer and the mount point. */
function mount({ path, live }: OverlaidCopy, { store, masked }: Overlay): void {
  const own = mkdtempSync(join(dirname(path), 'overlay-'));
  mask(own, masked);
  mkdirSync(join(own, 'work'));
  // The directories are pinned, because a program may have put a link at a store's path.
  using pins = new DisposableStack();
  const pinned = (root: string, name: string): SyncPinned['path'] => {
    const directory = pins.use(pinDirectory(root, name));
    if (directory === null) throw new Error(`${join(root, name)} is missing`);
    return directory.path;
  };
  const upper = pinned(path, store);
  const layers = `lowerdir=${pinned(own, 'masks')}:${pinned(live, store)},upperdir=${upper}`;
  const options = `${layers},workdir=${pinned(own, 'work')},${OPTIONS}${process.getuid?.() === 0 ? '' : ',userxattr'}`;
  if (libc()?.mount('idunn-rehearsal', upper, 'overlay', NOSUID_NODEV, options) !== 0) {
    throw new Error('the kernel refused it');
  }
  mounted.push(readlinkSync(upper));
}

/** Makes a layer of whiteouts. Without them, SQLite would apply the live database's log to the copy. */
function mask(own: string, paths: readonly string[]): void {
  const whiteout = join(own, 'whiteout');
  mkdirSync(join(own, 'masks'));
  if (paths.length > 0) execFileSync('mknod', [whiteout, 'c', '0', '0'], { env: { PATH: '/usr/bin:/bin' } });
  for (const path of paths) {
    mkdirSync(dirname(join(own, 'masks', path)), { recursive: true });
    linkSync(whiteout, join(own, 'masks', path));
  }
}
