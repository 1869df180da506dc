import { type Refusal, refusal } from '@idunn/kernel';
import { flipsOf } from '../../records/target.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { passPermit } from '../checks/permit.ts';
import { expiredBy } from '../operator/withdrawing.ts';
import { isPast } from '../steps/deadline.ts';
import { conclude, type Decision, enter, persist, resultAbout, type Wait, wait } from '../steps/decision.ts';
import { type DeployEvidence, NOT_READ } from '../steps/evidence.ts';
import {
  attempt,
  bestEffort,
  decideBy,
  type FallibleSteps,
  fail,
  repeat,
  retryForever,
  type Steps,
} from '../steps/steps.ts';
import { describeLink, flipsBeforeArrival, withFlip } from './flips.ts';
import { CHECK, checkOf, linked, sitePlan } from './site-steps.ts';

/** How long a flip is retried before it yields the queue to the next command. */
export const FLIP_PATIENCE_MS = 120_000;
/** The link is read again after a quarter of the time waited so far, within these bounds. */
const LOOK_MS = { least: 50, most: 5_000 };

type Flipping = StateOf<'flipping'>;

/** `flipping`: the intent is durable. A failure aborts only while the link is confirmed unchanged. */
export function* flip(tx: TransactionRecord, e: DeployEvidence, state: Flipping): FallibleSteps<Decision> {
  if (state.step === 'observed') return yield* complete(e, state);
  // After the link's rename it is too late to refuse. Idunn records the flip, and takes a revoked build down later.
  if (isUntouched(e, state)) yield* passPermit({ tx, e, subject: state.site }, 'restart');
  const untilMs = tx.clock.startedAt.monotonicMs + FLIP_PATIENCE_MS;
  const next = decideBy(renameAndObserve(tx, e, state, untilMs));
  if (next.kind === 'persist' || next.kind === 'act') return next;
  if (next.kind === 'wait' && !isPast(e, untilMs) && tx.withdrawal === null) return next;

  const why = next.kind === 'failure' ? next.why : whyGivenUp(tx, next);
  if (isUntouched(e, state)) return yield fail(why);
  const target = flipped(tx, e, state, why);
  return conclude(state, 'operator-required', { ...resultAbout(null, why), revision: state.site.revision }, { target });
}

function* renameAndObserve(
  tx: TransactionRecord,
  e: DeployEvidence,
  state: Flipping,
  untilMs: number,
): FallibleSteps<Decision> {
  const { site } = state;
  yield* awaitOwnLink(tx, e, state, untilMs);
  const isLinked = linked(e) === site.directory;
  const renaming = { what: 'the site file to be copied and the link renamed', untilMs };
  const effect = { kind: 'flip-site', site } as const;
  if (state.step === 'intended' || !isLinked) {
    // A crash loses the check's result, and the directory may have changed since.
    if (!isLinked) yield* attempt(e, checkOf(tx, site), { what: CHECK, untilMs });
    // Once the link may have changed, an abort is no longer possible, so even a final refusal is retried.
    const { carried } = yield* (isUntouched(e, state) ? attempt : retryForever)(e, effect, renaming);
    if (state.step === 'intended' || carried !== state.carried) return persist({ ...state, step: 'renamed', carried });
    return repeat(e, effect, renaming);
  }

  const serving = { kind: 'serve-site', plan: site.plan } as const;
  const what = `the route to serve ${site.directory}`;
  const { served } = yield* retryForever(e, serving, { what, untilMs });
  // Only the route's response proves a flip. The link alone does not (F19).
  if (served !== null && served !== site.directory) {
    return repeat(e, serving, { what: `${what}: it answers from ${served}`, untilMs });
  }
  return persist({ ...state, step: 'observed' }, { target: flipped(tx, e, state) });
}

/** Idunn proceeds only if the link is its own or the path is free. */
function* awaitOwnLink(tx: TransactionRecord, e: DeployEvidence, { site }: Flipping, untilMs: number): Steps {
  const link = e.site?.link ?? NOT_READ;
  if (link.kind === 'absent' || linked(e) !== null) return;
  const plan = sitePlan(e, site.plan);
  const path = plan.site.currentLink;
  const waitedMs = e.now.monotonicMs - tx.clock.startedAt.monotonicMs;
  const wakeAtMs = e.now.monotonicMs + Math.min(Math.max(waitedMs / 4, LOOK_MS.least), LOOK_MS.most);
  if (link.kind === 'unknown') {
    return yield wait(`${path}, which cannot be read: ${link.because}`, 'idunn doctor', { untilMs, wakeAtMs });
  }
  const what = `a place for the link: ${describeLink(plan, link.value)}`;
  yield wait(what, `move ${path} away`, { untilMs, wakeAtMs, incident: 'site-link-unexpected' });
}

/**
 * True if the link is confirmed unchanged. A flip to the directory that the link already names leaves no trace, so such
 * a flip never counts as untouched.
 */
const isUntouched = (e: DeployEvidence, { step, previous, site }: Flipping): boolean =>
  step === 'intended' &&
  previous !== site.directory &&
  (previous === null ? e.site?.link.kind === 'absent' : linked(e) === previous);

function whyGivenUp({ withdrawal, target }: TransactionRecord, { what, remedy }: Wait): Refusal {
  const end =
    withdrawal === null
      ? `Idunn gave up after ${FLIP_PATIENCE_MS / 1_000} s.`
      : expiredBy(withdrawal.actor, 'flipping').reason;
  return refusal('site-flip-unfinished', `The flip waited on ${what.replace(/\.$/, '')}. ${end}`, {
    remedy: `First: ${remedy.replace(/\.$/, '')}. Then run idunn up ${target} or idunn rollback ${target}.`,
  });
}

/**
 * The target's record with this flip as its newest. Releases from its time as a service can no longer be rolled back
 * to.
 */
function flipped(tx: TransactionRecord, e: DeployEvidence, state: Flipping, unfinished?: Refusal) {
  const { site, previous, carried } = state;
  const about = { previous, carried, transaction: tx.id, flippedAt: e.now };
  const newest = { ...site, ...about, ...(unfinished === undefined ? {} : { unfinished }) };
  const target = tx.request.kind === 'arrive' ? { ...e.target, flips: flipsBeforeArrival(e.target, site) } : e.target;
  return { flips: withFlip(target, newest, sitePlan(e, site.plan), e.site?.plans), retained: [], admissions: [] };
}

/** Directories are deleted only after the record that no longer names them is durable (F4). */
function* complete(e: DeployEvidence, { site }: Flipping): Steps<Decision> {
  const keep = flipsOf(e.target).map(({ directory }) => directory);
  yield* bestEffort(e, { kind: 'prune-site', plan: site.plan, keep }, 'the deletion of old directories');
  const result = { outcome: 'admitted', ...resultAbout(null, null), revision: site.revision } as const;
  return enter({ phase: 'complete' }, { leaves: 'end', result });
}
