// A deployment that ends after its rehearsal, so that a person can look at it or answer its questions, and the one
// that then takes it live.

import type { Plan } from '@idunn/config';
import { questionsOf, type Refusal, refusal } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { ReplaySummary } from '../../ports/replay-port.ts';
import type { Deployable } from '../../records/replica.ts';
import { isUnattended, requesterIn } from '../../records/requester.ts';
import { lastServed, type TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { FINDING_CHARACTERS, type WaitingVersion } from '../../records/waiting.ts';
import { withCandidate } from '../checks/retention.ts';
import { conclude, type Decision, enter, type Persist, resultAbout } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { decideBy, type FallibleSteps, fail, type Steps } from '../steps/steps.ts';

export const asksForLook = ({ request }: Pick<TransactionRecord, 'request'>): boolean =>
  request.kind === 'up' && request.look === true;

export const noLook = (target: string, because: string): Refusal =>
  refusal('look-unavailable', `Idunn cannot show ${target} on a copy: ${because}.`, {
    remedy: `Deploy it without a look: idunn up ${target}. If its binding has rehearsal.look, take that out.`,
  });

/** Refuses a look at a plan that can run on no copy. This comes before the build. */
export function whyNoLook(tx: TransactionRecord, { target }: DeployEvidence, plan: Plan): Refusal | null {
  if (tx.request.kind !== 'up' || tx.request.look !== true) return null;
  if (lastServed(target) === null) return noLook(tx.target, 'it has never been live, so it has no data');
  if (tx.request.newState === true) return noLook(tx.target, 'it would begin with new data');
  if (plan.machine !== target.machine) return noLook(tx.target, 'its data is on another machine');
  if (plan.route?.protocol !== 'http') return noLook(tx.target, 'it has no website');
  if (plan.route.serviceProtocol === 'h2c') return noLook(tx.target, 'the app speaks only HTTP/2');
  return plan.health.kind === 'idunn' ? noLook(tx.target, 'an app that embeds Idunn runs on no copy') : null;
}

/** A look with nothing new to deploy is about the version that waits already, such as the update of an image. */
export function* endIfWaiting(tx: TransactionRecord, { target: { waiting } }: DeployEvidence): Steps {
  if (asksForLook(tx) && waiting !== undefined) yield conclude(tx.state, 'done', resultAbout(waiting.subject, null));
}

/** Ends a look, and records in the same write that its release waits (I6). */
export function* endForLook(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
  replayed: ReplaySummary | null,
): FallibleSteps {
  if (!asksForLook(tx)) return;
  if (tx.migration?.kind === 'fresh-root') yield fail(noLook(tx.target, 'it would begin with new data'));
  yield* endWaiting(tx, e, subject, replayed ?? {});
}

/** Makes a version that meets a question wait, if nobody is there to answer. Passes on every other decision. */
export function* waitIfAsked(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable | null,
  steps: FallibleSteps<Decision>,
): FallibleSteps<Decision> {
  const next = decideBy(steps);
  if (next.kind !== 'failure') return next;
  const needs = questionsOf(next.why).map(({ consent }) => consent);
  if (subject !== null && needs.length > 0 && isUnattended(tx))
    yield* endWaiting(tx, e, subject, { stoppedBy: next.why.reason, needs });
  return yield next;
}

/** Returns if no version has served, because a waiting version needs one that it replaces. */
function* endWaiting(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
  { note, warnings = [], stoppedBy, needs }: Partial<ReplaySummary> & Pick<WaitingVersion, 'needs'>,
): Steps {
  const [{ request, migration }, live] = [tx, lastServed(e.target)];
  if (request.kind !== 'up' || live === null) return;
  const waiting: WaitingVersion = {
    subject,
    replaces: live.release,
    transaction: tx.id,
    request,
    ...requesterIn(tx),
    since: e.now,
    ...(migration && { migration: { from: migration.from, migrations: migration.migrations } }),
    ...(stoppedBy && { stoppedBy: stoppedBy.slice(0, FINDING_CHARACTERS) }),
    ...(needs && { needs }),
  };
  const entered = [{ phase: 'complete', ...(note && { note }) }] as const;
  yield conclude({ phase: 'complete' }, 'done', resultAbout(subject, null), { entered, target: { waiting }, warnings });
}

/** The version that the request takes live, or `null` for any other deployment. Fails if it no longer waits. */
export function* versionToGoLive(
  tx: TransactionRecord,
  { target }: DeployEvidence,
): FallibleSteps<WaitingVersion | null> {
  const asked = tx.request.kind === 'up' ? tx.request.goLive : undefined;
  if (asked === undefined) return null;
  const [{ waiting }, live] = [target, lastServed(target)];
  if (live !== null && live.release !== asked.replaces) {
    const what = live.release === asked.release ? 'that version' : `another version, at ${live.revision.slice(0, 7)},`;
    return yield fail(outdatedLook(tx.target, `${what} has gone live meanwhile`));
  }
  if (waiting?.subject.release === asked.release) return waiting;
  return yield fail(outdatedLook(tx.target, waiting ? 'a newer version waits in its place' : 'it was discarded'));
}

export const outdatedLook = (target: string, because: string): Refusal =>
  refusal('look-outdated', `The version of ${target} that you looked at no longer waits: ${because}.`, {
    remedy: `To look at what would be deployed now, run idunn up ${target} --look.`,
  });

/** Enters `sealed` with the very release that waited. It is rehearsed again, and gets a fresh snapshot. */
export function enterWithWaiting(
  e: DeployEvidence,
  { subject }: WaitingVersion,
  change: Pick<Persist, 'migration'>,
): Persist {
  const entered = [
    { phase: 'materialized', note: MARKS.notApplicable },
    { phase: 'sealed', note: `${MARKS.retained}commit ${subject.revision.slice(0, 12)}` },
  ] as const;
  const target = withCandidate(e.target, subject.release, planOf(e, subject.plan));
  return enter({ phase: 'sealed', plan: subject.plan, subject }, { ...change, entered, target });
}

/** Ends the wait in the write that makes any other release live, or the waiting one. */
export function withoutOutdatedWaiting(target: TargetRecord, tx: TransactionRecord, decision: Persist): TargetRecord {
  const { waiting, ...rest } = target;
  if (waiting === undefined) return target;
  // After a change of secrets, the waiting release may be the live one too.
  const hasGoneLive = tx.request.kind === 'up' && decision.target?.admitted?.transaction === tx.id;
  return hasGoneLive || lastServed(target)?.release !== waiting.replaces ? rest : target;
}
