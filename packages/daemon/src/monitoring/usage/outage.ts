// Finds out whether a known outage explains a service's errors: its own, or that of a service that it needs. Pure.
import type { EngineApi, ServingTarget } from '@idunn/authority';

/** The incidents that mean an outage: the service cannot use its data, or keeps exiting. */
const OUTAGE_CODES: ReadonlySet<string> = new Set(['lease-row-unreadable', 'restarted-too-often', 'writes-refused']);

export interface Availability {
  readonly isOut: boolean;
  /** Changes when one of the services is restarted, which reveals an outage between two checks. */
  readonly launches: string;
}

/** Returns the reader for one check of the fleet. It takes a service together with those that it needs. */
export function availabilityIn(
  serving: readonly ServingTarget[],
  incidents: ReturnType<EngineApi['incidents']>,
): (targets: readonly string[]) => Availability {
  const replicasOf = new Map(serving.map(({ target, replicas }) => [target, replicas]));
  const troubled = new Set(
    incidents.flatMap(({ subject, code, calmSince }) => (OUTAGE_CODES.has(code) && !calmSince ? subject : [])),
  );
  const isOut = (target: string): boolean =>
    troubled.has(target) || (replicasOf.get(target)?.some(({ gone, isWell }) => gone || isWell === false) ?? true);
  return (targets) => ({
    isOut: targets.some(isOut),
    launches: targets.flatMap((target) => replicasOf.get(target)?.map(({ activation }) => activation)).join(),
  });
}
