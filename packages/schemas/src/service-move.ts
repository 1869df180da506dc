import { z } from 'zod';
import { name, reasonShape } from './command.ts';
import { instant, refusal } from './common.ts';

export const serviceMoveRequest = z.strictObject({
  ...reasonShape,
  /** An agent's machine, or the daemon's own: its host name, or `local`. */
  machine: name,
  /** If the old machine is lost: for each service with data, a backup on the daemon's machine. */
  backups: z.exactOptional(z.record(name, z.string().startsWith('/').max(4_096))),
  /** Only reports what would move, and changes nothing. */
  dryRun: z.exactOptional(z.literal(true)),
});
export type ServiceMoveRequest = z.infer<typeof serviceMoveRequest>;

/** The move of an app to another machine of its fleet. */
export const serviceMove = z.object({
  schema: z.literal('idunn.service-move/v1'),
  service: z.string(),
  /** The app and its parts. */
  services: z.array(z.string()),
  from: z.string(),
  to: z.string(),
  /**
   * `returned` means that the move failed and the app runs on its old machine. `stuck` means that the move failed and
   * the app may be down.
   */
  state: z.enum(['planned', 'unchanged', 'moving', 'returning', 'moved', 'returned', 'stuck']),
  since: instant,
  /** The steps that have begun, in words. */
  steps: z.array(z.string()),
  /** The progress of the last step, or what it waits for. */
  detail: z.string().nullable(),
  /** Which DNS records to change, or where to send the clients. */
  visitors: z.array(z.string()),
  /** What stays on the old machine. */
  notes: z.array(z.string()),
  refusal: refusal.nullable(),
});
export type ServiceMove = z.infer<typeof serviceMove>;
