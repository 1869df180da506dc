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
});
export type MoveMember = z.infer<typeof member>;

const step = z.strictObject({
  kind: z.enum(['build', 'check', 'stop', 'back-up', 'send', 'bind', 'restore', 'start', 'start-empty', 'tidy']),
  target: z.string(),
  machine: z.string(),
  /** For `send`: the machine that has the backup. */
  source: z.exactOptional(z.string()),
});
export type MoveStep = z.infer<typeof step>;

const texts = z.array(z.string()).readonly();

/** An app's latest move. */
export const moveSchema = z.strictObject({
  schema: z.literal('idunn.service-move-record/v1'),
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
  visitors: texts,
  notes: texts,
  /** Why the move failed, and then why the way back did. */
  failures: z.array(refusal).readonly(),
});
export type ServiceMoveRecord = z.infer<typeof moveSchema>;

export const MOVE_KIND: RecordKind = {
  space: 'journal',
  kind: 'service-move',
  versions: { 'idunn.service-move-record/v1': moveSchema },
};

export const isUnderWay = ({ state }: ServiceMoveRecord): boolean => state === 'moving' || state === 'returning';

/** True until the first service is asked to stop. */
export const isPreparing = ({ state, steps, position, isRecovery }: ServiceMoveRecord): boolean =>
  state === 'moving' && !isRecovery && position < steps.findIndex(({ kind }) => kind === 'stop');

export function memberOf({ members }: ServiceMoveRecord, target: string): MoveMember {
  const found = members.find((one) => one.target === target);
  if (found === undefined) throw new TypeError(`${target} is not part of the move`);
  return found;
}
