import { isMove } from '../../records/move.ts';
import { deployableOf } from '../../records/replica.ts';
import { requesterIn } from '../../records/requester.ts';
import { type ReplicaCount, SINGLE } from '../../records/scale.ts';
import { lastServed } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { incumbentsOf } from '../checks/lease-check.ts';
import { admissionsToStore } from '../checks/retention.ts';
import { keepsUnchanged } from '../handover/kept.ts';
import type { Persist } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { bestEffort, type Steps } from '../steps/steps.ts';

/** Removes the observer's entries and the activation directories, which hold keys and secrets. */
export function* retireReplicas(e: DeployEvidence): Steps {
  for (const { incarnation, document } of incumbentsOf(e)) {
    yield* bestEffort(e, { kind: 'withdraw-expected', incarnation }, 'the observer to forget the version');
    yield* bestEffort(
      e,
      { kind: 'retire', activation: document.activation },
      'the process’s runtime files to be removed',
    );
  }
  yield* bestEffort(e, { kind: 'retire-spare' }, 'the spare activation to be removed');
}

/** The writes that leave a stopped target without a current replica. */
export function takenDown(tx: TransactionRecord, e: DeployEvidence): Pick<Persist, 'target' | 'extra'> {
  const last = lastServed(e.target);
  const left = isMove(tx.request) && ({ left: true } as const);
  const down = { last: last === null ? null : deployableOf(last), ...requesterIn(tx), at: e.now, ...left };
  return {
    target: { admitted: null, stranded: null, down, admissions: [...admissionsToStore(e)], ...countAfter(tx, e) },
    extra: [{ kind: 'continuity', id: tx.target, value: null }],
  };
}

/**
 * With `keepsUnchanged`, the next plan brings its own count. An earlier version of Idunn would refuse every deployment
 * of such a target while its record has more than one replica.
 */
function countAfter({ request }: TransactionRecord, e: DeployEvidence): { readonly scale?: ReplicaCount } {
  const last = lastServed(e.target);
  if (request.kind !== 'down' || last === null || e.target.scale === undefined) return {};
  const areGone = (e.replicas ?? []).every(({ record }) => record === null);
  return areGone && keepsUnchanged(planOf(e, last.plan)) ? { scale: SINGLE } : {};
}
