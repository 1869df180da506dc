// The stored record of a move: the services that move, the list of steps, and how far the move has come.

import { digestSchema } from '@idunn/authority';
import type { RecordKind } from '@idunn/kernel';
import { refusal } from '@idunn/schemas';
import { z } from 'zod';

/** The app, or one of its parts. */
const member = z.strictObject({
  target: z.string(),
  bindingFile: z.string(),
  /** A server starts before its clients' data is restored, and takes no write until a client starts. */
  isServer: z.boolean(),
  hasData: z.boolean(),
  /** Whether the member's database is in a server that moves with it, or that both machines reach. */
  keepsDatabase: z.boolean(),
  /** The commit, image or package to deploy. */
  ref: z.string().nullable(),
  /** What served before the move. */
  live: z.strictObject({ plan: digestSchema, release: digestSchema }).nullable(),
  /** The backup file with the member's data, for each machine that has one. */
  backups: z.record(z.string(), z.string()),
  /** The backup that was taken on the old machine when the member stopped there. */
  departure: z.string().nullable(),
  /** Set if a recovery restores the member's data, but does not start it. */
  staysDown: z.exactOptional(z.literal(true)),
  /** The schedule of backups that the move writes into its binding. */
  schedule: z.exactOptional(z.strictObject({ cron: z.string(), timeZone: z.string(), keep: z.int() })),
  /** Set if the old machine is to hold and forward its requests. `entrance` is where it has reached the new one. */
  isForwarded: z.exactOptional(z.literal(true)),
  entrance: z.exactOptional(z.strictObject({ host: z.string(), port: z.int(), tlsName: z.exactOptional(z.string()) })),
  /** Set if its data goes ahead while it serves, and only the last changes go in the pause. */
  sendsAhead: z.exactOptional(z.literal(true)),
});
export type MoveMember = z.infer<typeof member>;

const step = z.strictObject({
  kind: z.enum([
    ...(['build', 'check', 'stop', 'back-up', 'send', 'bind', 'restore', 'start', 'start-empty', 'tidy'] as const),
    // A record of the first schema has none of these.
    ...(['reach', 'hold', 'forward', 'send-ahead', 'snapshot', 'send-rest', 'settle'] as const),
  ]),
  target: z.string(),
  machine: z.string(),
  /** For a step that sends: the machine that has the data. */
  source: z.exactOptional(z.string()),
});
export type MoveStep = z.infer<typeof step>;

const texts = z.array(z.string()).readonly();

export const FIRST_SCHEMA = 'idunn.service-move-record/v1';
export const MOVE_SCHEMA = 'idunn.service-move-record/v2';

/** An app's latest move. */
export const moveSchema = z.strictObject({
  schema: z.enum([FIRST_SCHEMA, MOVE_SCHEMA]),
  service: z.string(),
  from: z.string(),
  to: z.string(),
  by: z.strictObject({ actor: z.string(), tenant: z.string(), reason: z.exactOptional(z.string()) }),
  since: z.string(),
  /**
   * Whether the move recovers a lost app. The data then comes from the requester's backups, and there is no way back.
   */
  isRecovery: z.boolean(),
  /** The services that move, in the order in which they start. */
  members: z.array(member).readonly(),
  state: z.enum(['moving', 'returning', 'moved', 'returned', 'stuck']),
  steps: z.array(step).readonly(),
  /** The index of the current step. */
  position: z.int(),
  /** Recorded before the current step runs, so that the engine takes its command only once (I6, I12). */
  operationId: z.string().nullable(),
  /** The operation ids of each member's last command before the move, and of the move's own commands. */
  operations: texts,
  /** The time of the current direction's backups. It names their files, so a repeated step finds its backup. */
  takenAt: z.string().nullable(),
  /** The operator's address of the new machine, for the old one. */
  forwardTo: z.exactOptional(z.string()),
  /** Set if the move is to fail before the stop, unless the old machine reaches the new one. */
  needsForwarding: z.exactOptional(z.literal(true)),
  /** Why the requests of a member are not forwarded. */
  unforwarded: z.exactOptional(texts),
  visitors: texts,
  notes: texts,
  /** Why the move failed, and then why the way back did. */
  failures: z.array(refusal).readonly(),
});
export type ServiceMoveRecord = z.infer<typeof moveSchema>;

export const FIRST_MOVE_KIND: RecordKind = {
  space: 'journal',
  kind: 'service-move',
  versions: { [FIRST_SCHEMA]: moveSchema },
};
export const MOVE_KIND: RecordKind = { space: 'journal', kind: 'app-move', versions: { [MOVE_SCHEMA]: moveSchema } };

export const isUnderWay = ({ state }: ServiceMoveRecord): boolean => state === 'moving' || state === 'returning';

/** True until the first request is held, or the first service is asked to stop. */
export const isPreparing = ({ state, steps, position, isRecovery }: ServiceMoveRecord): boolean =>
  state === 'moving' && !isRecovery && position < steps.findIndex(({ kind }) => kind === 'hold' || kind === 'stop');

export function memberOf({ members }: ServiceMoveRecord, target: string): MoveMember {
  const found = members.find((one) => one.target === target);
  if (found === undefined) throw new TypeError(`${target} is not part of the move`);
  return found;
}
