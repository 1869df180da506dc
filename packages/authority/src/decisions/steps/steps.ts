import { catalogue, type Outcome, type Refusal } from '@idunn/kernel';
import { type WaitCode } from '@idunn/kernel/messages';
import type { Phase } from '../../model/phase.ts';
import { type Act, act, type Decision, earliest, selfEndingWait, type Wait, wait } from './decision.ts';
import type { Effect, EffectAnswer, EffectKind, EffectOf, EffectResult } from './effects.ts';
import { type AnswerOf, answerTo, type CommonEvidence, isRunning } from './evidence.ts';

/**
 * A step returns when the evidence shows that it is done. Otherwise it yields the next thing to persist, do or wait
 * for. Nothing resumes after a `yield`: the engine follows the decision, then runs all steps again from the top.
 */
export type Steps<T = void, D = Decision> = Generator<D, T, never>;

/** A step cannot succeed. The phase that runs the step chooses how to recover. */
export interface StepFailure {
  readonly kind: 'failure';
  readonly why: Refusal;
}

export type FallibleSteps<T = void> = Steps<T, Decision | StepFailure>;

export const fail = (why: Refusal): StepFailure => ({ kind: 'failure', why });

/** The decision of the first step that is not done, or the result if all are. */
export const decideBy = <T, D>(steps: Steps<T, D>): T | D => steps.next().value;

/** Fails if a check returned a refusal. */
export function* failOn(why: Refusal | null): FallibleSteps {
  if (why !== null) yield fail(why);
}

/** Delay before an effect is retried: doubling from 20 ms, at most 2 s. */
export const retryDelayMs = (attempts: number): number => Math.min(20 * 2 ** Math.min(attempts - 1, 10), 2_000);

/** When an effect may be tried again, in monotonic milliseconds. */
export const retryAtMs = ({ atMs, attempts }: EffectAnswer): number => atMs + retryDelayMs(attempts);

/** Returns an effect's result. Runs the effect first if it has no result yet. */
export function* ask<K extends EffectKind>(e: CommonEvidence, effect: EffectOf<K>): Steps<AnswerOf<K>, Act> {
  return answerTo<K>(e, effect) ?? (yield act(effect as Effect));
}

/** Pauses until `wakeAtMs`, then runs the effect again. */
export const retryAfter = <P extends Pick<Wait, 'wakeAtMs'>>(e: CommonEvidence, effect: Effect, pause: P): Act | P =>
  pause.wakeAtMs !== null && e.now.monotonicMs >= pause.wakeAtMs ? act(effect) : pause;

/** How a wait for an effect is shown to the operator. */
export interface RetryOptions {
  readonly what: string;
  readonly code?: WaitCode | undefined;
  readonly untilMs: number | null;
  /** `idunn doctor` by default. */
  readonly remedy?: string;
  /** For work that takes minutes: only a driver fault is retried. */
  readonly failFast?: boolean;
}

/** Runs an effect again after its back-off. */
export function repeat<K extends EffectKind>(e: CommonEvidence, effect: EffectOf<K>, options: RetryOptions): Decision {
  const { what, code, remedy = 'idunn doctor', untilMs } = options;
  const last = answerTo(e, effect);
  const wakeAtMs = last === undefined ? e.now.monotonicMs : retryAtMs(last);
  const pause = wait(what, remedy, { code, untilMs, wakeAtMs });
  return retryAfter(e, effect as Effect, last?.outcome.ok === false ? { ...pause, hasFault: true } : pause);
}

const afterRefusal = ({ what, code, untilMs }: RetryOptions, { reason, remedy }: Refusal): RetryOptions => ({
  what: `${what}: ${reason}`,
  code,
  remedy,
  untilMs,
});

/** Retries an effect until it succeeds or meets a final refusal. */
export function* outcomeOf<K extends EffectKind>(
  e: CommonEvidence,
  effect: EffectOf<K>,
  options: RetryOptions,
): Steps<Outcome<EffectResult<K>>> {
  const { what, untilMs, failFast = false } = options;
  if (isRunning(e, effect as Effect)) yield selfEndingWait(what, 'it ends by itself', { code: options.code, untilMs });
  const { outcome } = yield* ask<K>(e, effect);
  if (outcome.ok) return outcome;
  const { code } = outcome.refusal;
  const isFinal = catalogue[code].retry === 'final' || (failFast && code !== 'driver-fault');
  return isFinal ? outcome : yield repeat(e, effect, afterRefusal(options, outcome.refusal));
}

/** Like `outcomeOf`, but a final refusal fails the step. */
export function* attempt<K extends EffectKind>(
  e: CommonEvidence,
  effect: EffectOf<K>,
  options: RetryOptions,
): FallibleSteps<EffectResult<K>> {
  const outcome = yield* outcomeOf<K>(e, effect, options);
  return outcome.ok ? outcome.value : yield fail(outcome.refusal);
}

/** For a step without an alternative: even a final refusal is retried. */
export function* retryForever<K extends EffectKind>(
  e: CommonEvidence,
  effect: EffectOf<K>,
  options: RetryOptions,
): Steps<EffectResult<K>> {
  const outcome = yield* outcomeOf<K>(e, effect, options);
  return outcome.ok ? outcome.value : yield repeat(e, effect, afterRefusal(options, outcome.refusal));
}

export const BEST_EFFORT_ATTEMPTS = 5;

/** For a step that must not block the transaction: returns `null` after a few refusals or a final one. */
export function* bestEffort<K extends EffectKind>(
  e: CommonEvidence,
  effect: EffectOf<K>,
  what: string,
  attempts = BEST_EFFORT_ATTEMPTS,
): Steps<EffectResult<K> | null> {
  const answered = answerTo(e, effect);
  if (answered?.outcome.ok === false && answered.attempts >= attempts) return null;
  const outcome = yield* outcomeOf<K>(e, effect, { what, untilMs: null });
  return outcome.ok ? outcome.value : null;
}

/**
 * Runs independent steps concurrently and returns their results. A failure or a write takes priority over any effect.
 */
export function* together<const T extends readonly unknown[]>(
  all: { readonly [I in keyof T]: FallibleSteps<T[I]> },
): FallibleSteps<T> {
  const results = all.map((steps) => steps.next());
  const pending = results.flatMap((result) => (result.done === true ? [] : [result.value]));
  const urgent = pending.find(({ kind }) => kind === 'failure' || kind === 'persist');
  if (urgent !== undefined) yield urgent;
  const [effect, ...beside] = pending.flatMap((decision) =>
    decision.kind === 'act' ? [decision.effect, ...(decision.beside ?? [])] : [],
  );
  if (effect !== undefined) yield beside.length === 0 ? act(effect) : { kind: 'act', effect, beside };
  const waits = pending.filter((decision) => decision.kind === 'wait');
  if (waits[0] !== undefined) yield { ...waits[0], wakeAtMs: earliest(waits.map(({ wakeAtMs }) => wakeAtMs)) };
  return results.map(({ value }) => value) as unknown as T;
}

/** Marks the decision of these steps with the phase that the handover has reached. */
export function* inPhase<T, D extends object>(reached: Phase, steps: Steps<T, D>): Steps<T, D> {
  const next = steps.next();
  return next.done === true ? next.value : yield { reached, ...next.value };
}
