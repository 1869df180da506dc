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
  /** An outage may have caused errors for this long before a look finds it. */
  unnoticedMs: MINUTE_MS,
  /** So many good answers since the last error end the symptom. */
  goodInARow: 3,
};

/** One look at a service. `ended` and `errors` count its requests since the look before. */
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
  /** Newest first. */
  readonly traffic: readonly Counted[];
  /** Set while errors are many. `owed`: the good answers that must still follow. */
  readonly failing: {
    readonly detail: string;
    readonly share: number;
    sinceMs: number;
    atMs: number;
    owed: number;
  } | null;
  /** Set until the health check has been good for a minute. `forMs`: the time that it was bad. */
  readonly ill: { readonly detail: string; readonly forMs: number; readonly atMs: number } | null;
  /** The crashes of the service's workers, or `null` before the first sample. */
  readonly crashes: WorkerCrashes | null;
  readonly refusing: string | null;
  readonly launches?: string | undefined;
  /** Since when an outage explains the errors. */
  readonly outSinceMs: number | null;
  readonly symptom?: NonNullable<TargetStatus['symptom']>;
}

/** The detail of each incident that has its cause. */
export type HealthCauses = { readonly [code in 'many-errors' | 'unhealthy' | 'writes-refused']?: string | undefined };

/** The judgement before the first look. What an earlier daemon found stands until it is disproved. */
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
  // The errors of an outage that is over say nothing about the service now. Those from before it still count.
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
    : remembered(ended > 0 ? [{ atMs, ended, errors }, ...before.traffic] : before.traffic, atMs);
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
  const grave =
    refusing ??
    (newest && isRecent && !hasRecovered && passes(newest, RULES.most) ? inWords(newest) : undefined) ??
    (isAllIll && ill !== null && ill.forMs >= RULES.illMs ? ill.detail : undefined);
  const detail = grave ?? loopingWorker(crashes, atMs);
  const symptom = detail !== undefined && ({ health: grave ? 'unhealthy' : 'degraded', detail } as const);
  // Errors that are over must not open the incident again.
  const kept = before.failing !== null && failing === null ? [] : traffic;
  return { ...before, atMs, plan, traffic: kept, failing, ill, crashes, refusing, ...(symptom && { symptom }) };
}

export const causesOf = ({ atMs, failing, ill, crashes, refusing }: Judgement): HealthCauses => ({
  'many-errors': failing?.detail,
  unhealthy: ill !== null && ill.forMs >= RULES.illMs ? ill.detail : loopingWorker(crashes ?? new Map(), atMs),
  'writes-refused': refusing ?? undefined,
});

function remembered(traffic: readonly Counted[], nowMs: number): readonly Counted[] {
  const { atLeastMs, requests, atMostMs } = RULES.memory;
  let newer = 0;
  return traffic.filter(
    ({ atMs, ended }) => nowMs - atMs < ((newer += ended) - ended < requests ? atMostMs : atLeastMs),
  );
}

/** The sums of the newest look, of the newest two, and so on. `atMs` is the time of the first error. */
function runsOf(traffic: readonly Counted[]): readonly Run[] {
  let run: Run = { atMs: 0, ended: 0, errors: 0, lastErrorMs: 0 };
  return traffic.map(({ atMs, ended, errors }) => {
    const times = errors > 0 && { atMs, lastErrorMs: Math.max(run.lastErrorMs, atMs) };
    run = { ...run, ...times, ended: run.ended + ended, errors: run.errors + errors };
    return run;
  });
}

const passes = ({ ended, errors }: Counted, rule: typeof RULES.most): boolean =>
  errors >= rule.errors && errors > rule.share * ended;

const inWords = ({ ended, errors }: Counted): string => `${errors} of its last ${ended} requests got a server error`;

function failingAfter(before: Judgement['failing'], runs: readonly Run[], now: Counted): Judgement['failing'] {
  // If no request has succeeded since, the errors count as still going on.
  const isUnbroken = runs[0] !== undefined && runs[0].errors >= runs[0].ended;
  const lasts = (run: Run): boolean => (isUnbroken ? now.atMs : run.lastErrorMs) - run.atMs >= RULES.lastingMs;
  const many = runs.find((run) => (passes(run, RULES.most) || passes(run, RULES.some)) && lasts(run));
  // The incident closes at half the share of errors at which it opens.
  if (before === null || now.errors > (RULES.some.share / 2) * now.ended) {
    const found = many
      ? { detail: inWords(many), share: many.errors / many.ended, sinceMs: before?.sinceMs ?? many.atMs }
      : before;
    return found && { ...found, atMs: now.atMs, owed: RULES.most.errors / found.share };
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
  if (ill === null || replicas.some(({ isWell }) => isWell === null)) return ill && { ...ill, atMs };
  return atMs - ill.atMs >= RULES.illMs ? null : ill;
}
