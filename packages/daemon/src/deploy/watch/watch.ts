// Follows a deployment's requests and processes, and acts if the new version does worse than the old one.

import { isDeepStrictEqual } from 'node:util';
import { pause } from '@idunn/kernel';
import { afterSameErrors, blameVersion, pagesToExcuse, regressionOfRise } from './blame.ts';
import type { Rise } from './comparison.ts';
import { otherCause } from './obstacles.ts';
import { type FollowedLog, readLog } from './read-log.ts';
import { isOfSymptom, type Watch } from './record.ts';
import { reviewRollback, rollBack } from './rollback.ts';
import { afterSymptoms, observeProcesses } from './symptom-steps.ts';
import { Symptoms } from './symptoms.ts';
import { CONFIRM_MS, inState, LOOK_MS, type Watched, withOwnVersion } from './watched.ts';

/** With fewer errors than this from a single client, the watch waits: other clients may not have come yet. */
const ONE_CLIENT_ERRORS = 10;
/** If a daemon resumes a watch this long after its planned end, the deployment is no longer judged. */
const LATE_MS = 60_000;
/**
 * The limit on excused pages. Each check starts the old version on a copy, and a crawler may never run out of pages.
 */
const EXCUSED_LIMIT = 100;

/** Takes a watch from its recorded state to its end. After a crash, the next daemon calls this with the same record. */
export async function watchDeployment(world: Watched, begun: Watch, signal: AbortSignal): Promise<void> {
  let watch = begun;
  const keep = async (next: Watch): Promise<void> => {
    await world.keep(next);
    watch = next;
  };
  while (!signal.aborted) {
    const { state } = watch.shown;
    if (state === 'rolling-back') await keep(await rollBack(world, watch, signal));
    else if (state !== 'watching' && state !== 'errors' && state !== 'rolled-back') return;
    else {
      const reading = new AbortController();
      const follow = state === 'rolled-back' ? reviewRollback : observe;
      try {
        for await (const next of follow(world, watch, AbortSignal.any([signal, reading.signal]))) await keep(next);
      } finally {
        reading.abort();
      }
      // Only the next deployment can end the incident now.
      if (watch.shown.state === state) return;
    }
  }
}

/** Yields each change of the watch. */
async function* observe(world: Watched, begun: Watch, signal: AbortSignal): AsyncGenerator<Watch> {
  const { clock, timers } = world;
  const [sinceMs, untilMs] = [Date.parse(begun.shown.since), Date.parse(begun.shown.until)];
  let watch = begun;
  const unjudged = (because: string): Watch[] =>
    watch.shown.state === 'watching' ? [inState(watch, 'not-judged', because)] : [];
  if (clock.wallMs() > untilMs + LATE_MS && watch.shown.state === 'watching') {
    return yield* unjudged('no daemon ran at the end of the watch');
  }

  const log = await readLog(world, begun, sinceMs, signal);
  if (typeof log === 'string') {
    const symptoms = await Symptoms.follow(world, watch, null, sinceMs);
    return yield* observeProcesses(world, watch, { symptoms, whyNoRequests: log }, signal);
  }
  watch = { ...watch, versions: [...watch.versions.slice(0, 1), ...log.earlier] };
  if (!isDeepStrictEqual(watch, begun)) yield watch;

  const { comparison } = log;
  const symptoms = await Symptoms.follow(world, watch, log, sinceMs);
  let suspected: { readonly says: string; readonly group: string; readonly atMs: number } | null = null;
  let endsMs = watch.shown.state === 'errors' ? clock.wallMs() + untilMs - sinceMs : untilMs;
  for (; !signal.aborted; await pause(timers, LOOK_MS, signal)) {
    if (log.lost !== null) return yield* unjudged(log.lost);
    const charged = await afterSymptoms(world, watch, symptoms, signal);
    if (charged !== null) {
      watch = charged;
      yield watch;
      if (watch.shown.state !== 'errors') return;
    }

    const [verdict, nowMs] = [comparison.judge(), clock.wallMs()];
    const isWatching = watch.shown.state === 'watching';
    if (verdict.kind === 'rise' && (isWatching || nowMs < untilMs) && watch.operationId === null) {
      const cause = otherCause(await world.circumstances());
      if (cause !== null && isWatching) return yield* unjudged(`requests failed while ${cause}`);
      const awaitsOtherClients = verdict.isOneClient && verdict.errors < ONE_CLIENT_ERRORS && nowMs < untilMs;
      // A first rise is only a suspicion. Count afresh, and act if there is still a rise after `CONFIRM_MS`.
      if (suspected === null && isWatching) {
        suspected = { ...verdict, atMs: nowMs };
        comparison.reset();
        world.suspect();
      } else if (cause === null && nowMs >= (suspected?.atMs ?? 0) + CONFIRM_MS && !awaitsOtherClients) {
        const next = await afterConfirmedRise(world, watch, log, verdict, signal);
        const { state } = next.shown;
        if (isWatching || state !== 'errors' || !isDeepStrictEqual(next.advice, watch.advice)) yield next;
        watch = next;
        if (state === 'watching') {
          suspected = null;
          continue;
        }
        if (state !== 'errors') return;
      }
    }

    // The rest runs only at the end of a period. A watch in `errors` goes on for another period, until it recovers.
    if (nowMs < Math.max(endsMs, (suspected?.atMs ?? 0) + CONFIRM_MS)) continue;
    if (watch.shown.state === 'watching') {
      if (symptoms.doubt !== null) return yield* unjudged(symptoms.doubt);
      const isGood = verdict.kind === 'no-rise' && (suspected === null || comparison.hasRecovered(suspected.group));
      const doubt = suspected === null ? verdict.says : `${suspected.says}, but too few requests followed`;
      return yield inState(watch, isGood ? 'passed' : 'not-judged', isGood ? verdict.says : doubt);
    }
    const { blame } = watch;
    const hasEnded = isOfSymptom(blame)
      ? verdict.kind !== 'rise' && symptoms.haveEnded(blame)
      : verdict.kind === 'no-rise';
    if (hasEnded && endsMs > untilMs) return yield inState(watch, 'recovered', verdict.says);
    if (verdict.kind !== 'too-few') comparison.reset();
    endsMs = nowMs + untilMs - sinceMs;
  }
}

/** The watch after a confirmed rise. It is still `watching` if the old version fails those pages too. */
async function afterConfirmedRise(
  world: Watched,
  watch: Watch,
  log: FollowedLog,
  rise: Rise,
  signal: AbortSignal,
): Promise<Watch> {
  const { shown, versions, earlierBlame } = watch;
  const { release = '', excused = [] } = versions[0] ?? {};
  // A person has rolled back as advised, and the same errors are back.
  if (earlierBlame?.lastGood.release === release && log.comparison.failsLike(earlierBlame.risen)) {
    return afterSameErrors(watch, earlierBlame, Date.parse(shown.since));
  }
  const mayAsk = shown.state === 'watching' && excused.length < EXCUSED_LIMIT;
  const pages = mayAsk ? await pagesToExcuse(world, watch, log, signal) : [];
  if (pages.length === 0) return blameVersion(world, watch, regressionOfRise(watch, log, rise), signal);
  log.comparison.excuse(pages);
  return withOwnVersion(watch, { excused: [...excused, ...pages] });
}
