import { accessSync, constants, readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { freeRoomAtSync, isWithin, messageOf, type Refusal, refusal } from '@idunn/kernel';
import { sizeText } from '@idunn/kernel/helper';
import { pinDirectory } from '@idunn/kernel/state-files';
import { claimedAbove } from '../sqlite-lease/claim-file.ts';
import { parseMounts } from '../sqlite-lease/mounts.ts';
import { inspectRoot } from '../sqlite-lease/store-file.ts';
import type { BackupSize } from '../store/port.ts';

/** Spare space for the lease file, the owner claim, and the service's writes until it stops. */
const MARGIN = { bytes: 1_048_576, entries: 16 } as const;

/**
 * Why the state's disk has no room for a backup's stores beside the old ones, or `null`. On the same mount as `scratch`
 * they need none.
 */
export function whyNoRoomBeside({ root, stores }: StateContract, scratch: string, size: BackupSize): Refusal | null {
  if (stores.length === 0 || mountOf(root) === mountOf(scratch)) return null;
  const room = freeRoomAtSync(root);
  const linked = size.linked ?? { files: 0, bytes: 0 };
  // Each entry may leave most of a block unused.
  const unusedBytes = (size.entries - linked.files) * Math.min(room.blockBytes, 4_096);
  const bytes = size.contentBytes - linked.bytes - (size.holeBytes ?? 0) + unusedBytes + MARGIN.bytes;
  const entries = size.entries - linked.files + MARGIN.entries;
  const lack = (needed: string, free: string): Refusal =>
    refusal('backup-no-space', `A restore needs ${needed} beside the old state; ${free} are free in ${root}.`);
  if (bytes > room.bytes) return lack(sizeText(bytes), sizeText(room.bytes));
  return entries > room.inodes ? lack(`${entries} inodes`, `${room.inodes}`) : null;
}

function mountOf(path: string): string {
  const real = `${realpathSync(path)}/`;
  const points = parseMounts(readFileSync('/proc/self/mountinfo', 'utf8')).map(({ point }) => point);
  return points.filter((point) => real.startsWith(`${point}/`)).toSorted((a, b) => b.length - a.length)[0] ?? '/';
}

/**
 * Why the stores of a state cannot be swapped by renaming, or `null`. Checked first, because a swap cannot be undone.
 */
export function whyImmovable({ root, stores }: StateContract): Refusal | null {
  const inspected = inspectRoot(root);
  if (!inspected.ok) return inspected.refusal;
  const above = claimedAbove(root);
  if (above !== null)
    return refusal('state-roots-overlap', `The data directory ${root} lies inside ${above}, which is claimed.`);
  const real = realpathSync(root);
  const mounts = parseMounts(readFileSync('/proc/self/mountinfo', 'utf8')).filter(({ point }) =>
    point.startsWith(`${real}/`),
  );
  for (const { path } of stores) {
    const store = join(real, path);
    const mount = mounts.find(({ point }) => isWithin(store, point) || isWithin(point, store));
    if (mount !== undefined) return immovable(store, `${mount.point} is a mount point`);
    try {
      accessSync(root, constants.W_OK);
      using directory = pinDirectory(root, dirname(path));
      if (directory !== null) accessSync(join(real, dirname(path)), constants.W_OK);
    } catch (error) {
      return immovable(store, messageOf(error));
    }
  }
  return null;
}

const immovable = (store: string, because: string): Refusal =>
  refusal('store-immovable', `The store ${store} cannot be replaced: ${because}.`);
