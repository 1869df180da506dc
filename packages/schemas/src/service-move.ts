import { z } from 'zod';
import { acceptShape } from './change-fields.ts';
import { name, reasonShape } from './command.ts';
import { instant, refusal } from './common.ts';

export const serviceMoveRequest = z.strictObject({
  ...reasonShape,
  ...acceptShape,
  /** An agent's machine, or the daemon's own: its host name, or `local`. */
  machine: name,
  /** If the old machine is lost: for each service with data, a backup on the daemon's machine. */
  backups: z.exactOptional(z.record(name, z.string().startsWith('/').max(4_096))),
  /**
   * Whether the old machine holds and forwards the requests. Without this, it does if it can. `required` fails the move
   * before the stop if it does not reach the new machine.
   */
  forward: z.exactOptional(z.enum(['required', 'never'])),
  /** The host name or IP address at which the old machine reaches the new one. */
  forwardTo: z.exactOptional(
    z.union([z.ipv4(), z.ipv6(), z.hostname()], 'give a host name or an IP address, without a port'),
  ),
  /** Only reports what would move, and changes nothing. */
  dryRun: z.exactOptional(z.literal(true)),
});
export type ServiceMoveRequest = z.infer<typeof serviceMoveRequest>;

/** The machines that a service has left, and that still forward its requests. */
export const serviceForwarding = z.object({
  from: z.array(z.object({ machine: z.string(), until: instant })),
  to: z.string(),
  /** Which DNS records to change before then, or where to send the clients. */
  visitors: z.array(z.string()),
});
export type ServiceForwarding = z.infer<typeof serviceForwarding>;

export const stopForwardingRequest = z.strictObject({});

export const forwardingEnded = z.object({
  schema: z.literal('idunn.forwarding-ended/v1'),
  service: z.string(),
  /** The machines that were still forwarding. */
  machines: z.array(z.string()),
});
export type ForwardingEnded = z.infer<typeof forwardingEnded>;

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
  /** Set if the old machine is to hold the requests during the pause, and to forward them afterwards. */
  forwards: z.exactOptional(z.literal(true)),
  /** Set if data goes ahead while the app serves. */
  sendsAhead: z.exactOptional(z.literal(true)),
  /** Why requests are not forwarded. */
  unforwarded: z.exactOptional(z.array(z.string())),
  /** Set while a machine forwards. */
  forwarding: z.exactOptional(serviceForwarding),
  /** Which DNS records to change, or where to send the clients. */
  visitors: z.array(z.string()),
  /** What stays on the old machine. */
  notes: z.array(z.string()),
  refusal: refusal.nullable(),
});
export type ServiceMove = z.infer<typeof serviceMove>;
