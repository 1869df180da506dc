import { MachineSilent } from '@idunn/authority';
import type { AnyPlan } from '@idunn/config';
import type { ClusterHost } from '@idunn/host';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type RecordReader, readRecord } from '../../core/records.ts';

/** Refuses a new plan that would otherwise fail only after the build, or after the old version has stopped. */
export async function checkPlanInCluster(
  store: RecordReader,
  cluster: ClusterHost,
  plan: AnyPlan,
): Promise<Outcome<unknown>> {
  const record = await readRecord(store, 'target', plan.target);
  // A move begins with `down`, so `plan` runs the checks of `doctor` while the service still runs in its old place.
  const checks = record?.admitted && record.machine !== plan.machine ? await cluster.checks() : [];
  const failed = checks.find(({ verdict }) => verdict === 'bad');
  if (failed !== undefined) {
    const reason = `${plan.target} cannot move to ${plan.machine}: ${failed.detail.replace(/\.?$/, '.')}`;
    return refused(refusal('cluster-request-refused', reason, { remedy: failed.remedy ?? 'Run idunn doctor.' }));
  }
  try {
    return plan.route === null ? ok(null) : await cluster.checkRoute(plan.route);
  } catch (fault) {
    // A deployment waits for a silent cluster, and checks again when it publishes the route.
    if (fault instanceof MachineSilent) return ok(null);
    throw fault;
  }
}
