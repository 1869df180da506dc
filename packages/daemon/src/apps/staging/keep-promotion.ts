import { isSamePlan } from '@idunn/authority';
import type { AnyPlan } from '@idunn/config';
import type { RecordReader } from '../../core/records.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';

/** Returns the plan of the live promotion if nothing has changed since. So a plain `up` does not build it anew. */
export async function keepingPromotion(store: RecordReader, plan: AnyPlan): Promise<AnyPlan> {
  const live = (await builtLast(store, plan.target))?.plan;
  return live?.promoted !== undefined && isSamePlan({ promoted: live.promoted, ...plan }, live) ? live : plan;
}
