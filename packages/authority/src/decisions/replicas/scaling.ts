import type { Plan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { subcode } from '@idunn/kernel/messages';
import type { FurtherReplica, ReplicaOrder } from '../../ports/replica-port.ts';
import { deployableOf } from '../../records/replica.ts';
import { scaleOf } from '../../records/scale.ts';
import type { Admitted } from '../../records/target.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { keepsUnchanged } from '../handover/kept.ts';
import { passFreeze } from '../operator/freeze.ts';
import { scalePods } from '../pods/scale-pods.ts';
import { nextLookMs } from '../steps/deadline.ts';
import {
  conclude,
  type Decision,
  enter,
  persist,
  resultAbout,
  selfEndingWait,
  type Wait,
  wait,
} from '../steps/decision.ts';
import { can, type DeployEvidence, planOf } from '../steps/evidence.ts';
import { bestEffort, repeat, retryForever, type Steps } from '../steps/steps.ts';
import { scaleUnder, withCount } from './count.ts';

type Scaling = StateOf<'scaling'>;

/**
 * Decides the phase `scaling`. The further replicas switch to the first replica's release, one at a time, and surplus
 * replicas stop. Each replica uses its own transaction, whose record shows the command's progress (I6).
 */
export function* decideScaling(tx: TransactionRecord, e: DeployEvidence, state: Scaling): Steps<Decision> {
  const first = e.target.admitted;
  if (first === null) throw new Error('a target without an admitted replica cannot scale');
  // If the command already has its result, it is here only to bring back the replicas that it removed.
  const isResuming = tx.result !== null;
  if (tx.withdrawal !== null && !isResuming) return yield* cancel(tx, e, state, tx.withdrawal.actor);

  yield* recordCount(tx, e, state);
  yield* followPlan(tx, e, planOf(e, first.plan));
  const late = can(e).runsPods ? yield* scalePods(tx, e, first) : null;
  if (late !== null) return conclude(state, 'aborted', resultAbout(first, late));

  const { count } = scaleOf(e.target);
  for (const further of furtherReplicas(e).filter(({ replica }) => replica <= count)) {
    const { order } = further;
    if (order === null) {
      if (!state.all && isUpToDate(further, first)) continue;
      yield* noteChange(tx, state);
      return yield* sendOrder(tx, e, further, orderFor(tx, further, first));
    }
    const why = order.result?.refusal ?? null;
    if (why !== null && !isResuming) return stopAt(tx, e, state, further, why);
    // No operator waits for this command any more, so its frozen replica must not block the next one.
    if (isResuming && order.clock.frozenSince !== null && e.target.queue.length > 1) yield* cancelOrder(tx, e, further);
    // Wait for the old process to exit before the next replica begins, so that at most one extra process runs.
    if (!order.ended) return awaited(e, further);
  }

  if (furtherReplicas(e).some(({ replica, record, order }) => replica > count && record !== null && order === null)) {
    yield* passFreeze(tx, e, 'planned');
    yield* noteChange(tx, state);
  }
  yield* endReplicasAbove(tx, e, count);

  if (isResuming) return persist({ phase: 'complete' }, { leaves: 'end' });
  const result = { outcome: state.outcome, ...resultAbout(first, null) };
  const foreignMs = state.outcome === 'unchanged' ? 0 : Math.max(0, e.now.monotonicMs - tx.clock.startedAt.monotonicMs);
  const note = count === 1 ? '1 replica' : `${count} replicas`;
  return enter({ phase: 'complete' }, { note, leaves: 'end', result, foreignMs });
}

const furtherReplicas = (e: DeployEvidence): readonly FurtherReplica[] => e.replicas ?? [];

/** Records the new replica count before any replica is touched, and only after the freeze check passes (I8). */
function* recordCount(tx: TransactionRecord, e: DeployEvidence, state: Scaling): Steps {
  const scale = scaleOf(e.target);
  if (tx.request.kind !== 'scale' || tx.request.replicas === scale.count) return;
  const count = tx.request.replicas;
  const freeze = yield* passFreeze(tx, e, 'planned');
  const target = { scale: withCount(e, count) };
  yield persist({ ...state, outcome: 'done' }, { freeze, target });
}

/** A version that a restart has admitted, after its deployment was stranded, has not recorded its count yet. */
function* followPlan(tx: TransactionRecord, e: DeployEvidence, plan: Plan): Steps {
  const scale = scaleUnder(tx, e, plan);
  if (keepsUnchanged(plan) && scale !== scaleOf(e.target)) yield persist(tx.state, { target: { scale } });
}

function* noteChange({ request }: TransactionRecord, state: Scaling): Steps {
  if (state.outcome === 'unchanged')
    yield persist({ ...state, outcome: request.kind === 'scale' ? 'done' : 'admitted' });
}

/**
 * Whether the replica is up to date with the first replica. The admission time matters too, because the same plan may
 * have been redeployed to pick up new secrets.
 */
const isUpToDate = ({ record }: FurtherReplica, first: Admitted): boolean =>
  record?.admitted?.plan === first.plan &&
  record.admitted.release === first.release &&
  record.admitted.admittedAt.wallMs >= first.admittedAt.wallMs;

const orderFor = ({ request }: TransactionRecord, further: FurtherReplica, first: Admitted): ReplicaOrder =>
  request.kind === 'restart' && isUpToDate(further, first)
    ? { kind: 'restart' }
    : { kind: 'replicate', first: deployableOf(first) };

function* sendOrder(
  tx: TransactionRecord,
  e: DeployEvidence,
  { replica }: FurtherReplica,
  order: ReplicaOrder,
): Steps<Decision> {
  const effect = { kind: 'order-replica', transaction: tx.id, replica, order } as const;
  const options = { what: `replica ${replica} to take its order`, untilMs: null };
  yield* retryForever(e, effect, options);
  return repeat(e, effect, options);
}

/** Waits for a replica's transaction, and shows what that transaction is itself waiting for. */
export function awaited(e: DeployEvidence, { replica, waitsOn }: FurtherReplica): Wait {
  const what = `replica ${replica}${waitsOn === null ? '' : `: ${waitsOn.what}`}`;
  const times = { untilMs: waitsOn?.untilMs ?? null, wakeAtMs: nextLookMs(e) };
  if (waitsOn === null) return selfEndingWait(what, 'it ends by itself', times);
  return { ...wait(what, waitsOn.remedy, times), endsAlone: waitsOn.endsAlone === true };
}

/** Stops the surplus replicas concurrently. Each leaves the route, drains and is confirmed gone. */
export function* endReplicasAbove(tx: TransactionRecord, e: DeployEvidence, count: number): Steps {
  const surplus = furtherReplicas(e).filter(({ replica, record }) => replica > count && record !== null);
  for (const further of surplus) if (further.order === null) yield yield* sendOrder(tx, e, further, { kind: 'remove' });
  if (surplus[0] !== undefined) yield awaited(e, surplus[0]);
  const scale = scaleOf(e.target);
  // A target that goes down keeps its replica count for the next `up`.
  const highest = Math.max(count, scale.count);
  if (scale.highest > highest) yield persist(tx.state, { target: { scale: { ...scale, highest } } });
}

/**
 * Ends the command because a replica failed. Replicas that have already switched stay as they are. The outcome shows
 * whether the replicas may now differ.
 */
function stopAt(tx: TransactionRecord, e: DeployEvidence, state: Scaling, one: FurtherReplica, why: Refusal): Decision {
  const reason = `Replica ${one.replica} failed with ${why.code}: ${why.reason} ${whatRuns(e)}`;
  const back = tx.request.kind === 'scale' ? '' : `, or idunn rollback ${tx.target}`;
  const again = tx.request.kind === 'scale' || tx.request.kind === 'restart' ? tx.request.kind : 'up';
  const next = tx.request.kind === 'rollback' ? `idunn restart ${tx.target}` : `idunn ${again} again`;
  const remedy = `idunn logs ${tx.target} --replica ${one.replica} shows what it did. To go on, run ${next}${back}.`;
  const failed = refusal('replica-failed', reason, {
    remedy,
    ...(why.detail === undefined ? {} : { detail: why.detail }),
  });
  return conclude(state, state.all ? 'operator-required' : 'aborted', resultAbout(e.target.admitted, failed));
}

/** Cancels the current replica's transaction too, unless it is past its fence. No further replica begins. */
function* cancel(tx: TransactionRecord, e: DeployEvidence, state: Scaling, actor: string): Steps<Decision> {
  for (const further of furtherReplicas(e)) {
    if (further.order === null || further.order.result !== null) continue;
    yield* cancelOrder(tx, e, further);
    yield awaited(e, further);
  }
  const why = refusal('cancelled-by-operator', `${actor} cancelled it in scaling. ${whatRuns(e)}`, {
    detail: subcode('cancelled-in-scaling'),
  });
  return conclude(state, 'cancelled', resultAbout(e.target.admitted, why));
}

function* cancelOrder(tx: TransactionRecord, e: DeployEvidence, { replica }: FurtherReplica): Steps {
  const effect = { kind: 'order-replica', transaction: tx.id, replica, order: { kind: 'cancel' } } as const;
  yield* bestEffort(e, effect, `replica ${replica} to be cancelled`);
}

function whatRuns(e: DeployEvidence): string {
  if (can(e).runsPods) return `The number of pods stays at ${scaleOf(e.target).count}.`;
  const all = [{ replica: 1, record: e.target }, ...furtherReplicas(e)];
  const groups = Map.groupBy(all, ({ record }) => record?.admitted?.revision.slice(0, 12) ?? 'nothing');
  const phrases = [...groups].map(([runs, list]) => `${runs} on ${list.map(({ replica }) => replica).join(', ')}`);
  return `The replicas now run ${phrases.join('; ')}.`;
}
