import { refusal } from '@idunn/kernel';
import type { RolloutRecord } from '../../records/rollout.ts';
import { lookAgain } from '../candidate/intent.ts';
import { isRevoked } from '../checks/permit.ts';
import { observerAway } from '../checks/receipt.ts';
import { keepsUnchanged } from '../handover/kept.ts';
import { abort } from '../recovery/failing.ts';
import { isPast, nextLookMs, spanEndMs } from '../steps/deadline.ts';
import { act, type Persist, persist, selfEndingWait, type Wait, wait } from '../steps/decision.ts';
import { type FallibleSteps, fail, type Steps } from '../steps/steps.ts';
import { beginRollout } from './begin.ts';
import { atStage, countsIn, decided, type NewDecision, paused, stageNote } from './changes.ts';
import { incumbentState, type PassedChecks, passChecks, type RolloutContext, readiness } from './checks.ts';
import { judge, type WindowVerdict } from './judge.ts';
import { atSplit, awaitsFirstReport, hasKeptShare } from './split.ts';
import { lastPoll, nextPollMs, type Poll, pollOf, whyVoid, windowMs } from './window.ts';

/** Windows without a verdict after which a stage pauses. */
export const WINDOW_LIMIT = 24;

interface Stage extends RolloutContext {
  readonly record: RolloutRecord;
  /** The last poll of the record's window. `null` before this engine has opened the window. */
  readonly poll: Poll | null;
}

/** Keeps a deployment in the stages of its policy. Returns if it has none, or once its promotion is recorded. */
export function* passStages(at: RolloutContext): FallibleSteps {
  const { rollout } = at.e;
  if (rollout === undefined) return;
  const { record } = rollout;
  if (record === null) return yield* beginRollout(at, rollout);
  const last = lastPoll(at.e.answers);
  const stage = { ...at, record, poll: last?.clock.window === record.window ? last : null };
  // An operator's promotion is not based on evidence, so a new process does not invalidate it.
  if (record.state === 'promoting' && record.decisions.at(-1)?.verdict === 'advanced') return;
  // A verdict on another process does not apply to this one, even if the other was being promoted (I14).
  if (record.candidate.activation !== at.launch.id && record.shareOf !== 'none') {
    const next = afterDecision(stage, { verdict: 'void', because: 'the new version was started anew' });
    const candidate = { ...record.candidate, activation: at.launch.id };
    // A restart does not yield to a rollout that is in its stages.
    yield save(stage, { ...next, candidate }, { clock: 'restart', target: { awaitedBy: null } });
  }
  if (record.state !== 'promoting') yield* runStage(stage);
}

function* runStage(at: Stage): FallibleSteps {
  const { e, record, poll } = at;
  if (e.target.admitted === null || isRevoked(e, record.base.build)) {
    yield fail(
      refusal('rollout-aborted', 'Its old version was taken off the service.', { remedy: 'Run idunn up again.' }),
    );
  }

  const verdict = poll === null ? null : verdictOn(at, poll);
  if (verdict?.verdict === 'broken') yield* giveUp(at, verdict.because);

  // If a check only waits, the stage goes on below, so that the candidate can keep its current share.
  const checked = passChecks(at, record.shareOf).next();
  if (checked.done !== true && checked.value.kind !== 'wait') return yield checked.value;
  if (checked.done === true) yield* followOperator(at, checked.value);
  const blocked = checked.done === true ? null : (checked.value as Wait);
  if (record.shareOf === 'none') return yield (record.advance === undefined ? null : blocked) ?? stageWait(at);

  const obstacle = blocked ?? (yield* awaitIncumbent(at));
  if (record.state === 'draining' && (obstacle !== null || poll === null)) {
    // Nothing is counted while a window drains, so the rollout never waits in this state.
    yield repeatStage(
      at,
      'void',
      obstacle === null ? 'the window was lost with the daemon or the router' : obstacle.what,
    );
  }
  if (checked.done === true && obstacle === null && record.state !== 'paused')
    yield* actOnVerdict(at, verdict, checked.value);
  if (blocked !== null) yield* withholdShare(at, blocked);
  yield* keepShare(at, verdict, obstacle);
}

function verdictOn(at: Stage, poll: Poll): WindowVerdict | null {
  const { record } = at;
  const { tally, clock } = poll;
  const because = whyVoid(at, poll);
  if (because !== null) return { verdict: 'void', because };
  if (tally === null) return null;
  const over = record.state !== 'paused' && clock.elapsedMs >= windowMs(record);
  const part = Math.min(1, Math.max(1, poll.answeredMs - clock.begunMs) / windowMs(record));
  return judge(record.rules, tally, { over, part, drained: tally.candidate.open + tally.incumbent.open === 0 });
}

/** Aborts as soon as a rule is broken, even if the rollout is waiting for something else. */
function* giveUp(at: Stage, because: string): Steps {
  const why = refusal('rollout-broken', `In ${stageNote(at.record)}, ${because}.`);
  const aborting = yield* abort(at.e, at, why);
  yield { ...aborting, rollout: afterDecision(at, { verdict: 'broken', because }) };
}

/** An operator's advance needs no evidence and no incumbent, but must pass every other check. */
function* followOperator(at: Stage, passed: PassedChecks): Steps {
  if (at.record.advance === undefined) return;
  const { to, split, by, operation } = at.record.advance;
  if (split !== undefined) {
    const decision = { verdict: 'advanced', because: `${by} set the split to ${split} %`, by, operation } as const;
    yield save(at, atSplit(afterDecision(at, decision), split), passed);
  }
  yield advanceStage(at, { verdict: 'advanced', because: `${by} advanced it`, by, operation }, to, passed);
}

function* awaitIncumbent(at: Stage): Steps<Wait | null> {
  const state = incumbentState(at);
  if (state === 'runs') return null;
  if (state === 'waits' && at.record.state !== 'paused') {
    const because = 'the old version is dead, and its restart has to wait';
    yield save(at, paused(afterDecision(at, { verdict: 'paused', because }), because, true));
  }
  const remedy = `it ends by itself; idunn rollout advance --all ${at.tx.target} promotes the new version without it`;
  return { ...lookAgain(at, 'the old version to run again'), remedy, endsAlone: true };
}

/** Acts on the window's verdict. Only a stage with pass rules advances automatically. */
function* actOnVerdict(at: Stage, judged: WindowVerdict | null, passed: PassedChecks): Steps {
  const { record, poll } = at;
  if (judged === null || poll === null || isByHand(record)) return;
  const { verdict, because } = judged;
  if (verdict === 'void' || verdict === 'too-few') yield repeatStage(at, verdict, because);
  if (verdict === 'pass') yield advanceStage(at, { verdict, because }, record.stage + 1, passed);
  if (record.state === 'observing' && poll.clock.elapsedMs >= windowMs(record)) {
    yield save(at, { ...record, state: 'draining' });
  }
}

/**
 * While a check fails, a candidate keeps its current share but gets no new one. A candidate that is not Ready loses its
 * share.
 */
function* withholdShare(at: Stage, blocked: Wait): Steps {
  const { tx, e, plan, record, launch } = at;
  const hasShare = lastPoll(e.answers)?.order.candidate.activation === launch.id || (yield* hasKeptShare(at));
  const ready = readiness(at, record.shareOf);
  const isLost = hasShare && ready === 'lapsed' && !awaitsFirstReport(e);
  if (isLost && plan.route !== null) yield act({ kind: 'share', route: plan.route.name, order: null });
  if (hasShare) return;
  // A new launch gets the usual time to become Ready. An unreachable observer has its own incident.
  const isDue = e.answers['share'] !== undefined || isPast(e, spanEndMs(tx, 'warming', plan));
  const isStalled = isDue && ready !== 'ready' && observerAway(e, launch.id) === null;
  yield { ...blocked, wakeAtMs: nextLookMs(e), ...(isStalled ? { incident: 'rollout-stalled' } : {}) };
}

function* keepShare(at: Stage, verdict: WindowVerdict | null, obstacle: Wait | null): Steps {
  const { e, record, poll } = at;
  if (poll === null) return yield act(pollOf(at, record, null, true));
  const dueMs = nextPollMs(record, poll, obstacle === null);
  const isOver = verdict?.verdict === 'void' || isFullInPause(record, poll);
  if (isPast(e, dueMs)) yield act(pollOf(at, record, isOver ? null : poll, obstacle === null));
  // With `keepsUnchanged`, the first order of a share starts the candidate's routed processes.
  const awaited = keepsUnchanged(at.plan) ? 'the canary' : 'the router';
  const routerWait = poll.refused === null ? null : lookAgain(at, `${awaited}: ${poll.refused}`);
  const shown = record.pause?.stalled === true && record.advance === undefined ? null : (routerWait ?? obstacle);
  const waiting = shown ?? stageWait(at);
  yield { ...waiting, wakeAtMs: dueMs };
}

/** During a long pause the counts are reset periodically, so that old good responses do not hide new bad ones. */
function isFullInPause(record: RolloutRecord, { clock, tally }: Poll): boolean {
  if (record.state !== 'paused' || isByHand(record) || clock.elapsedMs < windowMs(record)) return false;
  return tally !== null && tally.candidate.begun >= 2 * record.rules.minRequests;
}

const isByHand = ({ rules, shareOf }: RolloutRecord): boolean => rules.pass === null || shareOf === 'connections';

function stageWait({ tx, e, record }: Stage): Wait {
  const [stage, verbs] = [stageNote(record), (names: string) => `idunn rollout ${names} ${tx.target}`];
  const wakeAtMs = nextLookMs(e);
  const { pause, shareOf } = record;
  if (pause === undefined && isByHand(record)) {
    const remedy = verbs(record.isSplit ? 'split|advance|abort' : 'advance|abort');
    return wait(`an operator, in ${stage}`, remedy, { code: 'rollout-operator' });
  }
  if (pause === undefined)
    return selfEndingWait(`the window of ${stage}`, `it ends by itself; ${verbs('pause|advance|abort')}`, {
      code: 'rollout-window',
    });
  const remedy = verbs(shareOf === 'none' ? 'advance|abort' : 'resume|advance [--all]|abort');
  const incident = pause.stalled ? 'rollout-stalled' : undefined;
  return wait(`an operator, paused in ${stage}; ${pause.because}`, remedy, {
    code: 'rollout-operator',
    wakeAtMs,
    incident,
  });
}

/** The record after a decision about its window. The decision stores the window's counts. */
function afterDecision({ e, record, poll }: Stage, decision: NewDecision): RolloutRecord {
  const tally = poll?.tally ?? null;
  return decided(record, tally === null ? decision : { ...decision, counts: countsIn(tally) }, e.now);
}

/** The same stage with a new window. */
function repeatStage(at: Stage, verdict: 'void' | 'too-few', because: string): Persist {
  const next = { ...afterDecision(at, { verdict, because }), undecided: at.record.undecided + 1 };
  if (next.undecided < WINDOW_LIMIT) return save(at, next);
  return save(at, paused(next, `${WINDOW_LIMIT} windows gave no verdict, the last because ${because}`, true));
}

/** Moves to a later stage. The promotion restarts the phase's deadline. */
function advanceStage(at: Stage, decision: NewDecision, to: number, passed: PassedChecks): Persist {
  const next = atStage(afterDecision(at, decision), to);
  return save(at, next, { ...passed, ...(next.state === 'promoting' ? { clock: 'restart' } : {}) });
}

const save = ({ tx }: Stage, rollout: RolloutRecord, more: Partial<Omit<Persist, 'kind' | 'state'>> = {}): Persist =>
  persist(tx.state, { rollout, ...more });
