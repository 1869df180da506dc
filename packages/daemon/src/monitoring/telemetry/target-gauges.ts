import type { SideCounts } from '@idunn/authority';
import { Gauge, type Registry } from 'prom-client';
import type { ReadTarget } from '../../access/api/status.ts';

type Sample = readonly [labels: Readonly<Record<string, string>>, value: number];

interface TargetGauge {
  readonly help: string;
  readonly labels?: readonly string[];
  readonly of: (target: ReadTarget, nowMs: number) => readonly Sample[];
}

const secondsSince = (instant: string, nowMs: number): number => Math.max(0, nowMs - Date.parse(instant)) / 1_000;

function bySide(staged: ReadTarget['staged'], of: (counts: SideCounts) => readonly Sample[]): readonly Sample[] {
  const window = staged?.window ?? null;
  if (window === null) return [];
  return (['candidate', 'incumbent'] as const).flatMap((side) =>
    of(window[side]).map(([labels, value]): Sample => [{ side, ...labels }, value]),
  );
}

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
    of({ replicas, pods }) {
      const wanted = (pods ?? replicas)?.wanted;
      const serving = pods?.ready ?? replicas?.each.filter(({ state }) => state === 'serving').length ?? 0;
      return wanted === undefined
        ? []
        : [
            [{ state: 'wanted' }, wanted],
            [{ state: 'serving' }, serving],
          ];
    },
  },
  idunn_rollout_stage: {
    help: 'The stage of the rollout at work, counted from 1.',
    labels: ['state'],
    of: ({ staged }) => (staged === undefined ? [] : [[{ state: staged.state }, staged.stage]]),
  },
  idunn_rollout_share_ratio: {
    help: 'The part of the traffic that the candidate of a rollout gets.',
    of: ({ staged }) => (staged === undefined ? [] : [[{}, staged.share / 100]]),
  },
  idunn_rollout_window_requests: {
    help: 'Requests of each side in the current window of a rollout, by what became of them.',
    labels: ['side', 'result'],
    of: ({ staged }) =>
      bySide(staged, ({ good, clientErrors, serverErrors, failed, open }) =>
        Object.entries({ good, '4xx': clientErrors, '5xx': serverErrors, failed, open }).map(([result, count]) => [
          { result },
          count,
        ]),
      ),
  },
  idunn_rollout_window_p95_seconds: {
    help: 'The 95th percentile of the time to the first byte, for each side in the current window of a rollout.',
    labels: ['side'],
    of: ({ staged }) => bySide(staged, ({ p95Ms }) => (p95Ms === null ? [] : [[{}, p95Ms / 1_000]])),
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
  idunn_backup_tried_seconds: {
    help: 'When the newest backup was last tried, in seconds of the Unix epoch.',
    labels: ['outcome'],
    of: ({ backupTrial: last }) => (last ? [[{ outcome: last.outcome }, Date.parse(last.triedAt) / 1_000]] : []),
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

/** Registers gauges for each target's status. Returns the function that sets them. */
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
