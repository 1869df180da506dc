import { agreedPosition } from '../checks/rows.ts';
import { swapOf } from '../handover/fence.ts';
import { amend, type HandoverContext } from '../handover/progress.ts';
import { nextLookMs } from '../steps/deadline.ts';
import { type Decision, wait } from '../steps/decision.ts';
import { repeat, retryForever, type Steps } from '../steps/steps.ts';

/** True if the rows have completed a move to no holder. */
export const isVacant = ({ e, handover: { move } }: HandoverContext): boolean => {
  const row = agreedPosition(e.rows);
  return row?.activation === null && move?.to.activation === null && row.epoch === move.to.epoch;
};

/**
 * True if the lease has moved on without these records, as after their restore or another fleet's takeover. The
 * migration then neither takes the lease nor restores its backup, which lacks the later writes (I12, P6).
 */
export const isOvertaken = ({ e }: HandoverContext): boolean =>
  (agreedPosition(e.rows)?.epoch ?? 0) > e.target.highestEpoch;

export const awaitRows = ({ e, untilMs }: HandoverContext, why: string): Decision =>
  wait(`the lease row: ${why}`, 'idunn doctor', { untilMs, wakeAtMs: nextLookMs(e), incident: 'lease-row-unreadable' });

/** Sets the rows to no holder and to `schema`. No process of the target is running. */
export function* vacate(h: HandoverContext, schema: string): Steps {
  const { e, progress, handover } = h;
  const row = agreedPosition(e.rows);
  const hasSchema =
    e.rows.kind === 'seen' && Object.values(e.rows.value).every((storeRow) => storeRow.stateSchema === schema);
  if (isVacant(h) && hasSchema) return;
  const isIntended = progress.at === 'relaunched' && handover.move?.to.activation === null && !isVacant(h);
  if (progress.at === 'moving' || isIntended) yield* finishMove(h, schema);
  if (row === null) return yield awaitRows(h, progress.at === 'unreadable' ? progress.detail : 'the stores differ');
  const epoch = Math.max(row.epoch, e.target.highestEpoch) + 1;
  yield { ...amend(h, { move: { from: row, to: { epoch, activation: null } } }), target: { highestEpoch: epoch } };
}

/** Repeats the recorded lease move until the lease rows show it. */
export function* finishMove({ e, plan, handover, untilMs }: HandoverContext, stateSchema: string): Steps {
  if (handover.move === null) throw new Error('a migration has a lease to move');
  const effect = { ...swapOf(handover.successor.subject, plan, handover.move), release: null, stateSchema };
  const what = 'the lease row to name nobody';
  const answer = yield* retryForever(e, effect, { what, untilMs });
  const busy = answer.kind === 'busy' ? `: somebody holds the database of store ${answer.store}` : '';
  yield repeat(e, effect, { what: `${what}${busy}`, untilMs });
}
