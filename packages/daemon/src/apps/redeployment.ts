// Finds what a change of settings deploys again, and which running command stands in its way.

import { releaseUp, servedSite, type TransactionRecord } from '@idunn/authority';
import { type AnyPlan, traitsOf } from '@idunn/config';
import type { ApiParts } from '../access/api/deps.ts';
import { type RecordReader, readRecord, readServicePlan } from '../core/records.ts';

export interface Redeployment {
  /** The plan whose commit to deploy. Absent if nothing runs. */
  readonly plan: AnyPlan | undefined;
  /** A transaction that may still make another commit live. A deployment of `plan` after it would undo that. */
  readonly blocker: string | undefined;
}

/**
 * A deployment that has failed is no blocker, because the change may be what mends it. If it is going back, the old
 * commit is deployed. If it cannot go back, its own commit is, because only that fits the data.
 *
 * Nor is a Compose project's first or stalled start, because its containers may be waiting for the change. Any other
 * start may still fail for its own reasons, and the change would then deploy the failed commit again.
 */
export async function readRedeployment(
  store: RecordReader,
  engine: Pick<ApiParts['engine'], 'transaction'>,
  target: string,
): Promise<Redeployment> {
  const record = await readRecord(store, 'target', target);
  const [head, next] = record?.queue ?? [];
  const tx = head === undefined ? null : await readRecord(store, 'transaction', head);
  const serving = record && (releaseUp(record) ?? servedSite(record));
  const mayNeedChange = tx !== null && (!serving || (await engine.transaction(tx.id))?.waitingOn?.hasFault === true);
  const starting = tx && (await startingPlan(store, tx, mayNeedChange));
  if (starting) return { plan: starting, blocker: next };
  const plan = serving ? (await readRecord(store, 'plan', serving.plan))?.plan : undefined;
  return { plan, blocker: tx?.state.phase === 'returning' ? next : head };
}

/** The plan of a switch that is stuck, or that starts a Compose project which may need the change. */
async function startingPlan(
  store: RecordReader,
  { state, migration }: TransactionRecord,
  mayNeedChange: boolean,
): Promise<AnyPlan | null> {
  if (state.phase === 'returning' || !('passage' in state)) return null;
  const plan = await readServicePlan(store, state.passage.successor.subject.plan);
  const startsProject = traitsOf(plan?.state).keepsUnchanged && migration?.failure === undefined;
  return state.stuck !== null || (startsProject && mayNeedChange) ? plan : null;
}
