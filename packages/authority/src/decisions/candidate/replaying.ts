import { pinnedRef } from '@idunn/release';
import type { ReplaySummary } from '../../ports/replay-port.ts';
import type { Deployable } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { act, wait } from '../steps/decision.ts';
import type { EffectOf } from '../steps/effects.ts';
import { answerTo, can, type DeployEvidence, isRunning, planOf } from '../steps/evidence.ts';
import { ask, type Fallible, fail, type Steps } from '../steps/steps.ts';

const notTried = (because: string): ReplaySummary => ({ note: `real requests not tried: ${because}`, warnings: [] });

/** `null` where nobody expects a replay. A rollback or a restart is the way out of trouble, so none may stop it. */
function replayOf(
  { request, migration }: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
): EffectOf<'replay'> | 'new-data' | null {
  const { admitted } = e.target;
  if (request.kind !== 'up' || admitted === null || can(e).replays !== true) return null;
  // A restart with changed settings is an `up` of the live commit.
  if (request.ref === pinnedRef(planOf(e, admitted.plan))) return null;
  if (planOf(e, subject.plan).route?.protocol !== 'http') return null;
  if (request.newState === true || migration?.kind === 'fresh-root') return 'new-data';
  const live = { plan: admitted.plan, release: admitted.release };
  return { kind: 'replay', subject, live, migrations: migration?.migrations ?? [], from: migration?.from };
}

/**
 * Begins the replay beside the rehearsal, since each has a copy of its own. The result counts only once the rehearsal
 * has passed. A migration is left out: its rehearsal decides whether it runs, and needs room for a backup.
 */
export function* beginReplay(tx: TransactionRecord, e: DeployEvidence, subject: Deployable): Steps {
  const effect = replayOf(tx, e, subject);
  const { rehearsal } = planOf(e, subject.plan);
  if (effect === null || effect === 'new-data' || rehearsal === null || tx.migration !== undefined) return;
  if (!isRunning(e, effect) && answerTo(e, effect) === undefined) yield act({ ...effect, isEarly: true });
}

/** `sealed`: a new build answers real requests on a copy, while the incumbent serves (I7). */
export function* replayRequests(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
): Fallible<ReplaySummary | null> {
  const effect = replayOf(tx, e, subject);
  if (effect === null) return null;
  if (effect === 'new-data') return notTried('it begins with new data');
  // Each part of a replay has its own time limit.
  if (isRunning(e, effect)) yield wait('real requests on a copy', 'it ends by itself');
  const { outcome, atMs } = yield* ask(e, effect);
  if (!outcome.ok) {
    const { code, reason } = outcome.refusal;
    return code === 'rehearsal-failed' ? yield fail(outcome.refusal) : notTried(reason);
  }
  if (outcome.value === 'postponed') return yield act(effect);
  // The time beside the rehearsal is counted there.
  const rehearsedMs = e.answers['rehearse']?.atMs ?? Number.NEGATIVE_INFINITY;
  return { ...outcome.value, tookMs: Math.min(outcome.value.tookMs ?? 0, Math.max(0, atMs - rehearsedMs)) };
}
