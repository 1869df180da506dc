import { awaitsCarriedBuild, type StaticPlan, whyIncomplete } from '@idunn/config';
import { MARKS } from '@idunn/kernel/messages';
import type { Planned } from '@idunn/release';
import type { ArriveRequest } from '../../records/move.ts';
import type { SiteFlip } from '../../records/site.ts';
import { flipsOf, onDuty, servedSite } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { asksForLook, noLook, versionToGoLive } from '../candidate/look.ts';
import { isSamePlan, planRecord, recordPlanWarnings, unasked } from '../candidate/preparing.ts';
import { isRevoked, passPermit, whySourceRevoked } from '../checks/permit.ts';
import { moved, whyNotMoved, whyNotThere } from '../machine/moving.ts';
import { isPast, outOfPlanningTime, plannedUntilMs } from '../steps/deadline.ts';
import { conclude, type Decision, enter, resultAbout } from '../steps/decision.ts';
import { type DeployEvidence, NOT_READ } from '../steps/evidence.ts';
import { attempt, bestEffort, type FallibleSteps, fail, failOn, type Steps } from '../steps/steps.ts';
import { chooseFlip, kindChanged, whyLinkBarsRollback, whyMoved } from './flips.ts';
import { readLink } from './sealing.ts';
import { CHECK, checkOf, linked, siteOf, sitePlan } from './site-steps.ts';

/** `idunn up` with a static plan. Every check that needs no build comes first. */
export function* beginSiteUp(
  tx: TransactionRecord,
  e: DeployEvidence,
  { plan, warnings }: Pick<Planned<StaticPlan>, 'plan' | 'warnings'>,
): FallibleSteps<Decision> {
  if (asksForLook(tx)) yield fail(noLook(tx.target, 'it is a static site'));
  yield* versionToGoLive(tx, e);
  yield* recordPlanWarnings(tx, warnings);
  if (onDuty(e.target) !== null) yield fail(kindChanged(tx.target, 'a service', 'a static release'));
  yield* failOn(whyNotMoved(e) ?? whyNotThere(e, plan));
  const served = servedSite(e.target);
  if (served !== null) yield* failOn(whyMoved(sitePlan(e, served.plan), plan));
  yield* readLink(e, plan, plannedUntilMs(tx, e));
  const isServed = served !== null && !isRevoked(e, served.build) && isSamePlan(plan, sitePlan(e, served.plan));
  if (isServed) yield* endIfServed(tx, e, served);
  yield* failOn(whySourceRevoked(e, plan));
  if (!awaitsCarriedBuild(plan)) yield* failOn(whyIncomplete(plan));
  const { digest, extra } = planRecord(tx, plan);
  return enter({ phase: 'sealing', plan: digest, site: null }, { ...unasked(plan), ...moved(e, plan), extra });
}

/** An arrival in a region deploys a release that is already sealed. */
export function* beginSiteArrival(
  tx: TransactionRecord,
  e: DeployEvidence,
  { subject }: ArriveRequest,
): FallibleSteps<Decision> {
  if (onDuty(e.target) !== null) yield fail(kindChanged(tx.target, 'a service', 'a static release'));
  const served = servedSite(e.target);
  if (served?.release === subject.release) yield* endIfServed(tx, e, served);
  return enter({ phase: 'sealing', plan: subject.plan, site: siteOf(tx.id, subject) });
}

/** Ends the transaction only if the link, directory, site file and route are all confirmed unchanged since the flip. */
function* endIfServed(tx: TransactionRecord, e: DeployEvidence, flip: SiteFlip): Steps {
  if (e.target.takenBy !== null || flip.unfinished !== undefined || linked(e) !== flip.directory) return;
  const checked = yield* bestEffort(e, checkOf(tx, flip), CHECK);
  if (checked === null || checked.carry !== flip.carried) return;
  const routed = yield* bestEffort(e, { kind: 'serve-site', plan: flip.plan }, 'the route to serve the link');
  if (routed === null || (routed.served ?? flip.directory) !== flip.directory) return;
  yield conclude(tx.state, 'unchanged', { ...resultAbout(null, null), revision: flip.revision });
}

/** `idunn rollback`: verifies that a retained directory is present and intact (F13), and enters `sealing` with it. */
export function* beginSiteRollback(
  tx: TransactionRecord,
  e: DeployEvidence,
  to: string | null,
): FallibleSteps<Decision> {
  const chosen = chooseFlip(e.target, to, e.site?.plans);
  if (!chosen.ok) return yield fail(chosen.refusal);
  const site = siteOf(chosen.value.directory, chosen.value);
  yield* passPermit({ tx, e, subject: site }, 'deploy');
  const [newest = chosen.value] = flipsOf(e.target);
  const plan = sitePlan(e, newest.plan);
  const untilMs = plannedUntilMs(tx, e);
  if (isPast(e, untilMs)) {
    const remedy = `Run idunn doctor, and idunn rollback ${tx.target} again once the site’s disk is less busy.`;
    yield fail(outOfPlanningTime('The release was not checked in time.', remedy));
  }
  yield* failOn(whyMoved(plan, sitePlan(e, site.plan)));
  yield* readLink(e, plan, untilMs);
  yield* failOn(whyLinkBarsRollback(e.target, plan, e.site?.link ?? NOT_READ));
  const served = servedSite(e.target);
  const retained = { plan: site.plan, release: site.release };
  const what = 'the check of the retained release';
  const checked = yield* attempt(e, { kind: 'plan', ref: null, retained }, { what, untilMs, failFast: true });
  if (checked.plan.filesFrom === site.release) {
    const { digest, extra } = planRecord(tx, checked.plan);
    return enter({ phase: 'sealing', plan: digest, site: null }, { extra });
  }
  yield* attempt(e, checkOf(tx, site), { what: CHECK, untilMs, failFast: true });
  if (served?.directory === site.directory) yield* endIfServed(tx, e, served);
  return enter(
    { phase: 'sealing', plan: site.plan, site },
    { note: `${MARKS.retained}commit ${site.revision.slice(0, 12)}` },
  );
}
