import assert from 'node:assert/strict';
import { type Code, refusal, refused } from '@idunn/kernel';
import type { TransactionRecord } from '../../records/transaction.ts';
import { answered, evidence, NOW } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import type { Persist } from '../steps/decision.ts';
import { effectKey } from '../steps/effect-keys.ts';
import type { Effect, EffectKind } from '../steps/effects.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

/** Answers every effect that a transaction asks for, until it decides something else. Returns the effect keys too. */
export function follow(
  tx: TransactionRecord,
  more: Partial<DeployEvidence> = {},
  results: Partial<Record<EffectKind, unknown>> = {},
) {
  const given: typeof results = {
    'end-process': { kind: 'gone', proof: 'tree-empty', forced: false },
    diagnosis: { exit: null, log: [], presence: null, reading: null },
    'replace-state': { keptIn: [] },
    ...results,
  };
  const answers = { ...more.answers };
  const asked: string[] = [];
  for (;;) {
    const decision = decide(tx, evidence({ ...more, answers }));
    if (decision.kind !== 'act') return { asked, decision };
    for (const effect of [decision.effect, ...(decision.beside ?? [])]) {
      assert.ok(!asked.includes(effectKey(effect)), `${effect.kind} is repeated without a pause`);
      asked.push(effectKey(effect));
      Object.assign(answers, answered([effect, given[effect.kind] ?? 'acknowledged']));
    }
  }
}

/** The write that a transaction decides on once its effects are answered. */
export function written(...given: Parameters<typeof follow>): Persist {
  const { decision } = follow(...given);
  assert.ok(decision.kind === 'persist', JSON.stringify(decision));
  return decision;
}

/** The outcome and the refusal's code with which a transaction begins to abort. */
export function abortOf(...given: Parameters<typeof follow>): string {
  const { state } = written(...given);
  assert.ok(state.phase === 'aborting', state.phase);
  return `${state.outcome}: ${state.why.code}`;
}

export const refusedWith = (effect: Effect, code: Code, attempts = 1): DeployEvidence['answers'] => ({
  [effectKey(effect)]: { effect, outcome: refused(refusal(code, 'no')), atMs: NOW.monotonicMs, attempts },
});
