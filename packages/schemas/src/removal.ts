import { SERVER_STORE_KINDS } from '@idunn/kernel/server-kinds';
import { z } from 'zod';
import { questions } from './change-fields.ts';
import { reasonShape } from './command.ts';

/** What `idunn remove` leaves on the machine. Only paths that exist are listed. */
export const removal = z.object({
  schema: z.literal('idunn.removal/v1'),
  target: z.string(),
  deleteState: z.boolean(),
  /** The files and directories of the target's state, which `deleteState` deletes. */
  stores: z.array(z.string()),
  /** The name of the target's database, which is dropped only with `deleteState`. */
  database: z.exactOptional(z.string()),
  /** The kind of that database's server. */
  server: z.exactOptional(z.enum(SERVER_STORE_KINDS)),
  /** The stored secrets that are kept, because the remaining data may need them. */
  keptSecrets: z.exactOptional(z.array(z.string())),
  /** About data outside the volumes, which every removal deletes. Only `deleteState` needs no consent to that. */
  questions: z.exactOptional(questions),
  leaves: z.array(
    z.object({
      /** `state-root`: the root without its stores. */
      what: z.enum(['state', 'state-root', 'backups', 'binding', 'steward-freeze', 'history', 'fleet-logs']),
      path: z.string(),
    }),
  ),
});

/** `removed` means that the fleet's files will be deleted next, so every target must already be removed. */
export const fleetEndRequest = z.strictObject({ removed: z.boolean(), ...reasonShape });

/** The programs that were asked to exit, with their process ids. */
export const fleetEnding = z.object({
  schema: z.literal('idunn.fleet-ending/v1'),
  fleet: z.string(),
  processes: z.record(z.string(), z.int()),
  /** After a removal: the stored secrets that stay with the data, by service, the file that has them, and its key. */
  keptSecrets: z.exactOptional(
    z.object({ file: z.string(), keyFile: z.string(), names: z.record(z.string(), z.array(z.string())) }),
  ),
});

export type Removal = z.infer<typeof removal>;
export type FleetEndRequest = z.infer<typeof fleetEndRequest>;
export type FleetEnding = z.infer<typeof fleetEnding>;
