// Tells queued commands what the transaction ahead of them waits for, if that may take long.

import { moment } from '@idunn/kernel';
import { wait } from '../decisions/steps/decision.ts';
import { isInStages } from '../records/transaction.ts';
import type { TargetActor } from './actor/actor.ts';
import type { TransactionRun } from './actor/transaction-run.ts';
import type { EngineEvent } from './api.ts';
import type { EngineCore } from './core.ts';
import { noteOf } from './show.ts';

/** The wait of a command that is queued behind a rollout, or behind a transaction that has opened an incident. */
export function waitBehind(actor: TargetActor | undefined): TransactionRun['waiting'] {
  const firstInQueue = actor?.firstInQueue ?? null;
  if (actor === undefined || firstInQueue === null) return null;
  if (isInStages(firstInQueue)) {
    const { target } = actor;
    const remedy = `idunn rollout abort ${target} ends it, idunn rollout advance --all ${target} promotes it`;
    return {
      wait: wait(`the ${firstInQueue.isSplit ? 'split' : 'rollout'} ${firstInQueue.id}, which is ahead`, remedy),
      since: firstInQueue.since,
    };
  }
  const ahead = actor.runs.get(firstInQueue.id)?.waiting;
  if (ahead?.wait.incident === undefined) return null;
  return {
    wait: wait(`${firstInQueue.id}, which is ahead and waits for ${ahead.wait.what}`, ahead.wait.remedy),
    since: ahead.since,
  };
}

/** Publishes that wait when a command is queued, and when the transaction ahead changes. */
export function tellQueued(core: EngineCore, actor: TargetActor | undefined, event: EngineEvent): void {
  const isRollout = event.event === 'progress' && event.step === 'rollout';
  const isWaitAhead =
    event.event === 'wait' && event.transaction === actor?.firstInQueue?.id && !isInStages(actor.firstInQueue);
  if (!isRollout && !isWaitAhead && event.event !== 'queued') return;
  const behind = waitBehind(actor);
  if (behind === null) return;
  const { at, target } = event;
  const note = noteOf(behind, moment(core.ports.clock));
  const queued = event.event === 'queued' ? [event.transaction] : (actor?.record?.value.queue.slice(1) ?? []);
  for (const transaction of queued) core.emit({ event: 'wait', at, target, transaction, wait: note });
}
