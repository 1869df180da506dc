// Checks a plan against the other targets: it must not conflict with them, and its providers must be Ready.

import { nodeOf, type Plan, traitsOf } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { clashOf, hardDependencies, needText } from '@idunn/readiness';
import { isAfterBoot, type TransactionRecord } from '../../records/transaction.ts';
import { isPast, nextLookMs, overdue } from '../steps/deadline.ts';
import { wait } from '../steps/decision.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { type FallibleSteps, fail, failOn } from '../steps/steps.ts';

interface AtGate {
  readonly tx: TransactionRecord;
  readonly e: DeployEvidence;
  readonly plan: Plan;
  readonly untilMs: number | null;
}

/** True for the requests that bring a release whose relations to other targets have not been admitted yet. */
export const bringsRelease = ({ request }: TransactionRecord): boolean =>
  request.kind === 'up' || request.kind === 'rollback';

/** True for the requests that bring an admitted release back, which nothing may stop (I9). */
export const comesBack = ({ request }: TransactionRecord): boolean =>
  request.kind === 'continuity' || request.kind === 'arrive';

/**
 * Whether a restart may follow a boot. The handle of a target that owns its processes names no boot, so for it a reboot
 * looks like any other death.
 */
export const mayFollowBoot = (tx: TransactionRecord, plan: Plan | null): boolean =>
  isAfterBoot(tx) ||
  (tx.request.kind === 'continuity' && tx.request.cause === 'died' && traitsOf(plan?.state).keepsUnchanged);

function clashes({ tx, e, plan }: Omit<AtGate, 'untilMs'>) {
  const movesWith = tx.request.kind === 'up' ? tx.request.movesWith : undefined;
  return (bringsRelease(tx) ? (e.graph?.neighbours ?? []) : []).flatMap(({ node, stage }) => {
    const why = clashOf(nodeOf(plan), node, movesWith);
    return why === null ? [] : [{ why, stage, other: node.target }];
  });
}

/** Why a plan conflicts with the running targets. */
export const whyNotBeside = (tx: TransactionRecord, e: DeployEvidence, plan: Plan): Refusal | null =>
  clashes({ tx, e, plan }).find(({ stage }) => stage === 'runs')?.why ?? null;

/**
 * Checks conflicts and providers before a start. Each transaction is stored before it reads the other targets, so of
 * two racing transactions at least one sees the other. If each sees the other, the target whose name sorts first waits
 * for the other to fail.
 */
export function* passStartGate(at: AtGate): FallibleSteps {
  const { tx, e, plan, untilMs } = at;
  if (comesBack(tx)) return yield* letProvidersGoFirst(at);
  const conflicts = clashes(at);
  const fatal = conflicts.find(({ stage, other }) => stage === 'runs' || (stage === 'starts' && other < plan.target));
  yield* failOn(fatal?.why ?? null);

  const [first] = conflicts;
  if (first !== undefined) {
    if (isPast(e, untilMs)) yield fail(first.why);
    // In a region the wait polls, because no event reports a change on another member.
    yield wait(`${first.other} to give way: ${first.why.reason}`, first.why.remedy, {
      untilMs,
      ...(plan.region && { wakeAtMs: nextLookMs(e) }),
    });
  }

  yield* awaitProviders(at, 'start');
}

/**
 * After a boot, a restart waits for its providers for half of its start deadline, then starts without them (I9). An
 * arrival waits too, but for at most a quarter of its own time limit.
 */
function* letProvidersGoFirst(at: AtGate): FallibleSteps {
  const { request, clock } = at.tx;
  const arrivalMs = request.kind === 'arrive' ? request.withinMs / 4 : null;
  const untilMs = clock.startedAt.monotonicMs + Math.min(at.plan.deadlines.startMs / 2, arrivalMs ?? Infinity);
  if ((arrivalMs !== null || mayFollowBoot(at.tx, at.plan)) && !isPast(at.e, untilMs))
    yield* awaitProviders({ ...at, untilMs }, 'start');
}

/** The gate before the handover, where the incumbent is still untouched (I7). */
export function* passPromotionGate(at: AtGate): FallibleSteps {
  if (!comesBack(at.tx)) yield* awaitProviders(at, 'promotion');
}

/** Only an observer report or a probe makes a provider Ready (I4). A change in a provider wakes the transaction. */
function* awaitProviders({ tx, e, plan, untilMs }: AtGate, gate: 'start' | 'promotion'): FallibleSteps {
  for (const need of plan.graph?.dependencies ?? []) {
    if (need.kind === 'optional' || (need.kind === 'required' && gate === 'start')) continue;
    const { providers = {} } = e.graph ?? {};
    // `null` means that the provider is Ready. A string says why it is not.
    const why = Object.hasOwn(providers, need.capability) ? providers[need.capability] : 'it was not looked at';
    if (why === null) continue;
    const path = `${plan.target} → needs ${needText(need)} → ${why}`;
    const remedy = `idunn graph ${plan.target} shows what blocks it`;
    if (isPast(e, untilMs)) {
      const late = refusal('dependency-not-ready', `${path}.`, { remedy: `${remedy}; deploy again once it is Ready.` });
      yield fail(overdue(late, plan, tx.state.phase === 'warming' ? 'warmingMs' : 'startMs'));
    }
    // Poll too: if a provider becomes Ready again before its actor notices a change, no event fires.
    yield wait(`a provider: ${path}`, remedy, { untilMs, wakeAtMs: nextLookMs(e) });
  }
}

/** The names of the running targets that need this one, as text. `null` if there are none. */
export function neededBy({ graph, target }: DeployEvidence): string | null {
  const needing = (graph?.neighbours ?? []).filter(
    ({ node, stage }) => stage === 'runs' && hardDependencies(node).some(({ provider }) => provider === target.target),
  );
  return needing.length === 0 ? null : [...new Set(needing.map(({ node }) => node.target))].toSorted().join(', ');
}
