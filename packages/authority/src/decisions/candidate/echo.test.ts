import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal, seen } from '@idunn/kernel';
import { mainProcess } from '@idunn/readiness';
import { replicaOf } from '../../records/replica.ts';
import {
  alive,
  answered,
  evidence,
  laterBy,
  launchOf,
  NOW,
  OLD,
  PREPARED,
  rows,
  TARGET,
} from '../../testing/samples.ts';
import { effectKey } from '../steps/effect-keys.ts';
import type { Effect } from '../steps/effects.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { old, plan, step } from '../testing/before-fence.ts';

test('F22, I7: an incumbent that hangs in a write is gone past; a stranger that holds the store is waited for', () => {
  const busy = (heldBy: readonly number[], attempts: number): DeployEvidence['answers'] => {
    const effect = { kind: 'write-nonce', plan, nonce: 'n', readers: ['act-new', 'act-old'] } as const;
    const refused = refusal('store-busy', 'The store db is held.', { detail: { heldBy: [...heldBy] } });
    const answer = { effect, outcome: { ok: false, refusal: refused }, atMs: NOW.monotonicMs, attempts } as const;
    return {
      ...PREPARED,
      [effectKey(effect)]: answer,
      ...answered([{ ...echoed('act-new') }, false], [{ ...echoed('act-old') }, false]),
    };
  };
  const echoed = (activation: string) => ({ kind: 'echo', plan, activation, nonce: 'n' }) as const;
  const on = step({ answers: busy([mainProcess(old.handle.identity)?.pid ?? 0], 2) });
  assert.ok(on.kind === 'persist' && on.state.phase === 'incumbent-fenced');
  assert.deepEqual(on.state.passage.echoed, [], 'the fence is the end of its tree');
  for (const [pids, attempts] of [
    [[mainProcess(old.handle.identity)?.pid ?? 0], 1],
    [[mainProcess(old.handle.identity)?.pid ?? 0, 4_711], 2],
    [[4_711], 9],
    [[], 9],
  ] as const) {
    const decision = step({ answers: busy(pids, attempts) });
    assert.match(decision.kind === 'wait' ? decision.what : decision.kind, /the nonce .*is held/);
  }
  const diagnosis: Effect = { kind: 'diagnosis', activation: 'act-new', correlation: null };
  const told = answered([diagnosis, { exit: null, log: [], presence: null, reading: null }]);
  const late = step({ answers: { ...busy([4_711], 9), ...told }, now: laterBy(3_600_000) });
  assert.ok(late.kind === 'persist' && late.state.phase === 'aborting');
  assert.equal(late.state.why.code, 'store-busy', 'F5: what it waited on is the reason');
});

test('I1: a process launched after the nonce was written is asked for a fresh nonce', () => {
  const restarted = launchOf(OLD, 'act-again', 13);
  const admitted = {
    ...replicaOf(OLD.subject, restarted, 5, true),
    transaction: 'tx-0',
    admittedAt: NOW,
    runningSince: NOW,
  };
  const anew = step({
    target: { ...TARGET, admitted },
    rows: seen(rows(5, 'act-again')),
    slots: { 'act-again': alive(restarted), ...evidence().slots },
    answers: { ...PREPARED, ...answered([{ kind: 'open-channel', handle: restarted.handle }, 'open']) },
  });
  assert.ok(anew.kind === 'act' && anew.effect.kind === 'write-nonce');
  assert.deepEqual(anew.effect.readers, ['act-new', 'act-again']);
  assert.notEqual(anew.effect.nonce, 'n');
});
