import { type Json, type Refusal, refusal } from '@idunn/kernel';
import type { Deployable, Launch } from '../../records/replica.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { withPods } from '../pods/report.ts';
import { KILLED_FOR_MEMORY } from '../restart/out-of-memory.ts';
import { conclude, type Decision, enter, type Persist, resultAbout } from '../steps/decision.ts';
import type { EffectOf } from '../steps/effects.ts';
import { answerTo, type DeployEvidence, slotOf } from '../steps/evidence.ts';
import { bestEffort, decideBy, type FallibleSteps, type Steps } from '../steps/steps.ts';

/** The parts of a candidate that exist when its deployment fails. A transaction's state can be passed directly. */
interface Remains {
  readonly phase?: string;
  readonly subject?: Deployable | null;
  readonly launch?: Launch | null;
  readonly withdraw?: StateOf<'aborting'>['withdraw'];
}

/** Runs steps that have published nothing yet: a failure rejects the request. */
export function orReject(tx: TransactionRecord, steps: FallibleSteps<Decision>): Decision {
  const next = decideBy(steps);
  return next.kind === 'failure' ? conclude(tx.state, 'rejected', resultAbout(null, next.why)) : next;
}

/** Runs steps before the fence: a failure aborts the deployment. */
export function orAbort(e: DeployEvidence, remains: Remains, steps: FallibleSteps<Decision>): Decision {
  const next = decideBy(steps);
  return next.kind === 'failure' ? decideBy(abort(e, remains, next.why)) : next;
}

/** Ends a transaction in any phase before its fence. */
export const giveUp = ({ state }: TransactionRecord, e: DeployEvidence, why: Refusal): Decision =>
  state.phase === 'planned' ? conclude(state, 'rejected', resultAbout(null, why)) : decideBy(abort(e, state, why));

/** Enters `aborting`, which removes the candidate and leaves the incumbent alone (I7). */
export function* abort(
  e: DeployEvidence,
  { subject = null, launch = null, withdraw = null }: Remains,
  cause: Refusal,
  outcome: StateOf<'aborting'>['outcome'] = 'aborted',
): Steps<Persist> {
  const why = launch === null ? cause : yield* withDiagnostics(e, launch, cause);
  const gone = launch === null;
  return enter({ phase: 'aborting', outcome, why, subject, launch, gone, withdraw }, { note: why.code });
}

/**
 * Adds the candidate's last presence, probe and log lines to a refusal. This runs first, because the log is removed
 * with the activation. An unreadable log does not block the rollback (I7).
 */
export function* withDiagnostics(e: DeployEvidence, launch: Launch, cause: Refusal): Steps<Refusal> {
  const why = withPods(cause, e.pods);
  const { correlation } = slotOf(e, launch.id);
  const about = {
    activation: launch.id,
    correlation: correlation.kind === 'seen' ? correlation.value : null,
    ...companionIn(why),
  };
  const effect = { kind: 'diagnosis', ...about } as const;
  const diagnosis = yield* bestEffort(e, effect, 'the last output of the new version');
  if (diagnosis === null) return withDetail(why, { log: [`It cannot be read: ${whyUnread(e, effect)}`] });
  const { exit, log, presence, reading } = diagnosis;
  const memory = diagnosis.isOutOfMemory && {
    reason: `${why.reason} It ${KILLED_FOR_MEMORY}.`,
    remedy: 'Add memory or swap to this machine, or raise the service’s memory limit if it has one.',
  };
  return withDetail(
    { ...why, ...memory },
    { ...(exit === null ? {} : { exit }), log, presence, probe: lastProbe(e) ?? reading },
  );
}

/** The companion that failed, if any. Its log shows the cause. */
function companionIn({ detail }: Refusal): { readonly process?: string } {
  const process = typeof detail === 'object' && detail !== null && 'process' in detail ? detail['process'] : null;
  return typeof process === 'string' ? { process } : {};
}

function whyUnread(e: DeployEvidence, diagnosis: EffectOf<'diagnosis'>): string {
  const answered = answerTo(e, diagnosis);
  return answered?.outcome.ok === false ? answered.outcome.refusal.reason : 'nobody answered';
}

function withDetail(why: Refusal, fields: { readonly [name: string]: Json }): Refusal {
  const detail = why.detail === undefined ? fields : { ...fields, cause: why.detail };
  return { ...why, detail };
}

/** The status and body of the stable route's last response. `null` if nothing was probed. */
function lastProbe(e: DeployEvidence): Json {
  const probe = answerTo<'observe-route'>(e, { kind: 'observe-route', route: '', path: '' });
  if (probe === undefined) return null;
  return probe.outcome.ok ? { ...probe.outcome.value } : { reason: probe.outcome.refusal.reason };
}

/** Explains a missed deadline by the newest refusal among the effect keys `waitedFor`, or else by `otherwise`. */
export function late(e: DeployEvidence, waitedFor: readonly string[], otherwise: string): Refusal {
  const refusals = waitedFor.flatMap((key) => {
    const answer = e.answers[key];
    return answer === undefined || answer.outcome.ok ? [] : [{ why: answer.outcome.refusal, atMs: answer.atMs }];
  });
  const [last] = refusals.toSorted((a, b) => b.atMs - a.atMs);
  return last?.why ?? refusal('phase-deadline', otherwise);
}
