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

export type MachineHistory = z.infer<typeof machineHistory>;
export type MachineDisks = z.infer<typeof machineDisks>;
