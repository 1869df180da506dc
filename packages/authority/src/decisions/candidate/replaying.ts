import { pinnedRef } from '@idunn/release';
import type { ReplaySummary } from '../../ports/replay-port.ts';
import type { Deployable } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { wait } from '../steps/decision.ts';
import { can, type DeployEvidence, isRunning, planOf } from '../steps/evidence.ts';
import { ask, type Fallible, fail } from '../steps/steps.ts';

const notTried = (because: string): ReplaySummary => ({ note: `real requests not tried: ${because}`, warnings: [] });

/**
 * `sealed`: a new build answers real requests on a copy, while the incumbent serves (I7). `null` where nobody expects
 * that. A rollback or a restart is the way out of trouble, so nothing here may stop one.
 */
export function* replayRequests(
  { request, migration }: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
): Fallible<ReplaySummary | null> {
  const { admitted } = e.target;
  if (request.kind !== 'up' || admitted === null || can(e).replays !== true) return null;
  // A restart with changed settings is an `up` of the live commit.
  if (request.ref === pinnedRef(planOf(e, admitted.plan))) return null;
  if (planOf(e, subject.plan).route?.protocol !== 'http') return null;
  if (request.newState === true || migration?.kind === 'fresh-root') return notTried('it begins with new data');
  const live = { plan: admitted.plan, release: admitted.release };
  const effect = {
    kind: 'replay',
    subject,
    live,
    migrations: migration?.migrations ?? [],
    from: migration?.from,
  } as const;
  // Each part of a replay has its own time limit.
  if (isRunning(e, effect)) yield wait('real requests on a copy', 'it ends by itself');
  const { outcome } = yield* ask(e, effect);
  if (outcome.ok) return outcome.value;
  return outcome.refusal.code === 'rehearsal-failed' ? yield fail(outcome.refusal) : notTried(outcome.refusal.reason);
}
