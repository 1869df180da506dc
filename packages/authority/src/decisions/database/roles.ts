import { type Plan, traitsOf } from '@idunn/config';
import { loginState } from '../../model/replica-plan.ts';
import { type Deployable } from '../../records/replica.ts';
import { type EffectOf } from '../steps/effects.ts';
import { answerTo, type CommonEvidence, type DeployEvidence, planOf } from '../steps/evidence.ts';
import {
  BEST_EFFORT_ATTEMPTS,
  decideBy,
  type FallibleSteps,
  fail,
  outcomeOf,
  retryForever,
  type Steps,
} from '../steps/steps.ts';

/**
 * Opens the database role of a program without a gate, which logs in as soon as it starts. Returns false if the role
 * was locked before (P2).
 */
export function* openRole(
  e: DeployEvidence,
  { plan }: Deployable,
  activation: string,
  untilMs: number | null,
): FallibleSteps<boolean> {
  if (!traitsOf(loginState(planOf(e, plan))).mayOverlap) return true;
  const what = `PostgreSQL to let ${activation} log in`;
  const opened = yield* outcomeOf(e, { kind: 'open-role', plan, activation }, { what, untilMs });
  if (!opened.ok && opened.refusal.code !== 'activation-spent') yield fail(opened.refusal);
  return opened.ok;
}

/** The effect that locks the activation out of its database. `null` unless the state is fenced by login. */
export function lockOutOf(plan: Plan, activation: string): EffectOf<'lock-out'> | null {
  const state = loginState(plan);
  return state && { kind: 'lock-out', state, activation, deadlineMs: plan.deadlines.relinquishMs };
}

/** Waits until the server has locked the activation's roles and ended their sessions (P2). */
export function* lockOut(e: CommonEvidence, plan: Plan, activation: string, untilMs: number | null = null): Steps {
  const effect = lockOutOf(plan, activation);
  if (effect === null) return;
  const next = decideBy(retryForever(e, effect, { what: `PostgreSQL to lock out ${activation}`, untilMs }));
  if (next === 'locked-out') return;
  const isLasting = (answerTo(e, effect)?.attempts ?? 0) >= BEST_EFFORT_ATTEMPTS;
  yield next.kind === 'wait' && isLasting ? { ...next, incident: 'fence-not-proven' } : next;
}
