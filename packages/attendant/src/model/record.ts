import { z } from 'zod';

/** One attended activation, as stored in the file. */
export const recordSchema = z.strictObject({
  activation: z.string().min(1).max(200),
  /** The activation directory, absolute. */
  directory: z.string().min(1).max(4_096),
  pid: z.int().positive(),
  /** Field 22 of /proc/PID/stat. Together with the pid, it identifies one process of this boot (F12). */
  startTime: z.string().regex(/^[0-9]{1,20}$/),
  epoch: z.int().positive().nullable(),
  verdict: z.enum(['unproven', 'good', 'bad']),
});

export type AttendedRecord = z.infer<typeof recordSchema>;

export const attendedFileSchema = z.strictObject({
  schema: z.literal('idunn.attended/v1'),
  fleet: z.string(),
  /** Activations from another boot are ignored. */
  bootId: z.string(),
  attended: z.array(recordSchema),
});
