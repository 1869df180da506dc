import { z } from 'zod';
import { namedGroup } from './launch.ts';

export const stateStore = z.object({
  id: z.string(),
  kind: z.enum(['sqlite', 'files', 'postgres']),
  /** Relative to the state root. */
  path: z.string(),
});

export const state = z.object({
  /** Belongs to the target, never to a release (F20). */
  stateId: z.string(),
  schema: z.string(),
  /** Schemas that this build can open; the schema itself is always among them. */
  accepts: z.array(z.string()),
  root: z.string(),
  stores: z.array(stateStore),
  /**
   * The group of the state's files. Defaults to the workload's own group. Set only if the workload has its own user.
   */
  group: z.exactOptional(namedGroup),
  /**
   * Where the lease row is stored. `rows`: in every SQLite store, where each write checks it. `file`: next to the owner
   * claim, because the program would never check it. In that case only the exit of every process is a fence.
   */
  lease: z.enum(['rows', 'file']),
  /** The strongest proof that any of the stores needs. */
  fence: z.enum(['epoch-raised', 'tree-empty']),
});

export const rehearsal = z.object({
  /** The time allowed from starting the program on the copy to its first good reading. */
  timeoutMs: z.number(),
  /** A larger state is not copied, and the deployment is refused before its fence. */
  copyLimitBytes: z.number(),
  /** The program keeps network access, so it reaches its real providers. If omitted, it has no network. */
  network: z.exactOptional(z.literal(true)),
});

export const region = z.object({
  /** How many other machines keep a copy of its data that is ready to take over. */
  warmCopies: z.int(),
  /** Services of one group go to different machines where that is possible. */
  group: z.string().nullable(),
  /** How often its stores of kind `files` are copied; `null`: continuously. */
  filesEveryMs: z.number().nullable(),
});
