import { refusal } from '@idunn/kernel';
import { overlapsAfterGrant } from '../../records/migration.ts';
import type { ObservedLaunch, Replica } from '../../records/replica.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { isOlderThanClaim } from '../checks/claim.ts';
import { passPromotionGate } from '../checks/graph.ts';
import { judgePresence } from '../checks/judge-presence.ts';
import {
  heldBySomebody,
  incumbentsOf,
  runsBeside,
  unprovableEnd,
  unrecordedBlocker,
  unrecordedRefusal,
  untakeable,
} from '../checks/lease-check.ts';
import { memberOf } from '../checks/member.ts';
import { observerAway } from '../checks/receipt.ts';
import { otherThanLaunched } from '../checks/sealed.ts';
import { checksLeaseRow, endsFirst } from '../checks/strategy.ts';
import { passFreeze } from '../operator/freeze.ts';
import { late } from '../recovery/failing.ts';
import { announce, pinCopy } from '../region/announce.ts';
import { passStages } from '../rollout/stages.ts';
import { isPast, overdue } from '../steps/deadline.ts';
import type { Decision } from '../steps/decision.ts';
import { type DeployEvidence, isGone, isUnread, planOf, slotOf } from '../steps/evidence.ts';
import { attempt, bestEffort, type FallibleSteps, fail, failOn, type Steps, together } from '../steps/steps.ts';
import { echo, NONCE_WAIT, nonceWrite } from './echo.ts';
import {
  awaitLease,
  awaitManager,
  awaitObserver,
  awaitRestart,
  blockedBy,
  type CandidateContext,
  candidateContext,
  directionOf,
  type FreeLease,
  lookAgain,
  managerAway,
  recordIntent,
  writeClaim,
} from './intent.ts';
import { connectEarly, exited } from './launch.ts';

type Warming = CandidateContext & { readonly launch: ObservedLaunch };

/** `warming`: Idunn prepares everything while the incumbent serves. Then one durable intent begins the handover. */
export function* prepareHandover(
  tx: TransactionRecord,
  e: DeployEvidence,
  state: StateOf<'warming'>,
): FallibleSteps<Decision> {
  const { launch } = state;
  if (launch.step !== 'current') throw new Error('a candidate warms only once its activation is current');
  const at = { ...candidateContext(tx, e, state), launch };
  if (e.rollout !== undefined) yield* passStages({ ...at, phase: 'warming', checkCandidate: () => checkCandidate(at) });
  if (isPast(e, at.untilMs)) {
    yield* passPromotionGate(at);
    yield fail(overdue(explainTimeout(at), at.plan, 'warmingMs'));
  }

  yield* checkCandidate(at);
  yield* passPromotionGate(at);
  yield* awaitManager(at);
  if (tx.request.kind !== 'continuity') yield* awaitObserver(at);
  yield* awaitRestart(at);
  const lease = yield* awaitLease(at);
  // Wait for any unrecorded launch: it may keep its lease row in another location, and would go on writing (I1).
  if (lease !== null && isOlderThanClaim(e)) yield* blockedBy(at, runsBeside(e), unrecordedBlocker(e));

  const holder = reachableHolder(e, lease);
  yield* together([stageRoute(at), connectCandidate(at), writeNonce(at, holder), connectHolder(e, holder)]);
  yield* blockedBy(at, untakeable(tx, e, at.plan));
  yield* checkEndsProvable(at);

  const freeze = yield* passFreeze(tx, e, 'warming');
  yield* announce(at);
  // R10: the candidate may migrate the data as it starts, and this handover has no fence at which to pin the copy.
  if (overlapsAfterGrant(tx)) yield* pinCopy(at);
  const [echoed] = yield* together([collectEchoes(at, holder), writeClaim(at, lease)]);
  return { ...recordIntent(at, lease, echoed), freeze };
}

/** Explains a missed deadline by what blocked the handover. */
function explainTimeout(at: Warming) {
  const { tx, e, plan } = at;
  const { id } = at.launch;
  if (e.holder.issued && e.holder.found.kind === 'unknown' && !isUnread(e.holder.found)) {
    return refusal('fence-not-proven', `An earlier launch still holds the lease row: ${e.holder.found.because}.`);
  }
  const unrecorded = isOlderThanClaim(e) ? unrecordedRefusal(e) : null;
  const blocker = heldBySomebody(tx, e, plan, id) ?? unrecorded ?? managerAway(at) ?? observerAway(e, id);
  if (blocker !== null) return blocker;
  if (e.rows.kind === 'absent') return refusal('lease-row-unreadable', 'The stores of the state carry no row.');
  const nonces = Object.keys(e.answers).filter((key) => key.startsWith('write-nonce '));
  const steps = [`stage-route ${id}`, `open-channel ${id}`, 'announce', ...nonces];
  return late(e, steps, 'The handover could not be prepared in time.');
}

/** Checks that the candidate still runs the sealed release, and that its presence claims no lease. */
function* checkCandidate(at: Warming): FallibleSteps {
  const { tx, e, subject, launch } = at;
  const back = directionOf(tx, e, subject) === 'back';
  const alone = tx.request.kind === 'continuity';
  const { process } = slotOf(e, launch.id);
  if (process.kind === 'absent') return yield fail(exited(launch.id));
  if (process.kind === 'unknown') return yield lookAgain(at, `the new version cannot be seen: ${process.because}`);
  yield* failOn(otherThanLaunched(e, subject, launch, process.value, back));

  const presence = judgePresence(e, at.plan, launch.id, { granted: null, alone, ...(back ? { brought: launch } : {}) });
  if (presence.kind === 'wrong') yield fail(presence.why);
  if (presence.kind !== 'silent') return;
  // A new engine has no connection yet to a candidate that reported to the previous engine (I6, I9).
  if (alone) yield* connectEarly(e, launch, alone);
  yield lookAgain(at, 'a fresh heartbeat of the new version');
}

/** The incumbent that the lease row names, unless it is gone or does not implement the lease protocol. */
function reachableHolder(e: DeployEvidence, lease: FreeLease | null): Replica | null {
  const holder = incumbentsOf(e).find(({ document }) => document.activation === lease?.row.activation);
  if (holder === undefined || isGone(e, holder.document.activation)) return null;
  return checksLeaseRow(planOf(e, holder.plan)) ? holder : null;
}

/** The proxy validates the new route before anything moves, so that an invalid route costs no outage. */
function* stageRoute({ e, subject, plan, launch, untilMs }: Warming): FallibleSteps {
  if (plan.route === null) return;
  const effect = { kind: 'stage-route', plan: subject.plan, members: [memberOf(subject, launch.document)] } as const;
  yield* attempt(e, effect, { what: 'the proxy to validate the proposed route', untilMs });
}

function* connectCandidate({ e, plan, launch: { handle }, untilMs }: Warming): FallibleSteps {
  if (plan.state === null) return;
  yield* attempt(e, { kind: 'open-channel', handle }, { what: 'the new version’s lease connection', untilMs });
}

function* connectHolder(e: DeployEvidence, holder: Replica | null): Steps {
  if (holder === null) return;
  yield* bestEffort(e, { kind: 'open-channel', handle: holder.handle }, 'the old version’s lease connection', 3);
}

const echoRequest = ({ subject, launch }: Warming, holder: Replica | null) => ({
  plan: subject.plan,
  readers: holder === null ? [launch.id] : [launch.id, holder.document.activation],
});

function* writeNonce(at: Warming, holder: Replica | null): FallibleSteps {
  const write = checksLeaseRow(at.plan) ? nonceWrite(at.e, echoRequest(at, holder), incumbentsOf(at.e)) : null;
  if (write !== null) yield* attempt(at.e, write, { what: NONCE_WAIT, untilMs: at.untilMs });
}

/** The activations that read the nonce back, which proves that they write to the database that Idunn fences. */
function* collectEchoes(at: Warming, holder: Replica | null): FallibleSteps<readonly string[]> {
  if (!checksLeaseRow(at.plan)) return [];
  const request = echoRequest(at, holder);
  const hasEchoed = yield* together(request.readers.map((id) => echo(at.e, request, id)));
  return request.readers.filter((_, index) => hasEchoed[index]);
}

/**
 * If the incumbents must stop first, fails unless Idunn could prove their exit. The candidate is checked too, because a
 * rollback would have to stop it.
 */
function* checkEndsProvable({ e, plan, subject, launch }: Warming): FallibleSteps {
  const incumbents = incumbentsOf(e);
  if (!endsFirst(e, plan, incumbents)) return;
  yield* failOn(unprovableEnd(e, [...incumbents, { plan: subject.plan, handle: launch.handle }]));
}
