import type { Replica } from '../../records/replica.ts';
import type { ContinuityEvidence } from './restart-steps.ts';

/** The health that a running process reports. `degraded` counts as `well`. */
export type ReplicaHealth =
  | { readonly kind: 'well'; readonly wakeAtMs: number | null }
  | { readonly kind: 'lapsed'; readonly detail: string; readonly wakeAtMs: number | null }
  | { readonly kind: 'failed'; readonly detail: string };

/** The polling interval while a program's attendant is unreachable. */
const LISTEN_AGAIN_MS = 1_000;

/**
 * Judges health by the activation's newest presence, from its lease connection or from the observer (I5). A lapsed
 * presence counts as failed only after the binding's limit. Time during which Idunn was not listening does not count as
 * silence (I10).
 */
export function healthOf(e: ContinuityEvidence, replica: Replica): ReplicaHealth {
  const { activation } = replica.document;
  const direct =
    e.presence.kind === 'seen' && e.presence.value.presence.activation === activation ? e.presence.value : null;
  const relayed =
    e.correlation.kind === 'seen' && e.correlation.value.activation === activation ? e.correlation.value.present : null;
  if (direct?.presence.state === 'failed') {
    return { kind: 'failed', detail: direct.presence.detail || 'it reports that it has failed' };
  }
  if (relayed?.state === 'failed') return { kind: 'failed', detail: 'it reports that it has failed' };

  const nowMs = e.now.monotonicMs;
  const { sinceMs, untilMs } = e.listened;
  const lastHeardMs = Math.max(
    sinceMs,
    direct === null ? Number.NEGATIVE_INFINITY : nowMs - direct.ageMs,
    relayed?.observedAtMs ?? Number.NEGATIVE_INFINITY,
  );
  const lapseMs = lastHeardMs + e.plan.health.freshnessMs;
  const wakeAt = (ms: number): number => (ms > nowMs ? ms : nowMs + LISTEN_AGAIN_MS);
  if (untilMs < lapseMs) return { kind: 'well', wakeAtMs: wakeAt(lapseMs) };

  const { failedAfterMs } = e.plan.continuity;
  const detail = `${activation} has said nothing for ${Math.round((untilMs - lastHeardMs) / 1_000)} s`;
  if (failedAfterMs === null) return { kind: 'lapsed', detail, wakeAtMs: null };
  const failedMs = lapseMs + failedAfterMs;
  return untilMs >= failedMs ? { kind: 'failed', detail } : { kind: 'lapsed', detail, wakeAtMs: wakeAt(failedMs) };
}
