import { HOPEFUL_RELAUNCHES } from '../../decisions/handover/route-hold.ts';
import { hasFailedToWake } from '../../decisions/region/asleep.ts';
import { isFurther, replicaIn, targetOf } from '../../model/replica-name.ts';
import { releaseUp, servedSite, sleepingArrivalOf } from '../../records/target.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { EngineCore } from '../core.ts';
import type { ServingTarget } from '../target-api.ts';

/** Lists the targets that are up. It reads only the engine's memory, so it can be called every few seconds. */
export function servingTargets({ ports }: EngineCore, actors: Iterable<TargetActor>): readonly ServingTarget[] {
  const byTarget = new Map<string, ServingTarget>();
  for (const actor of actors) {
    const record = actor.record?.value;
    const asleep = record && sleepingArrivalOf(record);
    const served = record && (asleep ? releaseUp(record) : (record.admitted ?? servedSite(record)));
    if (!served) continue;
    const target = targetOf(actor.target);
    const earlier = byTarget.get(target);
    const replicas = [...(earlier?.replicas ?? [])];
    if (record.admitted !== null) {
      const { activation } = record.admitted.document;
      const report = actor.standing && ports.observerFor(target).read(record.admitted.incarnation);
      const state =
        report?.kind === 'seen' && report.value.activation === activation ? report.value.present?.state : null;
      const isWell = state === 'active' ? true : state === 'degraded' ? false : null;
      const ends = actor.restarts.endsOf(activation);
      const gone = isStalled(actor) ? 'stalled' : actor.restarts.isGone && 'gone';
      replicas.push({ replica: replicaIn(actor.target), activation, isWell, ends, ...(gone && { gone }) });
    }
    if (asleep) {
      const gone = hasFailedToWake(record) ? 'stalled' : 'gone';
      replicas.push({ replica: 1, activation: asleep.id, isWell: null, ends: [], gone, hasArrivedAsleep: true });
    }
    byTarget.set(target, { target, plan: earlier && isFurther(actor.target) ? earlier.plan : served.plan, replicas });
  }
  return [...byTarget.values()];
}

function isStalled({ restarts, runs, record }: TargetActor): boolean {
  const state = runs.get(record?.value.restart ?? '')?.tx.state;
  const relaunches = state && 'passage' in state ? (state.passage?.relaunches ?? 0) : 0;
  return restarts.waits || relaunches > HOPEFUL_RELAUNCHES;
}
