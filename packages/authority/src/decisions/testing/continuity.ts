import { absent, seen } from '@idunn/kernel';
import { noContinuity } from '../../records/continuity.ts';
import { alive, correlation, launchOf, NOW, OLD, rows, TARGET } from '../../testing/samples.ts';
import type { ContinuityEvidence } from '../restart/restart-steps.ts';
import { NOT_READ } from '../steps/evidence.ts';

const process = alive(launchOf(OLD, 'act-old', 11)).process;
export const evidence = (more: Partial<ContinuityEvidence> = {}): ContinuityEvidence => ({
  now: NOW,
  fresh: { activation: 'act-fresh', transaction: 'tx-fresh' },
  target: { ...TARGET, queue: [] },
  record: noContinuity('app'),
  plan: OLD.plan,
  firstInQueue: null,
  process,
  presence: absent,
  correlation: seen(correlation(OLD, 'act-old')),
  hold: absent,
  rows: seen(rows(4, 'act-old')),
  holder: { issued: true, found: NOT_READ },
  route: NOT_READ,
  projected: null,
  listened: { sinceMs: NOW.monotonicMs, untilMs: (more.now ?? NOW).monotonicMs },
  answers: {},
  running: [],
  ...more,
});
export const dead = (more: Partial<ContinuityEvidence> = {}): ContinuityEvidence =>
  evidence({ process: absent, correlation: absent, ...more });
