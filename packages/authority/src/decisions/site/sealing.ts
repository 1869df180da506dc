import type { StaticPlan } from '@idunn/config';
import { asking, type Question, type Refusal, refusal, unanswered } from '@idunn/kernel';
import { type WaitCode } from '@idunn/kernel/messages';
import type { SiteDirectory } from '../../records/site.ts';
import { flipsOf } from '../../records/target.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { passPermit, whySourceRevoked } from '../checks/permit.ts';
import { passFreeze } from '../operator/freeze.ts';
import { whyArrivalOver } from '../region/arrive.ts';
import { awaitHome } from '../region/claim-checks.ts';
import { isRegional, whyNotClaimed, whyNotHome } from '../region/home.ts';
import { isPast, nextLookMs, outOfPlanningTime, outOfTime } from '../steps/deadline.ts';
import { type Decision, enter, persist, selfEndingWait, wait } from '../steps/decision.ts';
import { type DeployEvidence, NOT_READ } from '../steps/evidence.ts';
import { attempt, type FallibleSteps, fail, failOn } from '../steps/steps.ts';
import { describeLink } from './flips.ts';
import { CHECK, checkOf, siteOf, sitePlan } from './site-steps.ts';

/** `sealing`: build, seal, install and check, then read the freeze (I8). Nothing here touches the link (I7). */
export function* sealSite(
  tx: TransactionRecord,
  e: DeployEvidence,
  state: StateOf<'sealing'>,
): FallibleSteps<Decision> {
  const plan = sitePlan(e, state.plan);
  const { request, target } = tx;
  const isArrival = request.kind === 'arrive';
  const { startedAt, frozenSince, pausedMs } = tx.clock;
  const spanMs = plan.deadlines.materializeMs + plan.deadlines.sealMs;
  const untilMs = frozenSince === null ? startedAt.monotonicMs + pausedMs + spanMs : null;
  if (isPast(e, untilMs)) yield fail(outOfTime('The release was not built and checked in time.', plan, 'sealMs'));
  if (isArrival) yield* failOn(whyArrivalOver(tx, e, request));
  else yield* awaitHome(e, whyNotHome(target, e.home, isRegional(plan)), untilMs);

  const longWork = (what: string, code?: WaitCode) => ({ what, code, untilMs, failFast: true });
  const { site } = state;
  if (site === null) {
    yield* failOn(whySourceRevoked(e, plan));
    const planRef = { plan: state.plan };
    yield* attempt(e, { kind: 'materialize', ...planRef }, longWork('the exact tree and its inputs'));
    const { release, stepsMs } = yield* attempt(e, { kind: 'seal', ...planRef }, longWork('the build', 'seal'));
    // Retain the release, so that a second attempt needs no build.
    const changes = { foreignMs: stepsMs, target: { retained: [release.release] } };
    return persist({ ...state, site: siteOf(tx.id, { ...release, ...planRef }) }, changes);
  }

  yield* passPermit({ tx, e, subject: site }, isArrival ? 'restart' : 'deploy');
  if (site.directory === tx.id) yield* attempt(e, { kind: 'install-site', site }, longWork('the release directory'));
  const { warnings, questions } = yield* attempt(e, checkOf(tx, site), longWork(CHECK));
  yield* failOn(whyUnprotected(tx, e, site, questions));
  const { takenBy } = e.target;
  if (takenBy !== null)
    yield selfEndingWait(`${takenBy}, which takes the service down`, 'it ends by itself', { untilMs });

  // No freeze stops a move or a failover.
  const freeze = isArrival ? null : { freeze: yield* passFreeze(tx, e, 'sealing') };
  const previous = yield* readLink(e, plan, untilMs);
  if (isRegional(plan) && !isArrival) {
    const announce = { kind: 'announce', plan: site.plan, release: site.release } as const;
    yield* attempt(e, announce, { what: 'the region to store the release', untilMs });
    yield* awaitHome(e, whyNotClaimed(target, e.home, plan), untilMs);
  }
  const note = `to ${site.directory}${previous === null ? '' : `, from ${previous}`}`;
  const intent = { phase: 'flipping', step: 'intended', site, previous, carried: null } as const;
  return enter(intent, { ...freeze, note, target: { takenBy: tx.id }, ...(warnings && { warnings }) });
}

/** Only a new commit is asked about, because no question may keep a site down. */
function whyUnprotected(
  { request }: TransactionRecord,
  e: DeployEvidence,
  { revision }: SiteDirectory,
  questions: readonly Question[] = [],
): Refusal | null {
  if (request.kind !== 'up' || flipsOf(e.target)[0]?.revision === revision) return null;
  const open = unanswered(questions, request.accept);
  return open.length === 0 ? null : asking('not-admitted', open);
}

/**
 * The directory that the link points to before the intent, or `null` without a link. Anything else at that path is not
 * Idunn's.
 */
export function* readLink(e: DeployEvidence, plan: StaticPlan, untilMs: number | null): FallibleSteps<string | null> {
  const link = e.site?.link ?? NOT_READ;
  if (link.kind === 'absent') return null;
  if (link.kind === 'seen') {
    if (link.value.kind === 'release') return link.value.id;
    return yield fail(
      refusal('site-link-unexpected', `${describeLink(plan, link.value)}, which Idunn does not replace.`),
    );
  }
  const what = `${plan.site.currentLink}, which cannot be read: ${link.because}`;
  // Only planning can get here past the deadline, because `sealSite` checks its own deadline first.
  if (isPast(e, untilMs)) {
    const remedy = `Let the daemon read ${plan.site.currentLink}, then repeat this command.`;
    yield fail(outOfPlanningTime(`Idunn waited in vain on ${what}.`, remedy));
  }
  return yield wait(what, 'idunn doctor', { untilMs, wakeAtMs: nextLookMs(e) });
}
