// Measures free memory and disk space, and decides when background work must stop to leave room for the services.

import { freeRoomAtSync } from '@idunn/kernel';
import { availableMemory, figureOf, kernelFile } from '../memory.ts';

const MIB = 1_048_576;

/**
 * `reserve` is what stays for the services. A machine that has little must still deploy something small, so the reserve
 * is at most the `share` of what was free when the work began. `perMs` is the fastest use that is expected.
 * A disk's reserve equals the one with which backups and rehearsals check beforehand that they fit.
 */
const RESOURCES = {
  memory: { reserve: 96 * MIB, share: 1 / 4, perMs: 4 * MIB },
  disk: { reserve: 64 * MIB, share: 1 / 4, perMs: 4 * MIB },
  inodes: { reserve: 2_500, share: 1 / 4, perMs: 200 },
} as const;
const LOOK_MS = { least: 5, most: 250 } as const;
/**
 * As multiples of a reserve: the most that is kept from a writer that is slow to stop, and the room below which caches
 * may go.
 */
const RESERVES = { slowToStop: 4, tight: 16 } as const;

/** One resource that work can use up. */
export interface Gauge {
  readonly resource: keyof typeof RESOURCES;
  /** A directory on the disk. Empty for memory. */
  readonly directory: string;
  /** Bytes or inodes. `Infinity` if there is no limit, or if it cannot be read. */
  readonly free: () => number;
  /** The writer goes on for a moment after it is cancelled. */
  readonly isSlowToStop?: boolean;
}

export interface GaugeReading extends Omit<Gauge, 'free'> {
  readonly free: number;
  readonly read: Gauge['free'];
  readonly freeAtStart: number;
  /** What was free up to half a second ago. It is kept current only if `isSlowToStop`. */
  readonly freeRecently: number;
}

/** Free swap counts, because people add it so that their builds fit. */
const MEMORY: Gauge = {
  resource: 'memory',
  directory: '',
  free: () =>
    (availableMemory()?.availableBytes ?? Infinity) + figureOf(kernelFile('/proc/meminfo'), 'SwapFree') * 1024,
};

/** Read synchronously, because the work may fill the thread pool. */
export function diskGauges(directory: string): readonly Gauge[] {
  const read = (resource: 'disk' | 'inodes') => (): number => {
    try {
      const { bytes, inodes } = freeRoomAtSync(directory);
      return resource === 'disk' ? bytes : inodes;
    } catch {
      return Infinity;
    }
  };
  return (['disk', 'inodes'] as const).map((resource) => ({ resource, directory, free: read(resource) }));
}

/** Memory, and the disks of these directories. */
export const gaugesFor = (...directories: string[]): readonly Gauge[] => [MEMORY, ...directories.flatMap(diskGauges)];

function reserveOf({ resource, free, freeAtStart, freeRecently, isSlowToStop }: GaugeReading): number {
  const { reserve, share } = RESOURCES[resource];
  const usual = Math.min(reserve, freeAtStart * share);
  if (!isSlowToStop || free >= freeRecently) return usual;
  // The writer may write as much again before it stops, so add its recent use to the reserve.
  return Math.min(usual + freeRecently - free, RESERVES.slowToStop * reserve, freeAtStart / 2);
}

export const isShort = (reading: GaugeReading): boolean => reading.free < reserveOf(reading);

/** The work has used more than half of what it may take of a disk, and the end is near. */
export function isTight(reading: GaugeReading): boolean {
  const { resource, free, freeAtStart } = reading;
  const reserve = reserveOf(reading);
  return (
    resource !== 'memory' && (free === 0 || free < Math.min(RESERVES.tight * reserve, (reserve + freeAtStart) / 2))
  );
}

/** The time until the next check, which must come before the fastest writer could reach a reserve. */
export function nextLookMs(readings: readonly GaugeReading[]): number {
  const leftMs = readings.map((one) => (one.free - reserveOf(one)) / RESOURCES[one.resource].perMs);
  return Math.max(LOOK_MS.least, Math.floor(Math.min(LOOK_MS.most, ...leftMs)));
}

export const MORE_MEMORY =
  'Add memory or swap to this machine, or stop a service that it does not need. ' +
  'If Idunn runs under a memory limit, raise that.';

/** Names the resource, and the way out. `freeNow` is what a disk has after the work's files and the caches are gone. */
export function describeShortage(shortage: GaugeReading, freeNow: number) {
  const { resource, directory, free, freeAtStart } = shortage;
  const amount = (value: number): string =>
    resource === 'inodes' ? `${Math.floor(value)}` : `${Math.floor(value / MIB)} MiB`;
  const what = {
    memory: 'memory',
    disk: `space on the disk of ${directory}`,
    inodes: `inodes on the disk of ${directory}`,
  };
  const reserve = amount(reserveOf(shortage));
  const figures = `${amount(free)} left, of ${amount(freeAtStart)} at its start; Idunn keeps ${reserve} free`;
  const cause = `it was running out of ${what[resource]} (${figures})`;
  if (resource === 'memory') return { cause, remedy: MORE_MEMORY };
  const hasGained = Number.isFinite(freeNow) && freeNow > freeAtStart + RESOURCES[resource].reserve;
  const remedy = hasGained
    ? `Idunn has deleted its caches, and ${amount(freeNow)} are free now. Try again. If that fails, enlarge the disk.`
    : `It needs more than the ${amount(freeAtStart)} that were free. Delete files on that disk, or enlarge it.`;
  return { cause, remedy: `${remedy} idunn doctor --disk shows what can be freed.` };
}
