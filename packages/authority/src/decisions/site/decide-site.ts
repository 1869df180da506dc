import type { Refusal } from '@idunn/kernel';
import { requesterIn } from '../../records/requester.ts';
import { flipsOf, servedSite } from '../../records/target.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { isThawed } from '../operator/freeze.ts';
import { cancelledBy } from '../operator/withdrawing.ts';
import { orReject } from '../recovery/failing.ts';
import { whyNoSplit } from '../rollout/split.ts';
import { conclude, type Decision, enter, persist, resultAbout } from '../steps/decision.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { bestEffort, decideBy, type FallibleSteps, repeat, retryForever, type Steps } from '../steps/steps.ts';
import { beginSiteArrival, beginSiteRollback, beginSiteUp } from './beginning.ts';
import { flip } from './flipping.ts';
import { hasNoProcess, OF_PROCESS } from './flips.ts';
import { sealSite } from './sealing.ts';
import { plannedSite } from './site-steps.ts';

const WITHDRAWAL = { what: 'the removal of the route and the link', untilMs: null };

/**
 * The state machine of a static release: `sealing`, `flipping`, `complete`. A transaction gets here once its plan or
 * its target is known to be static. Returns `null` for a service's transaction, or for a step that both kinds share.
 */
export function decideSite(tx: TransactionRecord, e: DeployEvidence): Decision | null {
  const { state, withdrawal } = tx;
  switch (state.phase) {
    case 'planned':
      return withdrawal === null ? begin(tx, e) : null;
    case 'sealing':
      if (withdrawal !== null) return abort(state, cancelledBy(withdrawal.actor));
      return isThawed(tx, e) ? persist(state, { clock: 'thaw' }) : orAbort(state, sealSite(tx, e, state));
    case 'flipping':
      return orAbort(state, flip(tx, e, state));
    case 'aborting':
      return state.site === undefined ? null : decideBy(clearAborted(e, state, state.site));
    case 'stopping':
      if (tx.request.kind === 'arrive') return null;
      if (e.site?.isUnrecorded && tx.request.kind !== 'leave')
        return repeat(e, { kind: 'withdraw-site', plan: null }, WITHDRAWAL);
      return flipsOf(e.target).length === 0 ? null : decideBy(takeDown(tx, e, state));
    default:
      return null;
  }
}

function begin(tx: TransactionRecord, e: DeployEvidence): Decision | null {
  const { request } = tx;
  const planned = plannedSite(e.answers);
  if (request.kind === 'up') {
    if (planned === null) return null;
    const why = whyNoSplit(tx, e, planned.plan);
    return why ? conclude(tx.state, 'rejected', resultAbout(null, why)) : orReject(tx, beginSiteUp(tx, e, planned));
  }
  if (request.kind === 'arrive') {
    return e.site?.plans[request.subject.plan] ? orReject(tx, beginSiteArrival(tx, e, request)) : null;
  }
  if (request.kind === 'rollback') {
    return flipsOf(e.target).length === 0 ? null : orReject(tx, beginSiteRollback(tx, e, request.to));
  }
  // A site that is down may be about to become a service, whose state can be restored or taken over.
  if (planned === null && servedSite(e.target) === null) return null;
  if (!OF_PROCESS.has(request.kind)) return null;
  return conclude(tx.state, 'rejected', resultAbout(null, hasNoProcess(tx.target, `idunn ${request.kind}`)));
}

function orAbort(state: StateOf<'sealing' | 'flipping'>, steps: FallibleSteps<Decision>): Decision {
  const next = decideBy(steps);
  return next.kind === 'failure' ? abort(state, next.why) : next;
}

function abort({ site }: StateOf<'sealing' | 'flipping'>, why: Refusal): Decision {
  const outcome = why.code === 'cancelled-by-operator' ? 'cancelled' : 'aborted';
  const nothing = { subject: null, launch: null, gone: true, withdraw: null };
  const installed = site === null ? {} : { site: site.plan };
  return enter({ phase: 'aborting', outcome, why, ...nothing, ...installed }, { note: why.code });
}

/** The link was not touched. Only the directory that this transaction made is left to delete. */
function* clearAborted(
  e: DeployEvidence,
  state: StateOf<'aborting'>,
  plan: NonNullable<StateOf<'aborting'>['site']>,
): Steps<Decision> {
  const keep = flipsOf(e.target).map(({ directory }) => directory);
  yield* bestEffort(e, { kind: 'prune-site', plan, keep }, 'the deletion of its directory');
  return conclude(state, state.outcome, resultAbout(null, state.why));
}

/** `idunn down`, a leave, and the first half of `idunn remove`. The directories stay, for a rollback. */
function* takeDown(tx: TransactionRecord, e: DeployEvidence, state: StateOf<'stopping'>): Steps<Decision> {
  const [newest] = flipsOf(e.target);
  const isUp = e.target.down === undefined;
  if (isUp && newest !== undefined) yield* retryForever(e, { kind: 'withdraw-site', plan: newest.plan }, WITHDRAWAL);
  const left = tx.request.kind === 'leave' && ({ left: true } as const);
  // As for a service, an operator's `down` overwrites a recorded leave.
  const changesRecord = isUp || (!left && e.target.down?.left === true);
  const changes = changesRecord ? { target: { down: { last: null, ...requesterIn(tx), at: e.now, ...left } } } : {};
  if (tx.request.kind === 'remove') return enter({ phase: 'removing', cleared: false }, changes);
  const about = { ...resultAbout(null, null), revision: newest?.revision ?? null };
  return conclude(state, changesRecord ? 'done' : 'unchanged', about, changes);
}
