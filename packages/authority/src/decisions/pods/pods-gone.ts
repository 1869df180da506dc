import { catalogue } from '@idunn/kernel';
import { lastServed } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { recordWarning } from '../checks/release-files.ts';
import { isFencedByServer, standsAlone } from '../checks/strategy.ts';
import { isForcedStop } from '../revocation/forced-stop.ts';
import { wait } from '../steps/decision.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { ask, retryAfter, retryAtMs, type Steps } from '../steps/steps.ts';

const incident = 'pods-not-gone';

/** Waits for the pods of every set that this transaction has deleted. A pod on a lost node may still run (K4). */
export function* awaitPodsGone(tx: TransactionRecord, e: DeployEvidence): Steps {
  for (const { effect } of Object.values(e.answers)) {
    if (effect.kind !== 'end-process') continue;
    const answered = yield* ask(e, effect);
    if (answered.outcome.ok && answered.outcome.value.kind === 'gone') continue;
    if (mayLeavePods(tx, e)) {
      const warning = `A pod of ${tx.target} may still run on a node that does not answer. It gets no traffic.`;
      return yield* recordWarning(tx, { warning });
    }
    const what = 'a pod that may still run, because its node has not confirmed its end';
    yield retryAfter(e, effect, wait(what, catalogue[incident].remedy, { wakeAtMs: retryAtMs(answered), incident }));
  }
}

/**
 * Whether the transaction may end while a pod is not confirmed gone. A node may stay away for days, and must not keep
 * the next build from serving. The pod has no route and no database role by now. The exception is a program that must
 * run alone and that no database server fences (I1).
 */
function mayLeavePods(tx: TransactionRecord, e: DeployEvidence): boolean {
  const last = lastServed(e.target);
  const plan = last && e.plans[last.plan];
  if (plan && standsAlone(plan) && !isFencedByServer(plan)) return false;
  return tx.request.kind === 'restore' || isForcedStop(tx) || e.target.queue.length > 1;
}
