import { Gauge, type Registry } from 'prom-client';
import type { ReadTarget } from '../api/status.ts';

type Sample = readonly [labels: Readonly<Record<string, string>>, value: number];

interface TargetGauge {
  readonly help: string;
  readonly labels?: readonly string[];
  readonly of: (target: ReadTarget, nowMs: number) => readonly Sample[];
}

const secondsSince = (instant: string, nowMs: number): number => Math.max(0, nowMs - Date.parse(instant)) / 1_000;

const GAUGES: Readonly<Record<string, TargetGauge>> = {
  idunn_target_health: {
    help: '1 for the health that a target has now.',
    labels: ['health'],
    of: ({ health }) => [[{ health }, 1]],
  },
  idunn_target_stopped: {
    help: '1 while a freeze or a hold is engaged.',
    labels: ['by'],
    of: ({ freezes, hold }) =>
      [...(freezes.length > 0 ? ['freeze'] : []), ...(hold ? ['hold'] : [])].map((by) => [{ by }, 1]),
  },
  idunn_replicas: {
    help: 'Replicas of a target that has several: how many are wanted, and how many are seen serving.',
    labels: ['state'],
    of: ({ replicas }) =>
      replicas === undefined
        ? []
        : [
            [{ state: 'wanted' }, replicas.wanted],
            [{ state: 'serving' }, replicas.each.filter(({ state }) => state === 'serving').length],
          ],
  },
  idunn_current_phase_seconds: {
    help: 'For how long the transaction at work has been in its phase.',
    labels: ['phase'],
    of: ({ transaction: at }, nowMs) => (at === null ? [] : [[{ phase: at.phase }, secondsSince(at.since, nowMs)]]),
  },
  idunn_transactions_queued: {
    help: 'Commands that wait behind the transaction at work.',
    of: ({ queued }) => (queued.length === 0 ? [] : [[{}, queued.length]]),
  },
  idunn_restart_streak: {
    help: 'Restarts in a row after which the target did not stay up.',
    of: ({ continuity }) => (continuity.streak === 0 ? [] : [[{}, continuity.streak]]),
  },
  idunn_route_certificate_expires_seconds: {
    help: 'When the certificate that a route serves expires, in seconds of the Unix epoch.',
    labels: ['file'],
    of: ({ route }) =>
      (route?.certificates ?? []).flatMap(({ file, expiresAt }) =>
        expiresAt === null ? [] : [[{ file }, Date.parse(expiresAt) / 1_000] as const],
      ),
  },
};

/** What the status says of each target. Answers what sets them all. */
export function targetGauges(registry: Registry): (targets: readonly ReadTarget[], nowMs: number) => void {
  const gauges = Object.entries(GAUGES).map(([name, { help, labels = [], of }]) => ({
    gauge: new Gauge({ name, help, labelNames: ['target', ...labels], registers: [registry] }),
    of,
  }));
  return (targets, nowMs) => {
    for (const { gauge, of } of gauges) {
      gauge.reset();
      for (const one of targets) {
        for (const [labels, value] of of(one, nowMs)) gauge.set({ target: one.target, ...labels }, value);
      }
    }
  };
}
