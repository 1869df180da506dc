// Acts on a version's symptoms, beside the comparison of its requests or without one.
import { isDeepStrictEqual } from 'node:util';
import { pause } from '@idunn/kernel';
import { blameVersion } from './blame.ts';
import { otherCause } from './obstacles.ts';
import { isOfSymptom, type Watch } from './record.ts';
import type { Symptoms } from './symptoms.ts';
import { inState, LOOK_MS, type Watched } from './watched.ts';

/** Looks at the symptoms once. Returns the changed watch, or `null` if nothing has changed. */
export async function afterSymptoms(
  world: Watched,
  watch: Watch,
  symptoms: Symptoms,
  signal: AbortSignal,
): Promise<Watch | null> {
  const { state, until } = watch.shown;
  const mayAct = watch.operationId === null && (state === 'watching' || world.clock.wallMs() < Date.parse(until));
  // An incident may stay open for days, and only one about a symptom needs the readings to end.
  if (mayAct || isOfSymptom(watch.blame)) await symptoms.read();
  const regression = mayAct ? await symptoms.regression() : null;
  if (regression === null) return null;
  const cause = otherCause(await world.circumstances());
  if (cause !== null)
    return state === 'errors' ? null : inState(watch, 'not-judged', `${regression.says}, while ${cause}`);
  const next = await blameVersion(world, watch, regression, signal);
  const hasNewAdvice = isOfSymptom(watch.blame) && !isDeepStrictEqual(next.advice, watch.advice);
  return state !== 'errors' || next.shown.state !== 'errors' || hasNewAdvice ? next : null;
}

/** Watches only the processes, and yields each change. `whyNoRequests` says why no requests can be compared. */
export async function* observeProcesses(
  world: Watched,
  begun: Watch,
  { symptoms, whyNoRequests }: { readonly symptoms: Symptoms; readonly whyNoRequests: string },
  signal: AbortSignal,
): AsyncGenerator<Watch> {
  let watch = begun;
  const { mode, hasWebsite } = await world.symptomSettings();
  // `up --watch` has always ended at once here, so only a service that has asked for the comparison waits for it.
  if (watch.shown.state === 'watching' && (mode !== 'stop' || !symptoms.followsProcesses)) {
    watch = inState(watch, 'not-judged', whyNoRequests);
    yield watch;
  }

  for (; symptoms.followsProcesses && !signal.aborted; await pause(world.timers, LOOK_MS, signal)) {
    const next = await afterSymptoms(world, watch, symptoms, signal);
    if (next !== null) {
      watch = next;
      yield watch;
      if (watch.shown.state !== 'errors') return;
    }
    if (watch.shown.state === 'errors') {
      if (!isOfSymptom(watch.blame)) return;
      if (symptoms.haveEnded(watch.blame)) return yield inState(watch, 'recovered', 'nothing crashes any more');
    } else if (world.clock.wallMs() >= Date.parse(watch.shown.until)) {
      if (watch.shown.state !== 'watching') return;
      const { doubt } = symptoms;
      if (doubt === null && !hasWebsite) return yield inState(watch, 'passed', 'nothing kept crashing');
      return yield inState(watch, 'not-judged', doubt ?? `${whyNoRequests}; nothing kept crashing`);
    }
  }
}
