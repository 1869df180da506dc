// The part of a takeover that stops a process which blocks the target, but which Idunn's records do not name.

import type { Plan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import type { LeasePosition } from '../../records/handover.ts';
import { requesterIn } from '../../records/requester.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { takeoverRemedy, unrecordedHolder } from '../checks/lease-check.ts';
import { agreedPosition } from '../checks/rows.ts';
import { isFencedByServer } from '../checks/strategy.ts';
import { lockOut } from '../database/roles.ts';
import { isPast, nextLookMs } from '../steps/deadline.ts';
import { type ExtraWrite, wait } from '../steps/decision.ts';
import type { EffectOf } from '../steps/effects.ts';
import { answerTo, type DeployEvidence } from '../steps/evidence.ts';
import { ask, type FallibleSteps, fail, retryAfter, retryAtMs } from '../steps/steps.ts';

export interface TakeoverContext {
  readonly tx: TransactionRecord;
  readonly e: DeployEvidence;
  readonly plan: Plan;
  /** The confirmation that the operator typed. */
  readonly confirm: string;
  readonly untilMs: number | null;
}

/** An activation that blocks the target, and the epoch under which the lease row names it. */
interface UnrecordedProcess {
  readonly activation: string;
  readonly epoch: number | null;
}

/**
 * Stops an activation that is not in the records, and records it as an ended launch of this target. The lease row is
 * unchanged until the next handover moves it (I1).
 */
export function* setAside(at: TakeoverContext): FallibleSteps<ExtraWrite> {
  const { tx, e, plan, confirm } = at;
  if (plan.state !== null && e.rows.kind === 'unknown') yield unread(at, 'lease-row-unreadable', e.rows.because);
  const row = plan.state === null ? null : agreedPosition(e.rows);
  const unrecorded = unrecordedProcesses(e, row);

  const effect = { kind: 'end-process', activation: confirm, handle: null, graceMs: plan.deadlines.stopMs } as const;
  const stopped = answerTo(e, effect)?.outcome;
  // Only proof that every process is gone or locked out completes the takeover (I1, I10).
  if (stopped?.ok !== true || (stopped.value.kind !== 'gone' && !isFencedByServer(plan))) {
    if (unrecorded.some(({ activation }) => activation === confirm)) yield* stopUnrecorded(at, effect);
    else if (e.others.kind === 'unknown') yield unread(at, 'evidence-unknown', e.others.because);
    else yield fail(whyNotConfirmed(at, unrecorded));
  }

  yield* lockOut(e, plan, confirm);
  const { target } = tx;
  const epoch = row?.activation === confirm ? row.epoch : null;
  const about = { activation: confirm, target, ...requesterIn(tx), epoch, transaction: tx.id, at: e.now };
  return { kind: 'set-aside', id: confirm, value: { schema: 'idunn.set-aside/v1', ...about } };
}

function unrecordedProcesses(e: DeployEvidence, row: LeasePosition | null): readonly UnrecordedProcess[] {
  const running = e.others.kind === 'seen' ? e.others.value.map(({ activation }) => ({ activation, epoch: null })) : [];
  if (row === null || row.activation === null || !isUnrecorded(e, row)) return running;
  return [{ activation: row.activation, epoch: row.epoch }, ...running];
}

/**
 * Whether the records do not name the lease's holder. A launch by the restart that owns the target counts as recorded.
 */
const isUnrecorded = (e: DeployEvidence, row: LeasePosition): boolean =>
  unrecordedHolder(e, row, false) !== null && !(e.holder.issued && e.target.takenBy !== null);

function whyNotConfirmed({ tx: { target }, confirm }: TakeoverContext, [first]: readonly UnrecordedProcess[]): Refusal {
  if (first === undefined) {
    return refusal('nothing-to-take-over', `No unrecorded activation blocks ${target}.`);
  }
  const { activation, epoch } = first;
  const how =
    epoch === null ? `${activation} runs` : `The lease row of ${target} names ${activation} with lease ${epoch}`;
  const why = refusal('takeover-not-confirmed', `${how}; "${confirm}" does not name it.`);
  return { ...why, remedy: takeoverRemedy(target, activation) };
}

/** Waits for evidence that could not be read, and fails at the deadline. */
function unread({ tx, e, untilMs }: TakeoverContext, code: 'lease-row-unreadable' | 'evidence-unknown', why: string) {
  const what = code === 'evidence-unknown' ? `the processes of ${tx.target}` : 'the lease rows';
  if (isPast(e, untilMs)) return fail(refusal(code, `It could not be seen ${what}: ${why}.`));
  const incident = code === 'evidence-unknown' ? undefined : code;
  return wait(`${what}: ${why}`, 'idunn doctor', { untilMs, wakeAtMs: nextLookMs(e), incident });
}

function* stopUnrecorded(
  { e, confirm, untilMs }: TakeoverContext,
  effect: EffectOf<'end-process'>,
): FallibleSteps<never> {
  const answered = yield* ask(e, effect);
  const { outcome } = answered;
  const why = outcome.ok && outcome.value.kind === 'unknown' ? `: ${outcome.value.because}` : '';
  const what = `every process of ${confirm} to be seen gone${why}`;
  const incident = 'fence-not-proven';
  if (isPast(e, untilMs)) yield fail(refusal(incident, `It was waited for ${what}.`));
  return yield retryAfter(e, effect, wait(what, 'idunn doctor', { untilMs, wakeAtMs: retryAtMs(answered), incident }));
}
