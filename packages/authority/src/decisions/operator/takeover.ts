import { refusal } from '@idunn/kernel';
import type { OwnerClaim } from '../../ports/lease-port.ts';
import { requesterIn } from '../../records/requester.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { isOwnClaim } from '../checks/claim.ts';
import { isPast, nextLookMs, plannedUntilMs, unplanned } from '../steps/deadline.ts';
import { conclude, type Decision, type ExtraWrite, resultAbout, wait } from '../steps/decision.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { attempt, type FallibleSteps, fail } from '../steps/steps.ts';
import { setAside, type TakeoverContext } from './set-aside.ts';

/** `idunn takeover`: the operator names a foreign owner or an unknown activation that blocks the target. */
export function* takeOver(tx: TransactionRecord, e: DeployEvidence, confirm: string): FallibleSteps<Decision> {
  const untilMs = plannedUntilMs(tx, e);
  if (isPast(e, untilMs) && e.answers['plan']?.outcome.ok !== true) {
    yield fail(unplanned(tx.target, e));
  }
  const what = 'the source and its plan';
  const { plan } = yield* attempt(e, { kind: 'plan', ref: null }, { what, code: 'plan', untilMs, failFast: true });
  const at = { tx, e, plan, confirm, untilMs };
  const claim = yield* foreignClaim(at);
  const record = yield* claim === null ? setAside(at) : consent(at, claim);
  return conclude(tx.state, 'done', resultAbout(null, null), { extra: [record] });
}

function* foreignClaim({ e, plan, untilMs }: TakeoverContext): FallibleSteps<OwnerClaim | null> {
  const { claim } = e;
  if (plan.state === null || claim.kind === 'absent') return null;
  if (claim.kind === 'seen') return isOwnClaim(plan, claim.value) ? null : claim.value;
  if (isPast(e, untilMs)) yield fail(refusal('claim-unreadable', `The owner claim: ${claim.because}.`));
  const what = `the owner claim: ${claim.because}`;
  return yield wait(what, 'idunn doctor', { untilMs, wakeAtMs: nextLookMs(e), incident: 'claim-unreadable' });
}

/** The operator's confirmation that a foreign owner is gone. The next handover intent consumes it. */
function* consent({ tx, e, confirm }: TakeoverContext, foreign: OwnerClaim): FallibleSteps<ExtraWrite> {
  const { fleet, target, stateId, highestEpoch } = foreign;
  const owner = `${fleet}/${target}`;
  if (confirm !== owner) {
    yield fail(refusal('takeover-not-confirmed', `The state belongs to ${owner}; "${confirm}" does not name it.`));
  }
  const claim = { fleet, target, stateId, highestEpoch };
  const about = { target: tx.target, ...requesterIn(tx), claim, transaction: tx.id, at: e.now };
  return { kind: 'takeover', id: tx.target, value: { schema: 'idunn.takeover/v1', ...about } };
}
