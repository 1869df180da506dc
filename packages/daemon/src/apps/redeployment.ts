// Finds what a change of settings deploys again, and which running command stands in its way.

import { onDuty, servedSite } from '@idunn/authority';
import type { AnyPlan } from '@idunn/config';
import { type RecordReader, readRecord } from '../core/records.ts';

export interface Redeployment {
  /** The plan whose commit to deploy. Absent if nothing runs. */
  readonly plan: AnyPlan | undefined;
  /** A transaction that may still make another commit live. A deployment of `plan` after it would undo that. */
  readonly blocker: string | undefined;
}

/**
 * A deployment that has failed is no blocker, because the change may be what mends it. If it is going back, the old
 * commit is deployed. If it cannot go back, its own commit is, because only that fits the data.
 */
export async function readRedeployment(store: RecordReader, target: string): Promise<Redeployment> {
  const record = await readRecord(store, 'target', target);
  const [head, next] = record?.queue ?? [];
  const state = head === undefined ? undefined : (await readRecord(store, 'transaction', head))?.state;
  const isReturning = state?.phase === 'returning';
  const stuck =
    state && !isReturning && 'passage' in state && state.stuck ? state.passage?.successor.subject : undefined;
  const serving = stuck ?? (record && (onDuty(record) ?? servedSite(record)));
  const plan = serving ? (await readRecord(store, 'plan', serving.plan))?.plan : undefined;
  return { plan, blocker: isReturning || stuck ? next : head };
}
