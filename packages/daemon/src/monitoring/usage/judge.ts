// Judges a running service's health from its errors, its health check and its workers, one sample at a time. Pure.

import type { ServingTarget } from '@idunn/authority';
import type { TargetStatus } from '@idunn/client';
import type { Availability } from './outage.ts';
import { crashesAfter, loopingWorker, type WorkerCrashes } from './worker-crashes.ts';

const MINUTE_MS = 60_000;

/** The thresholds of the judgement. The README beside this file gives the reasons. */
export const RULES = {
  /** A service has too many errors if any run of its newest requests passes one of these two thresholds. */
  most: { errors: 5, share: 0.5 },
  some: { errors: 10, share: 0.1 },
  /** Errors that stop sooner than this open no incident. */
  lastingMs: 30_000,
  /** Traffic is remembered for `atLeastMs`, and longer while there are fewer than `requests`. */
  memory: { atLeastMs: 5 * MINUTE_MS, requests: 100, atMostMs: 360 * MINUTE_MS },
  calmMs: 3 * MINUTE_MS,
  illMs: MINUTE_MS,
  /** An outage may have caused errors for this long before a sample shows it. */
  unnoticedMs: MINUTE_MS,
  /** This many good answers since the last error end the symptom. */
  goodInARow: 3,
};

/** One sample of a service. `ended` and `errors` count its requests since the previous sample. */
export interface HealthReading extends Omit<ServingTarget, 'target'> {
  readonly atMs: number;
  readonly ended: number;
  readonly errors: number;
  /** What is wrong with the containers of a Compose project. It counts as a failing health check. */
  readonly trouble?: string | undefined;
  /** Whether the service, or one that it needs, has a known outage. */
  readonly availability?: Availability | undefined;
  /** Why a Redis refuses writes. `null` if it takes them, and absent if that is unknown. */
  readonly refusing?: string | null | undefined;
}

type Counted = Pick<HealthReading, 'atMs' | 'ended' | 'errors'>;
type Run = Counted & { readonly lastErrorMs: number };

/** What the judge remembers of one service. */
export interface Judgement {
  readonly atMs: number;
  readonly plan: string;
  /** The request counts of the recent samples, newest first. */
  readonly traffic: readonly Counted[];
  /** Set while the service has too many errors. `owed` is the number of good answers that must still follow. */
  readonly failing: {
    readonly detail: string;
    readonly share: number;
    sinceMs: number;
    atMs: number;
    owed: number;
  } | null;
  /** Set from a failed health check until the check has passed for a minute. `forMs` is how long it has failed. */
  readonly ill: { readonly detail: string; readonly forMs: number; readonly atMs: number } | null;
  /** The crashes of the service's workers, or `null` before the first sample. */
  readonly crashes: WorkerCrashes | null;
  readonly refusing: string | null;
  readonly launches?: string | undefined;
  /** The time from which an outage explains the errors, or `null` if there is no outage. */
  readonly outSinceMs: number | null;
  readonly symptom?: NonNullable<TargetStatus['symptom']>;
}

/** The incidents that should be open, each with its detail. */
export type HealthCauses = { readonly [code in 'many-errors' | 'unhealthy' | 'writes-refused']?: string | undefined };

/** The judgement before the first sample. An incident that an earlier daemon opened stays until samples disprove it. */
export const firstJudgement = (atMs: number, plan: string, open: HealthCauses = {}): Judgement => ({
  atMs,
  plan,
  traffic: [],
  failing: open['many-errors']
    ? { detail: open['many-errors'], share: 1, sinceMs: atMs, atMs, owed: RULES.most.errors }
    : null,
  ill: open.unhealthy ? { detail: open.unhealthy, forMs: RULES.illMs, atMs } : null,
  crashes: null,
  refusing: open['writes-refused'] ?? null,
  outSinceMs: null,
});

/** Judges a service by what its visitors get, its health check and its workers. Pure. */
export function judge(before: Judgement, reading: HealthReading): Judgement {
  const { isOut = false, launches } = reading.availability ?? {};
  const sinceMs = before.outSinceMs ?? before.atMs - RULES.unnoticedMs;
  if (isOut || reading.trouble !== undefined) return judgeLook({ ...before, launches, outSinceMs: sinceMs }, reading);
  const wasRestarted = reading.plan === before.plan && (before.launches ?? launches) !== launches;
  if (before.outSinceMs === null && !wasRestarted) return judgeLook({ ...before, launches }, reading);

  // An outage or a restart has just ended. Drop its errors, which say nothing about the service now. Errors from before
  // it still count.
  const traffic = before.traffic.filter(({ atMs }) => atMs < sinceMs);
  const failing = before.failing !== null && before.failing.sinceMs < sinceMs ? before.failing : null;
  return judgeLook({ ...before, traffic, failing, launches, outSinceMs: null }, { ...reading, ended: 0, errors: 0 });
}

function judgeLook({ symptom: _last, ...before }: Judgement, reading: HealthReading): Judgement {
  const { atMs, plan, ended, errors, replicas, refusing = before.refusing } = reading;
  // A new release is not blamed for the errors of the old one.
  const isNew = plan !== before.plan;
  const traffic = isNew
    ? []
    : recentTraffic(ended > 0 ? [{ atMs, ended, errors }, ...before.traffic] : before.traffic, atMs);
  const runs = runsOf(traffic);
  const failing = failingAfter(
    isNew && before.failing ? { ...before.failing, owed: 0 } : before.failing,
    runs,
    reading,
  );

  const ill = illAfter(before, reading);
  const isInherited = before.crashes === null && before.ill !== null;
  const crashes = crashesAfter((isNew ? null : before.crashes) ?? new Map(), reading, isInherited);

  const newest = runs.find((run) => run.ended >= 2 * RULES.most.errors) ?? runs.at(-1);
  const isRecent = failing !== null || atMs - (newest?.lastErrorMs ?? 0) < RULES.memory.atLeastMs;
  const isAllIll = replicas.every(({ isWell }) => isWell === false);
  const hasRecovered = runs.some((run) => run.errors === 0 && run.ended >= RULES.goodInARow);
  // The service is unhealthy if it refuses writes, if most of its newest requests fail, or if every replica's health
  // check has failed for long enough. A worker that keeps crashing makes it only degraded.
  const grave =
    refusing ??
    (newest && isRecent && !hasRecovered && exceeds(newest, RULES.most) ? inWords(newest) : undefined) ??
    (isAllIll && ill !== null && ill.forMs >= RULES.illMs ? ill.detail : undefined);
  const detail = grave ?? loopingWorker(crashes, atMs);
  const symptom = detail !== undefined && ({ health: grave ? 'unhealthy' : 'degraded', detail } as const);

  // Forget the traffic when the incident closes, so that the same errors do not open it again.
  const retained = before.failing !== null && failing === null ? [] : traffic;
  return { ...before, atMs, plan, traffic: retained, failing, ill, crashes, refusing, ...(symptom && { symptom }) };
}

export const causesOf = ({ atMs, failing, ill, crashes, refusing }: Judgement): HealthCauses => ({
  'many-errors': failing?.detail,
  unhealthy: ill !== null && ill.forMs >= RULES.illMs ? ill.detail : loopingWorker(crashes ?? new Map(), atMs),
  'writes-refused': refusing ?? undefined,
});

function recentTraffic(traffic: readonly Counted[], nowMs: number): readonly Counted[] {
  const { atLeastMs, requests, atMostMs } = RULES.memory;
  let newer = 0;
  // Keep a sample for `atMostMs` if the newer samples together have fewer than `requests`, else for `atLeastMs`.
  return traffic.filter(
    ({ atMs, ended }) => nowMs - atMs < ((newer += ended) - ended < requests ? atMostMs : atLeastMs),
  );
}

/**
 * Running totals: of the newest sample, of the newest two, and so on. A run's `atMs` is the time of its first error.
 */
function runsOf(traffic: readonly Counted[]): readonly Run[] {
  let run: Run = { atMs: 0, ended: 0, errors: 0, lastErrorMs: 0 };
  return traffic.map(({ atMs, ended, errors }) => {
    const times = errors > 0 && { atMs, lastErrorMs: Math.max(run.lastErrorMs, atMs) };
    run = { ...run, ...times, ended: run.ended + ended, errors: run.errors + errors };
    return run;
  });
}

const exceeds = ({ ended, errors }: Counted, rule: typeof RULES.most): boolean =>
  errors >= rule.errors && errors > rule.share * ended;

const inWords = ({ ended, errors }: Counted): string => `${errors} of its last ${ended} requests got a server error`;

function failingAfter(before: Judgement['failing'], runs: readonly Run[], now: Counted): Judgement['failing'] {
  // If every request of the newest sample failed, the errors count as lasting until now.
  const isUnbroken = runs[0] !== undefined && runs[0].errors >= runs[0].ended;
  const lasts = (run: Run): boolean => (isUnbroken ? now.atMs : run.lastErrorMs) - run.atMs >= RULES.lastingMs;
  const many = runs.find((run) => (exceeds(run, RULES.most) || exceeds(run, RULES.some)) && lasts(run));

  // The incident closes at half the share of errors at which it opens.
  if (before === null || now.errors > (RULES.some.share / 2) * now.ended) {
    const incident = many
      ? { detail: inWords(many), share: many.errors / many.ended, sinceMs: before?.sinceMs ?? many.atMs }
      : before;
    return incident && { ...incident, atMs: now.atMs, owed: RULES.most.errors / incident.share };
  }

  const [owed, calmMs] = [before.owed - (now.ended - now.errors), now.atMs - before.atMs];
  return calmMs >= (owed > 0 ? RULES.memory.atMostMs : RULES.calmMs) ? null : { ...before, owed };
}

function illAfter({ ill, atMs: lastMs }: Judgement, { atMs, replicas, trouble }: HealthReading): Judgement['ill'] {
  const bad = replicas.filter(({ isWell }) => isWell === false).map(({ replica }) => replica);
  if (bad.length > 0 || trouble !== undefined) {
    const detail =
      trouble ??
      (replicas.length > 1 ? `the health check of replica ${bad.join(', ')} fails` : 'its health check fails');
    return { detail, atMs, forMs: ill === null ? 0 : ill.forMs + atMs - lastMs };
  }
  // While a replica's health is unknown, the time does not count towards recovery.
  if (ill === null || replicas.some(({ isWell }) => isWell === null)) return ill && { ...ill, atMs };
  return atMs - ill.atMs >= RULES.illMs ? null : ill;
}
