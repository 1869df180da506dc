import { readFileSync, realpathSync, statfsSync } from 'node:fs';
import { type Refusal, refusal } from '@idunn/kernel';
import type { StateContract } from '@idunn/release';
import { parseMounts } from '../sqlite-lease/mounts.ts';
import type { BackupManifest } from './manifest.ts';
import { whyImmovable } from './movable.ts';

/** For the lease file, the owner claim, and what the service writes until it has stopped. */
const MARGIN = { bytes: 1_048_576, entries: 16 } as const;

type Size = Pick<BackupManifest, 'entries' | 'contentBytes' | 'holeBytes'>;

/**
 * Why the state's disk could not take a backup's stores beside the old ones; `null` if it could. From `scratch` on the
 * same mount they are only renamed.
 */
export function whyNoRoomBeside({ root }: StateContract, scratch: string, size: Size): Refusal | null {
  if (mountOf(root) === mountOf(scratch)) return null;
  const { bavail, bsize, files, ffree } = statfsSync(root);
  // Each entry may leave most of a block unused.
  const bytes = size.contentBytes - (size.holeBytes ?? 0) + size.entries * Math.min(bsize, 4_096) + MARGIN.bytes;
  const entries = size.entries + MARGIN.entries;
  const lack = (needed: string, free: number): Refusal =>
    refusal('backup-no-space', `A restore needs ${needed} beside the old state; ${free} are free in ${root}.`);
  if (bytes > bavail * bsize) return lack(`${bytes} bytes`, bavail * bsize);
  // A file system without a fixed number of inodes reports none.
  return files > 0 && entries > ffree ? lack(`${entries} inodes`, ffree) : null;
}

function mountOf(path: string): string {
  const real = `${realpathSync(path)}/`;
  const points = parseMounts(readFileSync('/proc/self/mountinfo', 'utf8')).map(({ point }) => point);
  return points.filter((point) => real.startsWith(`${point}/`)).toSorted((a, b) => b.length - a.length)[0] ?? '/';
}

const REFUSED = 'A restore here would be refused.';

/** Whether a backup's warning is one of `obstaclesTo`. */
export const isObstacle = (warning: string): boolean => warning.startsWith(REFUSED);

/** Warns of what would stop a restore of this backup into this state today, while there is time to mend it. */
export function obstaclesTo(state: StateContract, scratch: string, size: Size): readonly string[] {
  const obstacle = whyImmovable(state) ?? whyNoRoomBeside(state, scratch, size);
  return obstacle === null ? [] : [`${REFUSED} ${obstacle.reason} ${obstacle.remedy}`];
}
