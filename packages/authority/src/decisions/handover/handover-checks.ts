import { type PhaseDeadlines, serverStoreOf } from '@idunn/config';
import { type Refusal, refusal, SERVERS } from '@idunn/kernel';
import { loginState } from '../../model/replica-plan.ts';
import type { LeasePosition } from '../../records/handover.ts';
import { unrecordedRefusal } from '../checks/lease-check.ts';
import { observerAway } from '../checks/receipt.ts';
import { checkFiles } from '../checks/release-files.ts';
import { readRows } from '../checks/rows.ts';
import { handoverStandsAlone } from '../checks/strategy.ts';
import { isExpired, whyCancelled } from '../operator/withdrawing.ts';
import { abandon } from '../recovery/abandon.ts';
import { neverLasting } from '../recovery/supersede.ts';
import { isPast, nextLookMs, overdue } from '../steps/deadline.ts';
import { wait } from '../steps/decision.ts';
import { slotOf } from '../steps/evidence.ts';
import { decideBy, type Steps } from '../steps/steps.ts';
import { unsettled } from './companions.ts';
import { keepsUnchanged } from './kept.ts';
import { amend, type HandoverContext, type HandoverProgress, mayAbort, mayBeTorn } from './progress.ts';
import { startReportOf } from './start-report.ts';
import { besideNobody, checksFiles } from './successor.ts';

/** Nothing moves while the lease row is unreadable or names an activation that the intent does not know (I1, I10). */
export function* checkLeaseRow(h: HandoverContext): Steps {
  const { e, progress } = h;
  if (progress.at !== 'unreadable') return;
  // Wait without a deadline while the database server cannot be read. A rollback needs the server too, and only the
  // lease row can tell where the rollback must begin.
  const untilMs = loginState(h.plan) !== null && e.rows.kind === 'unknown' ? null : h.untilMs;
  const { move } = h.handover;
  const otherLaunch = otherLaunchInRow(h);
  if (otherLaunch?.gone === true && move !== null) yield amend(h, { move: { ...move, from: otherLaunch.position } });

  const incident = e.rows.kind === 'seen' ? 'lease-row-unexpected' : 'lease-row-unreadable';
  const how = otherLaunch === null ? '' : ', which goes on once its process was ended and is seen gone';
  const server = serverStoreOf(loginState(h.plan));
  const place = server ? SERVERS[server.kind].title : (h.plan.state?.root ?? 'the data directory');
  const remedy =
    `Idunn's records may be older than the database. Run idunn up ${h.tx.target}, which keeps the data as it is. ` +
    'If that activation still runs, first stop it with idunn takeover.';
  const isOutdated = h.tx.migration?.database !== undefined && e.rows.kind === 'seen' && otherLaunch === null;
  const why = refusal(incident, `${place}: ${progress.detail}${how}.`, isOutdated ? { remedy } : {});
  if (isPast(e, untilMs)) yield decideBy(abandon(h, why, true));
  const advice = mayBeTorn(h) && e.rows.kind !== 'seen' ? tornRemedy(h.tx.target) : why.remedy;
  yield wait(`the lease row in ${why.reason}`, advice, { untilMs, wakeAtMs: nextLookMs(e), incident });
}

/** Only this transaction can finish a move that may have reached some stores, so it does not yield to `down` (I1). */
const tornRemedy = (target: string): string =>
  'Make every database readable again, and the switch goes on by itself. ' +
  `If one is lost, run idunn restore ${target}, or idunn remove ${target} --delete-state. Other commands wait`;

/**
 * During a rollback the row may name another launch of this fleet: a later one, or an earlier one from a restored copy
 * of the state. Idunn moves the lease only after that launch is confirmed gone, because it may hold the replaced files
 * open.
 */
function otherLaunchInRow(h: HandoverContext): { readonly position: LeasePosition; readonly gone: boolean } | null {
  const { e, handover } = h;
  const { direction, move } = handover;
  if (direction !== 'back' || move === null || e.rows.kind !== 'seen') return null;
  const reading = readRows(e.rows.value, move);
  if (reading.kind !== 'uniform' || reading.position.epoch >= move.to.epoch) return null;
  const { position } = reading;
  if (position.activation === null || !e.holder.issued) return null;
  const gone = slotOf(e, position.activation).process.kind === 'absent' || e.holder.found.kind === 'absent';
  return { position, gone };
}

export function* checkDeadline(h: HandoverContext): Steps {
  if (!isPast(h.e, h.untilMs)) return;
  if (h.kind === 'return' && checksFiles(h)) {
    const { subject, launch } = h.handover.successor;
    const files = yield* checkFiles(h.e, subject, h.plan, launch.id);
    if (!files.ok) yield decideBy(abandon(h, files.refusal, true));
  }
  const why = (h.kind === 'deployment' ? whyCancelled(h.tx) : null) ?? explainTimeout(h, h.progress);
  // More time would not free a port.
  const namesNoLimit = isExpired(h.tx) || why.code === 'route-listener-unavailable';
  yield decideBy(abandon(h, namesNoLimit ? why : overdue(why, h.plan, missedDeadline(h)), !mayAbort(h)));
}

/** A handover's deadlines are cumulative. Returns the deadline of the unfinished step. */
function missedDeadline({ e, handover, progress }: HandoverContext): keyof PhaseDeadlines {
  if (progress.at === 'granted') return e.marks.reached['route-published'] === undefined ? 'readyMs' : 'routeMs';
  if (progress.at !== 'relaunched') return 'handoverMs';
  return handover.successor.launch.step === 'current' ? 'warmingMs' : 'startMs';
}

/** Explains a missed deadline by how far the handover got. */
function explainTimeout(h: HandoverContext, progress: HandoverProgress): Refusal {
  const { relaunches, spent } = h.handover;
  const unrecorded = besideNobody(h) === null ? null : unrecordedRefusal(h.e);
  if (unrecorded !== null) return unrecorded;
  if (relaunches > 0 && progress.at !== 'granted') {
    // During a rollback Idunn stops a launch for any fault, so the launch may not have exited by itself (I10).
    if (h.persistent) return neverLasting(h.handover);
    return refusal('candidate-exited', `It ended ${relaunches} times after its grant, last ${spent.at(-1) ?? 'once'}.`);
  }

  const observerUnreachable =
    h.handover.direction === 'forward' ? observerAway(h.e, h.handover.successor.launch.id) : null;
  const moved = progress.at === 'granted' || progress.at === 'relaunched';
  if (observerUnreachable !== null && moved && h.e.marks.reached['route-published'] === undefined)
    return observerUnreachable;
  const { correlation } = slotOf(h.e, h.handover.successor.launch.id);
  const sentPresence = correlation.kind === 'seen' && correlation.value.present !== null;
  if (handoverStandsAlone(h.e, h.handover) && h.handover.successor.launch.step === 'current' && !sentPresence) {
    return refusal('candidate-never-warming', 'The replacement process never sent a heartbeat.');
  }
  if (progress.at !== 'granted') {
    const remedy =
      'Run the command again. If it is late again, run idunn doctor, and look for what locks its database.';
    return refusal('fence-not-proven', 'The old version did not stop writing by the deadline.', { remedy });
  }

  const { reached } = h.e.marks;
  if (reached['ready-observed'] === undefined) {
    if (h.plan.state !== null) {
      const lastSeen = startReportOf(h)?.text;
      const reason = `It was started on the live data, and never became healthy${lastSeen ? `: ${lastSeen}` : ''}.`;
      // The catalogue's advice is about the SDK.
      if (h.plan.health.kind === 'idunn') return refusal('candidate-never-active', reason);
      const remedy = `Find the cause with idunn logs ${h.plan.target}, correct it, and deploy again.`;
      return refusal('candidate-never-active', reason, { remedy });
    }
    if (correlation.kind === 'seen' && correlation.value.present?.state === 'warming') {
      return refusal('candidate-never-active', 'It keeps no state, was let in, and never said that it is active.');
    }
  }
  if (reached['route-published'] === undefined) {
    return refusal('candidate-never-ready', 'The observer did not confirm that the new version is healthy.');
  }
  const process = unsettled(h);
  if (process !== null) {
    return refusal('process-exited', `Process ${process} was not seen running in time.`, { detail: { process } });
  }
  const staging = Object.values(h.e.answers).findLast(({ effect }) => effect.kind === 'stage-route')?.outcome;
  if (staging?.ok === false && staging.refusal.code === 'route-listener-unavailable') {
    const remedy = `End the program that has the port, or choose another: idunn up ${h.plan.target} --port PORT`;
    return keepsUnchanged(h.plan) ? { ...staging.refusal, remedy } : staging.refusal;
  }
  return refusal('route-not-observed', 'No request reached the new version through its route by the deadline.');
}
