// The part of an inspection that says whether the containers or processes of a version keep running on its copy.
import { z } from 'zod';

export const processOrdersSchema = z.strictObject({
  /** How long a worker must have run before it may count as started. */
  leastMs: z.int().nonnegative(),
  /** For the live version: only these are watched, each until its first exit or for its number of milliseconds. */
  suspects: z.record(z.string(), z.int().nonnegative()).exactOptional(),
});
export type ProcessOrders = z.infer<typeof processOrdersSchema>;

export const inspectedProcessSchema = z.object({
  name: z.string(),
  /** How long the process's last run was seen to last. */
  ranMs: z.number(),
  /** How the process exited. Absent if it still ran at the end, perhaps after a second start. */
  exit: z
    .object({
      /** The end of a sentence, such as `exited with code 1`. */
      how: z.string(),
      /** The process was started again, and has exited again. */
      isRepeated: z.boolean(),
      /** The process's last lines of output, without secrets. */
      lastLines: z.array(z.string()).readonly().default([]),
    })
    .exactOptional(),
});
export type InspectedProcess = z.infer<typeof inspectedProcessSchema>;
