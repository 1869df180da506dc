import type { Plan } from '@idunn/config';
import { type Moment, type Refusal, refusal } from '@idunn/kernel';
import { startsWithMark } from '@idunn/kernel/messages';
import type { ActivationRecord } from '../../records/operation.ts';
import type { Deployable, Launch, ObservedLaunch } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { judgePresence } from '../checks/judge-presence.ts';
import { observerAway } from '../checks/receipt.ts';
import { otherThanLaunched } from '../checks/sealed.ts';
import { isGated } from '../checks/strategy.ts';
import { openRole } from '../database/roles.ts';
import { describePods } from '../pods/report.ts';
import { spend } from '../recovery/clearing.ts';
import type { SetSize } from '../replicas/count.ts';
import { isPast, LOOK_AGAIN_MS, overdue } from '../steps/deadline.ts';
import { act, earliest, selfEndingWait, type Wait, wait } from '../steps/decision.ts';
import { answerTo, type DeployEvidence, isRunning, planOf, slotOf } from '../steps/evidence.ts';
import {
  ask,
  attempt,
  bestEffort,
  type FallibleSteps,
  fail,
  failOn,
  outcomeOf,
  type Steps,
  together,
} from '../steps/steps.ts';

interface LaunchContext {
  readonly e: DeployEvidence;
  readonly subject: Deployable;
  readonly untilMs: number | null;
  /** A current launch fails if it has sent no presence by this monotonic time. */
  readonly muteAtMs: number | null;
  /** The launch needs no observer: its presence on the lease connection is enough. */
  readonly alone: boolean;
  readonly size?: SetSize | undefined;
  readonly runsOneOffs?: true;
  readonly isBehindData?: true;
  readonly retriesRepairs?: true;
}

/** The result of one launch step, which the caller records. */
type LaunchProgress =
  | { readonly kind: 'advanced'; readonly launch: Launch }
  /** The process is current and has sent a signed `warming` presence. */
  | { readonly kind: 'warm'; readonly launch: ObservedLaunch }
  /** An engine died during the start. The release needs a new activation. */
  | { readonly kind: 'spent' };

/** Advances the launch of a candidate or a returning incumbent by one step: mint, start, publish or await `warming`. */
export function advanceLaunch(at: LaunchContext, launch: Launch): FallibleSteps<LaunchProgress> {
  switch (launch.step) {
    case 'issued':
      return mint(at, launch);
    case 'minted':
      return start(at, launch);
    case 'observed':
      return publish(at, launch);
    case 'current':
      return awaitWarming(at, launch);
  }
}

export const issuedBy = (
  tx: Pick<TransactionRecord, 'id' | 'target'>,
  now: Moment,
  subject: Deployable,
  id: string,
): ActivationRecord => ({
  schema: 'idunn.issued-activation/v1',
  activation: id,
  target: tx.target,
  incarnation: subject.incarnation,
  release: subject.release,
  transaction: tx.id,
  at: now,
});

/** The lease rows must exist before the program can open its stores. */
export function* prepareLease(e: DeployEvidence, { plan }: Deployable, untilMs: number | null): FallibleSteps {
  if (planOf(e, plan).state === null) return;
  yield* attempt(e, { kind: 'prepare-lease', plan }, { what: 'the lease rows', untilMs });
}

function* mint({ e, subject, untilMs }: LaunchContext, { id }: Launch): FallibleSteps<LaunchProgress> {
  const [, document] = yield* together([
    prepareLease(e, subject, untilMs),
    attempt(e, { kind: 'mint', subject, activation: id }, { what: 'the files and the key for the start', untilMs }),
  ]);
  return { kind: 'advanced', launch: { step: 'minted', id, document } };
}

function* start(at: LaunchContext, launch: Extract<Launch, { step: 'minted' }>): FallibleSteps<LaunchProgress> {
  const { e, subject, untilMs } = at;
  const { found, process } = slotOf(e, launch.id);
  const plan = planOf(e, subject.plan);
  // A retired activation counts as spent at once, because the driver may no longer be able to confirm that no process
  // remains.
  if (answerTo(e, { kind: 'retire', activation: launch.id })?.outcome.ok === true) return { kind: 'spent' };

  // Look for the process before starting it, so that a launch whose record was lost is never started twice (I6).
  if (found.kind === 'unknown') return yield waitForProcess(at, found.because);
  if (found.kind === 'absent') {
    const { runsOneOffs, isBehindData, retriesRepairs } = at;
    const oneOffs = {
      ...(runsOneOffs && { runsOneOffs }),
      ...(isBehindData && { isBehindData }),
      ...(retriesRepairs && { retriesRepairs }),
    };
    const effect = { kind: 'start', subject, document: launch.document, ...at.size, ...oneOffs } as const;
    if (yield* openRole(e, subject, launch.id, untilMs)) {
      const started = yield* outcomeOf(e, effect, { what: 'the start of the new version', untilMs });
      // The start succeeded and yet no process is found, so the process has already exited.
      if (started.ok) return yield fail(exited(launch.id));
      if (started.refusal.code !== 'activation-spent') yield fail(started.refusal);
    }
    yield* spend(e, launch, plan, { graceMs: 0 });
    return { kind: 'spent' };
  }

  if (process.kind === 'absent') return yield fail(exited(launch.id));
  if (process.kind === 'unknown') return yield waitForProcess(at, process.because);
  const seen = { handle: found.value, observed: process.value };
  yield* failOn(isGated(plan) ? notAtItsGate(seen) : otherThanLaunched(e, subject, seen, seen.observed, at.alone));
  return { kind: 'advanced', launch: { ...launch, step: 'observed', ...seen } };
}

function waitForProcess({ e, untilMs }: LaunchContext, why: string): Wait {
  const wakeAtMs = e.now.monotonicMs + 100;
  if (startsWithMark(why, 'startScript')) {
    return selfEndingWait('the start script to reach its exec', 'it ends by itself', { untilMs, wakeAtMs });
  }
  return wait(`the process of the new version cannot be seen: ${why}`, 'idunn doctor', { untilMs, wakeAtMs });
}

/** A gated start must first be observed as a launcher that waits at its gate. */
const notAtItsGate = ({ handle, observed }: Pick<ObservedLaunch, 'handle' | 'observed'>): Refusal | null =>
  observed.gate === 'waiting'
    ? null
    : refusal('ran-before-grant', `${handle.activation} was found running; its launcher was never seen to wait.`);

/** The activation becomes current only after exactly this process was observed (I4). */
function* publish({ e, untilMs, alone }: LaunchContext, launch: ObservedLaunch): FallibleSteps<LaunchProgress> {
  const effect = { kind: 'publish-activation', document: launch.document, observed: launch.observed } as const;
  const what = 'the observer to accept the new process';
  // A restart does not wait for an unreachable observer. Continuity publishes the activation later.
  yield* alone ? bestEffort(e, effect, what, 1) : attempt(e, effect, { what, untilMs });
  return { kind: 'advanced', launch: { ...launch, step: 'current' } };
}

function* awaitWarming(at: LaunchContext, launch: ObservedLaunch): FallibleSteps<LaunchProgress> {
  const { e, subject, alone, muteAtMs } = at;
  const plan = planOf(e, subject.plan);
  const { process } = slotOf(e, launch.id);
  if (process.kind === 'absent') yield fail(exited(launch.id));
  if (process.kind === 'seen') yield* failOn(otherThanLaunched(e, subject, launch, process.value, alone));

  const presence = judgePresence(e, plan, launch.id, { granted: null, alone, ...(alone ? { brought: launch } : {}) });
  if (presence.kind === 'wrong') yield fail(presence.why);
  if (presence.kind !== 'silent') return { kind: 'warm', launch };
  // A missing presence proves nothing while the observer that would relay it is unreachable (I10).
  const isLate = isPast(e, muteAtMs);
  if (isLate && (alone || observerAway(e, launch.id) === null)) {
    yield fail(overdue(neverWarmed(e, subject, launch.id), plan, 'warmingMs'));
  }

  if (alone || plan.state !== null) yield* connectEarly(e, launch, alone);
  const untilMs = earliest([at.untilMs, isLate ? null : muteAtMs]);
  // Poll, because no event reports that a program has replaced itself.
  const lookMs = e.now.monotonicMs + (alone ? LOOK_AGAIN_MS / 5 : LOOK_AGAIN_MS);
  const [what, remedy] = firstPresenceWait(plan);
  return yield wait(e.pods?.kind === 'seen' ? `the cluster: ${describePods(e.pods.value)}` : what, remedy, {
    code: e.pods?.kind === 'seen' ? 'pods' : 'first-report',
    untilMs,
    wakeAtMs: earliest([lookMs, untilMs]),
  });
}

/** Explains why a launch did not warm in time. */
export function neverWarmed(e: DeployEvidence, { plan }: Deployable, id: string): Refusal {
  const { correlation, presence } = slotOf(e, id);
  const sentPresence = presence.kind === 'seen' || (correlation.kind === 'seen' && correlation.value.present !== null);
  const podSet = e.pods?.kind === 'seen' ? e.pods.value : null;
  if (
    !sentPresence &&
    podSet !== null &&
    (podSet.reason !== undefined || podSet.pods.some(({ node }) => node === null))
  ) {
    const remedy = 'Make room in the cluster, lower [limits] or the replicas, or give an autoscaler more time.';
    return refusal('candidate-never-healthy', 'The cluster did not place its pods in time.', { remedy });
  }
  if (!sentPresence && planOf(e, plan).health.kind === 'attended') {
    return refusal('candidate-never-healthy', 'Its health probe did not pass in time.');
  }
  return sentPresence
    ? refusal('candidate-never-warming', 'It answered, but never reported `warming` as the version that Idunn started.')
    : refusal('candidate-never-warming', 'It never sent a heartbeat that could be verified.');
}

/** An attended program has no presence until its probe succeeds, so its wait names the probe. */
const firstPresenceWait = ({ health }: Plan): [what: string, remedy: string] =>
  health.kind === 'attended'
    ? ['the first good reading of its probe', 'idunn status shows its last reading, idunn logs what it writes']
    : ['the first signed presence of the candidate, relayed by the observer', 'idunn logs shows what it does'];

/**
 * Opens the lease connection while the program starts. A launch without the observer (`alone`) needs that connection
 * for its presence, so only such a launch retries.
 */
export function* connectEarly(e: DeployEvidence, { handle }: ObservedLaunch, alone: boolean): Steps {
  const effect = { kind: 'open-channel', handle } as const;
  if (isRunning(e, effect)) return;
  const { outcome, atMs } = yield* ask(e, effect);
  if (alone && !outcome.ok && isPast(e, atMs + LOOK_AGAIN_MS / 5)) yield act(effect);
}

export const exited = (id: string): Refusal =>
  refusal('candidate-exited', `The process of ${id} exited before it went live.`);
