import { z } from 'zod';
import { instant } from './common.ts';

const measured = z.number().nullable();

/** What a whole machine used in a span of time. A figure is `null` if it was not measured. */
const figures = z.object({
  /** The mean CPU use. 100 means that all cores are busy. */
  cpuPercent: measured,
  /** The highest memory use, without the caches that the kernel can drop. */
  memoryBytes: measured,
  /** The highest use of the disk that contains Idunn's state directory. */
  diskBytes: measured,
});

export const machineHistory = z.object({
  schema: z.literal('idunn.machine-usage/v1'),
  /** `null` while the machine gives no readings. */
  capacity: z.object({ cores: z.int(), memoryBytes: measured, diskBytes: measured }).nullable(),
  stepMs: z.int(),
  points: z.array(figures.extend({ at: instant })),
  total: figures,
});

/** All files of one kind that one service has on a disk. */
export const diskItem = z.object({
  kind: z.enum([
    'data',
    'snapshot',
    'replaced',
    'backups',
    'releases',
    'tools',
    'rehearsals',
    'caches',
    'logs',
    'other',
    'images',
    'build-cache',
  ]),
  target: z.string().nullable(),
  /** A file with hard links counts once, for the first of the kinds that has it. */
  bytes: z.number(),
  isPartial: z.boolean(),
  /** What deleting all of it would free: the files that have no hard link elsewhere. `null` if that is unknown. */
  ownBytes: measured,
  /** Whether `idunn prune` deletes it. */
  isPrunable: z.boolean(),
  /** Only for `replaced`: its directories. */
  paths: z.exactOptional(z.array(z.string())),
  /** Only for `build-cache`: the size to which Idunn prunes it, if it does. */
  limitBytes: z.exactOptional(z.number()),
});

const disk = z.object({
  mount: z.string(),
  totalBytes: z.number(),
  freeBytes: z.number(),
  contents: z.array(
    z.object({
      kind: z.enum(['data', 'backups', 'builds', 'logs', 'images', 'build-cache']),
      /** The service that owns these files. `null` if they belong to Idunn, to several services or to a removed one. */
      target: z.string().nullable(),
      bytes: z.number(),
      /** True if some files could not be measured. `bytes` is then a lower bound. */
      isPartial: z.boolean(),
    }),
  ),
  /** The same space as `contents`, in finer kinds. An older daemon or agent omits it. */
  items: z.exactOptional(z.array(diskItem)),
  /** Whether the file system can share blocks between files. Such blocks count for each file. */
  mayShareBlocks: z.exactOptional(z.boolean()),
});

export const machineDisks = z.object({
  schema: z.literal('idunn.machine-disks/v1'),
  isMeasuring: z.boolean(),
  /** `null` until a measurement has succeeded. */
  measuredAt: instant.nullable(),
  /** Why the last measurement failed. */
  problem: z.string().nullable(),
  disks: z.array(disk),
});

/** What `idunn doctor --disk` prints. */
export const fleetDisks = z.object({
  schema: z.literal('idunn.disks/v1'),
  machines: z.array(machineDisks.omit({ schema: true, isMeasuring: true }).extend({ name: z.string() })),
});

export const machinePruned = z.object({
  schema: z.literal('idunn.pruned/v1'),
  machine: z.string(),
  /** How much more the disks have free than before. Other programs' writes change it too. */
  freedBytes: z.number(),
  /** What could not be deleted, and why. */
  problems: z.array(z.string()),
});

export type DiskItem = z.infer<typeof diskItem>;
export type FleetDisks = z.infer<typeof fleetDisks>;
export type MachinePruned = z.infer<typeof machinePruned>;
export type MachineHistory = z.infer<typeof machineHistory>;
export type MachineDisks = z.infer<typeof machineDisks>;
